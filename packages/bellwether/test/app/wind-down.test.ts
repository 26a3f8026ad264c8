import { EventEmitter } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { realTime } from '@bellwether/basics';
import { ClientError } from '@bellwether/client';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { AppContext } from '../../src/objects/context.ts';
import { readDrainEnd } from '../../src/objects/joint-drain.ts';
import { WindDown, type WindDownParts } from '../../src/objects/wind-down.ts';

const [LONG, SHORT] = [{}, {}];
const ignore = (): void => undefined;

/** One of two replicas. The other has `leftMs` of its wait left, or does not close at all. */
function staying(leftMs?: number) {
  const znodes = new Set<string>();
  const client = {
    create: async (path: string) => void znodes.add(path),
    delete: async (path: string) => void znodes.delete(path),
    async getData() {
      if (leftMs === undefined) throw new ClientError('noNode');
      return { data: Buffer.from(`{"format":1,"untilMs":${realTime.wallMs() + leftMs}}`) };
    },
  };
  const context = { client, root: '', replica: { id: 'a' }, wallMs: realTime.wallMs };
  const members = Object.assign(new EventEmitter(), { size: 2 });
  const windDown = new WindDown();
  windDown.watch({ ...context, onClose: onTestFinished } as unknown as AppContext, {
    members: members as unknown as WindDownParts['members'],
    stayingMin: () => 2,
    waitMsMax: 600_000,
  });
  const change = async (event: 'join' | 'leave'): Promise<void> => {
    members.size += event === 'join' ? 1 : -1;
    members.emit(event);
    await nextTurn();
  };
  return { windDown, change, isAwaited: () => znodes.has('/candidates/draining/a-staying') };
}

describe('a replica that stays while the majority ends', () => {
  it('starts jobs until its earlier ones have ended, and is awaited for the later ones', async () => {
    const { windDown, change, isAwaited } = staying(600_000);
    const long = windDown.begin(LONG);
    await change('leave');
    expect(windDown.holdsBack(SHORT, ignore)).toBe(false);
    const short = windDown.begin(SHORT);
    windDown.end(long);
    const wake = vi.fn<() => void>();
    expect(windDown.holdsBack(LONG, wake)).toBe(true);
    windDown.forget(long);
    await nextTurn();
    expect(isAwaited()).toBe(true);
    windDown.forget(short);
    await expect.poll(isAwaited).toBe(false);
    expect(windDown.holdsBack(SHORT, ignore)).toBe(true);
    await change('join');
    expect(wake).toHaveBeenCalledOnce();
    expect(windDown.holdsBack(LONG, ignore)).toBe(false);
  });

  it('starts no job that would not end in the time that is left', async () => {
    const { windDown, change } = staying(60_000);
    const earlier = Object.assign(windDown.begin(LONG), { sinceMs: realTime.nowMs() - 60_000 });
    windDown.end(earlier);
    windDown.forget(earlier);
    windDown.begin(LONG);
    await change('leave');
    expect([LONG, SHORT].map((it) => windDown.holdsBack(it, ignore))).toEqual([true, false]);
  });

  it('gives up a long job in time to finish the short ones', async () => {
    const { windDown, change, isAwaited } = staying(2_900);
    windDown.begin(LONG);
    const left = change('leave');
    const short = windDown.begin(SHORT);
    await left;
    expect([windDown.holdsBack(SHORT, ignore), isAwaited()]).toEqual([true, true]);
    windDown.forget(short);
    await nextTurn();
    expect(isAwaited()).toBe(false);
  });

  it('does not pause for a member that has left without closing', async () => {
    const { windDown, change } = staying();
    await change('leave');
    expect(windDown.holdsBack(SHORT, ignore)).toBe(false);
  });
});

it.each([
  ['an earlier release', '', -Infinity],
  ['a later format', '{"format":2}', Infinity],
])('knows no end of the wait from %s', async (_, text, endMs) => {
  const client = { getData: async () => ({ data: Buffer.from(text) }) };
  const context = { client, root: '', wallMs: realTime.wallMs };
  expect(await readDrainEnd(context as unknown as AppContext)).toBe(endMs);
});

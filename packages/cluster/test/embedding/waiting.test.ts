import { followFakeTimers } from '@bellwether/testbed';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { realTime } from '@bellwether/basics';
import { withTimeout } from '../../src/service/call-timeout.ts';
import { Proposals } from '../../src/library/embedding/proposals.ts';
import { Reads } from '../../src/library/embedding/reads.ts';
import type { Waiter } from '../../src/service/waiter.ts';

afterEach(() => {
  vi.useRealTimers();
});

/** Records its calls. */
function listener(told: string[]): Waiter<unknown> {
  return {
    resolve: (value) => told.push(`resolved: ${String(value)}`),
    reject: (error) => told.push(`rejected: ${error.message}`),
  };
}

describe('a call timeout', () => {
  const asked = { what: 'it', afterwards: 'mayHappen' } as const;

  it('leaves neither timers nor listeners behind', async () => {
    onTestFinished(followFakeTimers(realTime));
    vi.useFakeTimers();
    const { signal } = new AbortController();
    const waiters: Waiter<number>[] = [];
    const results = [1, 2].map(() =>
      withTimeout<number>(asked, { signal, timeoutMs: 1_000 }, (waiter) => {
        waiters.push(waiter);
        return () => expect.unreachable();
      }),
    );
    const atOnce = withTimeout<number>(asked, { signal, timeoutMs: 1_000 }, (waiter) => {
      waiter.resolve(0);
      return () => expect.unreachable();
    });
    expect(vi.getTimerCount()).toBe(2);
    waiters[0]?.resolve(1);
    waiters[1]?.reject(new Error('no'));
    await expect(Promise.allSettled([...results, atOnce])).resolves.toMatchObject([
      { value: 1 },
      { reason: { message: 'no' } },
      { value: 0 },
    ]);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('may be infinite, or longer than any timer', async () => {
    onTestFinished(followFakeTimers(realTime));
    vi.useFakeTimers();
    const told: unknown[] = [];
    const wait = (timeoutMs: number): void => {
      withTimeout(asked, { timeoutMs }, () => () => undefined).catch((error) => told.push(error));
    };
    wait(Infinity);
    expect(vi.getTimerCount()).toBe(0);
    const waitMs = 2 ** 31 + 1_000;
    wait(waitMs);
    await vi.advanceTimersByTimeAsync(waitMs - 1);
    expect(told).toEqual([]);
    await vi.advanceTimersByTimeAsync(1);
    expect(told).toMatchObject([{ code: 'TIMED_OUT' }]);
  });

  it('ends thousands of calls with one signal, without a warning', async () => {
    const warnings: Error[] = [];
    const onWarning = (warning: Error): void => void warnings.push(warning);
    process.on('warning', onWarning);
    const controller = new AbortController();
    let forgotten = 0;
    const results = Array.from({ length: 5_000 }, () =>
      withTimeout(asked, { signal: controller.signal }, () => () => (forgotten += 1)),
    );
    controller.abort();
    const settled = await Promise.allSettled(results);
    expect(settled.every(({ status }) => status === 'rejected')).toBe(true);
    expect(forgotten).toBe(5_000);
    process.off('warning', onWarning);
    expect(warnings).toEqual([]);
  });
});

describe('proposals', () => {
  function fixture(proposalsMax: number) {
    let sequence = 0;
    const proposer = { pendingBytes: 0, propose: () => ++sequence };
    const limits = { proposalsMax, proposalBytesMax: 1_000 };
    const proposals = new Proposals<unknown>(limits, proposer);
    const add = (waiter: Waiter<unknown>) => proposals.add(Uint8Array.of(1), waiter);
    const room = () =>
      new Promise<void>((resolve, reject) => proposals.addForRoom({ resolve, reject }));
    return { proposals, add, room };
  }

  it('that were abandoned free their slots', async () => {
    const { add, room } = fixture(4);
    const told: string[] = [];
    const forgets = [1, 2, 3, 4].map(() => add(listener(told)));
    const waiting = room();
    for (const forget of forgets.slice(1)) forget();
    await waiting;
    expect(told).toEqual([]);
  });

  it('whose outcome is unknown free their slots', async () => {
    const { proposals, add, room } = fixture(4);
    const told: string[] = [];
    for (let i = 0; i < 4; i++) add(listener(told));
    const waiting = room();
    proposals.giveUp(3, new Error('unknown'));
    await waiting;
    expect(told).toEqual(Array(3).fill('rejected: unknown'));
    expect(proposals.count).toBe(1);
  });
});

describe('reads', () => {
  function fixture(readsMax: number) {
    let requestId = 0;
    const reads = new Reads(readsMax, { readIndex: () => ++requestId });
    const told: string[] = [];
    const ask = () => reads.ask('quorum', listener(told));
    return { reads, told, ask };
  }

  it('that were abandoned count until they are answered, because the consensus holds them', () => {
    const { reads, told, ask } = fixture(2);
    for (const forget of [ask(), ask()]) forget();
    ask();
    expect(told).toEqual(['rejected: 2 reads are pending']);
    reads.onReadIndex(1, 7);
    const forget = ask();
    reads.onReadIndex(2, 7);
    reads.onReadIndex(3, 8);
    expect(told.slice(1)).toEqual(['resolved: 8']);
    forget();
    expect(reads.count).toBe(0);
  });

  it('that were abandoned are not notified at shutdown', () => {
    const { reads, told, ask } = fixture(2);
    ask()();
    ask();
    reads.rejectAll(new Error('stopped'));
    expect(told).toEqual(['rejected: stopped']);
    expect(reads.count).toBe(0);
  });
});

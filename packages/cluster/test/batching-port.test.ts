import type { Entry } from '@bellwether/raft';
import { expect, it } from 'vitest';
import { BatchingPort } from '../src/consensus/driver/batching-port.ts';
import { writeUint32 } from '../src/shared/command.ts';
import { LIMITS } from '../src/shared/limits.ts';

const [SELF, OTHER] = [1, 2];

/** A port that has just delivered the entry 1, and holds the entry 2. */
function busyPort() {
  const seen: (number[] | string)[] = [];
  const timers: (() => void)[] = [];
  let [nowMs, index] = [0, 0];
  const port = new BatchingPort(
    {
      deliver: (entries) => seen.push(entries.map((entry) => entry.index)),
      post: ({ type }) => seen.push(type),
    },
    { nowMs: () => nowMs, after: (_, action) => timers.push(action) },
    SELF,
  );
  const commit = (origin = OTHER, bytes = 100, kind: Entry['kind'] = 'command'): void => {
    const data = new Uint8Array(bytes);
    writeUint32(data, 0, origin);
    port.deliver([{ index: ++index, term: 1, kind, data }]);
  };
  const pass = (ms: number): void => {
    nowMs += ms;
    for (const action of timers.splice(0)) action();
  };
  commit();
  commit();
  expect(seen.splice(0)).toEqual([[1]]);
  return { port, seen, timers, commit, pass };
}

it("joins other nodes' commands, but does not delay one after a pause", () => {
  const { seen, timers, commit, pass } = busyPort();
  commit();
  pass(LIMITS.batchingMs);
  pass(LIMITS.batchingMs);
  commit();
  expect(seen).toEqual([[2, 3], [4]]);
  expect(timers).toEqual([]);
});

it('delays nothing while this node writes', () => {
  const { seen, commit, pass } = busyPort();
  commit(SELF);
  commit();
  pass(LIMITS.unbatchedAfterWriteMs);
  commit();
  commit();
  expect(seen).toEqual([[2, 3], [4], [5]]);
});

it('delays no entry that a read waits for, and keeps the order of messages', () => {
  const { port, seen, commit } = busyPort();
  port.post({ type: 'readIndex', requestId: 1, index: 3 });
  commit();
  commit();
  expect(seen).toEqual([[2], 'readIndex', [3]]);
});

it('holds only commands, and only small ones', () => {
  const { seen, commit } = busyPort();
  commit(OTHER, 100, 'noop');
  commit(OTHER, LIMITS.batchingBytesMax);
  expect(seen).toEqual([[2, 3], [4]]);
});

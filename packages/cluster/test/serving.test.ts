import { NO_NODE, type Entry } from '@bellwether/raft';
import { expect, it } from 'vitest';
import { MemoryNode } from '../src/consensus/groups/warm-up/memory-node.ts';
import { VirtualTime } from '../src/consensus/groups/warm-up/virtual-time.ts';

const MEMBERS = [1, 2, 3].map((id) => ({ id, host: 'test', port: id }));
const NO_DATA = new Uint8Array(0);

it('a follower that is appointed while it begins to serve has all entries in its log first', () => {
  const time = new VirtualTime();
  const { driver } = new MemoryNode(2, MEMBERS, time, (handler, connect) => connect(handler));
  const append = (prevIndex: number, entries: readonly Entry[], commit: number): void => {
    const prevTerm = prevIndex === 0 ? 0 : 1;
    const way = { from: 1, to: 2, term: 1 } as const;
    driver.onMessage({ type: 'AppendEntries', ...way, prevIndex, prevTerm, entries, commit });
  };
  const noop = (index: number): Entry => ({ index, term: 1, kind: 'noop', data: NO_DATA });
  append(0, [noop(1)], 0);
  time.run();
  append(1, [], 1);
  time.later(() => {
    append(1, [noop(2)], 1);
    const last = { lastIndex: 2, lastTerm: 1 };
    driver.onMessage({ type: 'HandOver', from: 1, to: 2, term: 2, successor: 2, ...last });
  });
  time.run();
  expect(driver.core.leaderId).not.toBe(NO_NODE);
  expect(driver.core.role).toBe('leader');
  driver.stop();
});

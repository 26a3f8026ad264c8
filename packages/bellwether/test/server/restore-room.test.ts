import { expect, it } from 'vitest';
import { missingMemory } from '../../src/zookeeper/backups/room.ts';

const MIB = 2 ** 20;
const NODE = { heapBytes: 259 * MIB, memoryBytes: 512 * MIB };
/** Small znodes up to the default quota of that node. */
const FULL = { znodes: 600_000, bytes: 600_000 * 38 };
const EMPTY = { znodes: 0, bytes: 0 };

it('a node has room for a backup of its whole quota, even beside a full tree', () => {
  expect(missingMemory(NODE, FULL, FULL, MIB)).toBeUndefined();
});

it('a release that may keep its znodes on the heap has none', () => {
  expect(missingMemory(NODE, EMPTY, FULL)).toMatch(/a heap of 259 MiB/);
});

it('large ACLs and large data are refused by the limit that they exceed', () => {
  expect(missingMemory(NODE, EMPTY, FULL, 200 * MIB)).toMatch(/a heap/);
  expect(missingMemory(NODE, EMPTY, { znodes: 200, bytes: 200 * MIB }, 0)).toBe(
    '512 MiB of memory',
  );
});

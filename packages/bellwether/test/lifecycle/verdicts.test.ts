import { expect, it } from 'vitest';
import { lostWrites, overlappingHolds } from './verdicts.ts';
import type { Journal } from './workers.ts';

function journal(port: number, ...holds: [string, number, number][]): Journal {
  const writes = holds.map(([name, from, to]) => {
    return { name, acquiredNs: BigInt(from), sentNs: BigInt(to), acknowledgedNs: BigInt(to + 1) };
  });
  return { kind: 'own', port, writes, expiries: 0 };
}

it('finds two holders of one lock, and accepts holders of different groups', () => {
  const journals = [journal(1, ['a', 0, 10], ['b', 30, 40]), journal(1, ['c', 9, 20])];
  expect(overlappingHolds([...journals, journal(2, ['d', 0, 50])], 1)).toEqual(['a and c']);
});

it('finds a lost write, unless a restore of its group has undone it', () => {
  const journals = [journal(1, ['a', 0, 10], ['b', 20, 30], ['c', 40, 50], ['d', 60, 70])];
  const undone = [
    { port: 1, fromNs: 25n, toNs: 35n },
    { port: 2, fromNs: 0n, toNs: 100n },
  ];
  expect(lostWrites(journals, 1, new Set(['d']), undone)).toEqual(['a', 'c']);
});

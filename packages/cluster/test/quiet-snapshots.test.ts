import { expect, it } from 'vitest';
import { QuietSnapshots } from '../src/consensus/channel/quiet-snapshots.ts';

const MIB = 2 ** 20;

it.each<[string, number, number[], number[], number?]>([
  ['in the first quiet second after a load', 20, [10, 10, 0, 0, 0], [2]],
  ['beside a trickle of writes', 20, [10, 0.01, 0.01], [1]],
  ['not while the load goes on', 20, [10, 1, 1, 1], []],
  ['not until ten seconds after a peer was away', 20, [10, ...Array<number>(14).fill(0)], [12], 3],
  ['not for a short log', 0, [3, 0, 0], []],
  ['not for a log that is short beside the snapshot', 200, [10, 0, 3, 0], [3]],
])('a snapshot is taken %s', (_, snapshotMib, mibEachSecond, expected, awaySeconds = 0) => {
  const taken: number[] = [];
  let second = 0;
  const begin = (): void => {
    taken.push(second);
    taker.bytesSinceSnapshot = 0;
  };
  const taker = { bytesSinceSnapshot: 0, isUnderWay: false, begin };
  const snapshots = new QuietSnapshots(taker, {
    snapshot: () => ({ index: 1 }),
    openSnapshot: () => ({ bytes: snapshotMib * MIB, close: () => undefined }),
  });
  for (const mib of mibEachSecond) {
    taker.bytesSinceSnapshot += mib * MIB;
    snapshots.poll(second < awaySeconds ? 1 : 0);
    second += 1;
  }
  expect(taken).toEqual(expected);
});

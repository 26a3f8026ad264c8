import { describe, expect, it } from 'vitest';
import { STORAGE_LIMITS } from '../src/limits.ts';
import { DIRECTORY, entriesOf, entry, flushed, machine, openOn, readAll } from './harness.ts';

const PIECE = STORAGE_LIMITS.readBytes;
const LARGE = { limits: { segmentBytes: 5 * PIECE } };
const FIRST = `${DIRECTORY}/log-0000000000000001.seg`;

describe('the trailing zeros of a segment, which are not kept in memory at startup', () => {
  it('may belong to the last entry', () => {
    const { disk, queue } = machine();
    const store = openOn(disk, LARGE);
    store.append([{ ...entry(1, 1), data: new Uint8Array(3 * PIECE) }]);
    flushed(store, queue);
    disk.killProcess();
    const again = openOn(disk, LARGE);
    expect(again.recovery.repaired).toBeUndefined();
    expect(readAll(again).map(({ data }) => data.length)).toEqual([3 * PIECE]);
  });

  it('are zeros also where the segment before had data', () => {
    const { disk, queue } = machine();
    const store = openOn(disk, LARGE);
    for (let index = 1; index <= 5; index += 1) {
      store.append(entriesOf(index, index, 1, PIECE + 1000));
      flushed(store, queue);
    }
    store.append([{ ...entry(6, 1), data: new Uint8Array(2 * PIECE) }]);
    flushed(store, queue);
    disk.killProcess();
    const again = openOn(disk, LARGE);
    expect(again.recovery.repaired).toBeUndefined();
    expect(again.lastIndex()).toBe(6);
  });

  it.each([PIECE - 1, PIECE, 3 * PIECE + 17, 5 * PIECE - 1])('hide no byte at %i', (offset) => {
    const { disk, queue } = machine();
    const store = openOn(disk, LARGE);
    store.append(entriesOf(1, 3, 1));
    flushed(store, queue);
    store.close();
    disk.open(FIRST, 'readWrite').write(Uint8Array.of(1), offset);
    const { repaired } = openOn(disk, LARGE).recovery;
    expect(repaired && repaired.offset + repaired.bytes).toBe(offset + 1);
  });
});

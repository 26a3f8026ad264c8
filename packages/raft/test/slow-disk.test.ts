import { describe, expect, it } from 'vitest';
import { setUnflushedBytesMax } from '../src/slow-disk.ts';
import { entries, LoneNode } from './support/lone-node.ts';

/** Appends two entries of 3 bytes, flushes nothing, and returns the indexes that are handed out. */
function append({ node, log }: LoneNode, prevIndex: number, commit: number): number[] {
  const position = { prevIndex, prevTerm: Math.min(prevIndex, 2), commit };
  const batch = entries(prevIndex + 1, 2, 2);
  node.step({ type: 'AppendEntries', from: 2, to: 1, term: 2, ...position, entries: batch });
  const indexes: number[] = [];
  while (node.hasReady()) {
    const ready = node.ready();
    log.write(ready);
    expect(ready.messages).toEqual([]);
    indexes.push(...ready.committedEntries.map(({ index }) => index));
  }
  return indexes;
}

describe('a follower whose flush is pending', () => {
  it('hands out nothing by default', () => {
    expect(append(new LoneNode(), 0, 2)).toEqual([]);
  });

  it('with a slow disk hands out what is committed, and saves that commit after the entries', () => {
    const lone = new LoneNode({ config: { unflushedBytesMax: 100 } });
    expect(append(lone, 0, 1)).toEqual([1]);
    expect(lone.log.hardState().commit).toBe(1);
  });

  it('stops when too much waits for the disk', () => {
    const lone = new LoneNode({ config: { unflushedBytesMax: 10 } });
    expect([append(lone, 0, 2), append(lone, 2, 4)]).toEqual([[1, 2], []]);
  });

  it("asks for the leader's commit while its disk is slow", () => {
    const lone = new LoneNode({ config: { commitsItself: true } });
    const empty = { term: 2, prevIndex: 0, prevTerm: 0, entries: [], commit: 0 };
    const announces = [100, 0].map((bytes) => {
      setUnflushedBytesMax(lone.node, bytes);
      return 'commitsItself' in lone.receive('AppendEntries', 2, empty).take()[0]!;
    });
    expect(announces).toEqual([false, true]);
  });
});

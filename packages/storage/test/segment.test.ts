import { expect, it } from 'vitest';
import { MemoryFileSystem } from '../src/memory-file-system.ts';
import { Segment } from '../src/segment.ts';

const INDEXES = Array.from({ length: 3_000 }, (_, at) => at + 1);

function filled(bytesEach: number): Segment {
  const segment = new Segment(new MemoryFileSystem(queueMicrotask), 'segment', 1, 0);
  for (const index of INDEXES) segment.add(index, index * bytesEach);
  return segment;
}

it('segments that reuse memory keep their entry offsets separate', () => {
  const removed = filled(3);
  removed.clear();
  removed.clear();
  const [one, other] = [filled(5), filled(7)];
  other.cut(1_000);
  for (const index of INDEXES.slice(999)) other.add(index, index * 9);
  expect(INDEXES.filter((index) => one.offsetOf(index) !== index * 5)).toEqual([]);
  expect([999, 1_000, 3_000].map((index) => other.offsetOf(index))).toEqual([6_993, 9_000, 27_000]);
  expect(() => removed.offsetOf(1)).toThrow('the entry is in this segment');
});

/**
 * A journal's checkpoint summarizes the records up to its position. It is a snapshot file whose
 * chunks are lists of u64, each about one group:
 *
 *     group, term, vote, commit, base index, base term, { first index, last index, term, position, bytes }*
 *
 * A group with many runs has several chunks in a row, each with the same prefix.
 */
import { getU64, setU64, viewOf } from '../format.ts';
import type { GroupMap, Run } from './group-map.ts';
import type { GroupId } from './records.ts';

const RUNS_PER_CHUNK = 16_384;

/** Encodes a copy, which later changes of the map do not affect. */
export function checkpointOf(map: GroupMap): Uint8Array[] {
  const { group, hardState, base, runs } = map;
  const chunks: Uint8Array[] = [];
  for (let from = 0; from === 0 || from < runs.length; from += RUNS_PER_CHUNK) {
    const { term, vote, commit } = hardState;
    const numbers = [group, term, vote, commit, base.index, base.term];
    for (let at = from; at < Math.min(runs.length, from + RUNS_PER_CHUNK); at += 1) {
      const run = runs[at] as Run;
      numbers.push(run.firstIndex, map.endOf(at), run.term, run.position, run.bytes);
    }
    const chunk = new Uint8Array(numbers.length * 8);
    const view = viewOf(chunk);
    numbers.forEach((number, at) => setU64(view, at * 8, number));
    chunks.push(chunk);
  }
  return chunks;
}

/** Adds one chunk to the map of its group. */
export function readCheckpoint(chunk: Uint8Array, mapOf: (group: GroupId) => GroupMap): void {
  const view = viewOf(chunk);
  let at = 0;
  const next = (): number => getU64(view, (at += 8) - 8);
  const map = mapOf(next());
  map.hardState = { term: next(), vote: next(), commit: next() };
  const base = { index: next(), term: next() };
  if (map.runs.length === 0) map.restart(base);
  while (at < chunk.length) {
    const [firstIndex, lastIndex] = [next(), next()];
    map.add({ firstIndex, term: next(), position: next(), bytes: next() }, lastIndex);
  }
}

/*
 * The seed that last revealed each bug is tried first. A change to the simulator or to the messages
 * can outdate it, which costs only time: the other seeds follow.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './workbench.ts';

const FILE = join(ROOT, 'packages/simulator/test/mutants/known-seeds.json');
const known = JSON.parse(readFileSync(FILE, 'utf8')) as Record<string, number>;

/** The seeds from 1 to `seedsMax`, in the order in which to try them for this bug. */
export function seedsFor(name: string, seedsMax: number): number[] {
  const all = Array.from({ length: seedsMax }, (_, at) => at + 1);
  return all.sort((a, b) => Number(b === known[name]) - Number(a === known[name]));
}

export function recordSeed(name: string, seed: number): void {
  known[name] = seed;
  writeFileSync(FILE, `${JSON.stringify(known, Object.keys(known).sort(), 2)}\n`);
}

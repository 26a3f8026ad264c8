// What the jobs did, in a file that all pods append to and that outlasts their crashes.
import { appendFileSync, readFileSync } from 'node:fs';

export interface Entry {
  /** A run has begun, a run has taken effect, or the singleton is running. */
  readonly type: 'start' | 'done' | 'beat';
  readonly id: string;
  readonly pod: number;
  readonly atMs: number;
}

export function record(file: string, entry: Entry): void {
  appendFileSync(file, `${JSON.stringify(entry)}\n`);
}

export function readLedger(file: string): Entry[] {
  const lines = readFileSync(file, { encoding: 'utf8', flag: 'a+' }).split('\n');
  return lines.slice(0, -1).map((line) => JSON.parse(line) as Entry);
}

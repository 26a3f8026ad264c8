import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HistoryRecord } from '@bellwether/simulator/oracle';
import type { RoundResult } from './round.ts';

const PREFIX = 'bellwether-chaos-';

/**
 * The directory of a run, with the nodes' configuration and logs and the rounds' schedules and
 * histories. It is deleted on exit unless `keep` is called.
 */
export class Artefacts {
  readonly directory: string;
  readonly #onExit = (): void => rmSync(this.directory, { recursive: true, maxRetries: 5 });

  constructor(parent: string) {
    this.directory = mkdtempSync(join(parent, PREFIX));
    // The nodes may run as another user.
    chmodSync(this.directory, 0o755);
    process.on('exit', this.#onExit);
  }

  keep(): void {
    process.off('exit', this.#onExit);
  }

  /** @returns a directory for the cluster that begins with this round */
  addCluster(firstRound: number): string {
    const directory = join(this.directory, `cluster-from-round-${firstRound}`);
    mkdirSync(directory);
    return directory;
  }

  /** @returns the file with the history */
  addRound({ round, schedule, history, failures }: RoundResult): string {
    const write = (name: string, content: string): string => {
      const file = join(this.directory, `round-${round}-${name}`);
      writeFileSync(file, content);
      return file;
    };
    write('schedule.json', `${JSON.stringify(schedule, undefined, 2)}\n`);
    write('failures.json', `${JSON.stringify(failures, undefined, 2)}\n`);
    return write('history.jsonl', history.records.map((r) => `${JSON.stringify(r)}\n`).join(''));
  }
}

/** Reads a saved history. */
export function readHistory(file: string): HistoryRecord[] {
  const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line) as HistoryRecord);
}

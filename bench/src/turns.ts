import { setTimeout as sleep } from 'node:timers/promises';
import { ClientProcesses, type LoadResult, type Target } from './client-processes.ts';
import type { Load } from './loads.ts';
import type { Options } from './options.ts';
import { say } from './program.ts';
import type { SystemResult } from './report.ts';

/** Lets the previous contestant finish its JIT compilation and disk writes. */
const BETWEEN_TURNS_MS = 300;

/** A running ensemble. */
export interface Contestant {
  readonly name: string;
  readonly version: string;
  /** Prepares it for a load. */
  beginTurn(): Promise<Target>;
  /** Throws if a server has exited. */
  endTurn(): void;
}

/**
 * Runs every load in every round. Contestants take turns, and a different one starts each round.
 */
export async function measureByTurns(
  contestants: readonly Contestant[],
  options: Options,
): Promise<SystemResult[]> {
  const clients = new ClientProcesses(options.processes);
  const results = contestants.map(({ name, version }) => {
    const loads = options.loads.map((load) => ({ load, rounds: [] as LoadResult[] }));
    return { name, version, loads };
  });
  for (let round = options.warmUp ? 0 : 1; round <= options.rounds; round += 1) {
    for (const [row, load] of options.loads.entries()) {
      for (const turn of contestants.keys()) {
        const at = (turn + round) % contestants.length;
        const contestant = contestants[at]!;
        if (contestants.length > 1) await sleep(BETWEEN_TURNS_MS);
        const target = await contestant.beginTurn();
        const result = await clients
          .run(load, target, options.seconds)
          .finally(() => contestant.endTurn());
        showProgress(contestant.name, round, load, result);
        if (round > 0) results[at]!.loads[row]!.rounds.push(result);
      }
    }
  }
  await clients.stop();
  return results;
}

function showProgress(name: string, round: number, load: Load, result: LoadResult): void {
  const operations = Math.round(result.operationsPerSecond).toLocaleString('en');
  const errors = result.errors === 0 ? '' : `, ${result.errors} errors`;
  const p50 = `p50 ${result.p50Ms.toFixed(2)} ms`;
  const when = round === 0 ? 'warm-up' : `round ${round}`;
  say(`${name}, ${when}, ${load.name}: ${operations} ops/s, ${p50}${errors}`);
}

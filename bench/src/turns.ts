import { setTimeout as sleep } from 'node:timers/promises';
import { ClientProcesses, type LoadResult, type Target } from './client-processes.ts';
import type { Load } from './loads.ts';
import type { Options } from './options.ts';
import { say } from './program.ts';
import type { SystemResult } from './report.ts';

/** For the one before to finish compiling and writing. */
const BETWEEN_TURNS_MS = 300;

/** An ensemble that runs. */
export interface Contestant {
  readonly name: string;
  readonly version: string;
  /** Gets it ready for a load. */
  beginTurn(): Promise<Target>;
  /** Throws when a server is gone. */
  endTurn(): void;
}

/** All loads, round after round. The contestants take turns at each, and each round another one begins. */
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

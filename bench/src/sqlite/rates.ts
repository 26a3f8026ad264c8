import { say } from '../program.ts';
import { mediansOf } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { Postgres } from './postgres.ts';

interface Contest<Load> {
  readonly unit: string;
  readonly loads: readonly (readonly [heading: string, load: Load])[];
  readonly ours: readonly (readonly [name: string, rateOf: (load: Load) => Promise<number>])[];
  readonly onPostgres: (postgres: Postgres, load: Load) => Promise<number>;
}

/** A name, and a function that takes one turn and returns its rates. Round 0 warms up. */
export type Contestant = readonly [name: string, measure: (round: number) => Promise<number[]>];

/** The median rates of each contestant, after a warm-up round. Another one begins each round. */
export async function mediansByTurns(
  contestants: readonly Contestant[],
  rounds: number,
  unit: string,
): Promise<number[][]> {
  const runs = contestants.map((): number[][] => []);
  for (let round = 0; round <= rounds; round += 1) {
    for (const turn of contestants.keys()) {
      const at = (turn + round) % contestants.length;
      const [name, measure] = contestants[at]!;
      const rates = await measure(round);
      say(`${name}, round ${round}: ${rates.map(whole).join('  ')} ${unit}/s`);
      if (round > 0) runs[at]!.push(rates);
    }
  }
  return runs.map((rates) => mediansOf(rates));
}

/** Runs each load on Bellwether and on PostgreSQL by turns, and returns the table of medians. */
export async function compareRates<Load>(
  { rounds, data }: { readonly rounds: number; readonly data: string },
  { unit, loads, ours, onPostgres }: Contest<Load>,
): Promise<string> {
  const systems = [...ours];
  const postgres = await Postgres.startIfInstalled(data);
  if (postgres !== undefined) systems.push([postgres.name, (load) => onPostgres(postgres, load)]);
  const contestants = systems.map(([name, rateOf]): Contestant => [
    name,
    async () => {
      const rates: number[] = [];
      for (const [, load] of loads) rates.push(await rateOf(load));
      return rates;
    },
  ]);
  const medians = await mediansByTurns(contestants, rounds, unit);
  postgres?.stop();
  const rows = contestants.map(([name], at) => [name, ...medians[at]!.map(whole)]);
  return formatTable([[`${unit} per second`, ...loads.map(([heading]) => heading)], ...rows]);
}

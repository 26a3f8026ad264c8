import { say } from '../program.ts';
import { mediansOf } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { findPostgres, Postgres } from './postgres.ts';

interface Contest<Load> {
  readonly unit: string;
  readonly loads: readonly (readonly [heading: string, load: Load])[];
  readonly ours: readonly (readonly [name: string, rateOf: (load: Load) => Promise<number>])[];
  readonly onPostgres: (postgres: Postgres, load: Load) => Promise<number>;
}

/** Runs each load on Bellwether and on PostgreSQL by turns, and returns the table of medians. */
export async function compareRates<Load>(
  { rounds, data }: { readonly rounds: number; readonly data: string },
  { unit, loads, ours, onPostgres }: Contest<Load>,
): Promise<string> {
  const contestants = [...ours];
  const programs = findPostgres();
  const postgres = programs === undefined ? undefined : await Postgres.start(programs, data);
  if (postgres === undefined) say('PostgreSQL is not installed: apt-get install postgresql');
  else contestants.push([`PostgreSQL ${postgres.version}`, (load) => onPostgres(postgres, load)]);
  const runs = contestants.map((): number[][] => []);
  for (let round = 0; round <= rounds; round += 1) {
    for (const turn of contestants.keys()) {
      const at = (turn + round) % contestants.length;
      const [name, rateOf] = contestants[at]!;
      const rates: number[] = [];
      for (const [, load] of loads) rates.push(await rateOf(load));
      say(`${name}, round ${round}: ${rates.map(whole).join('  ')} ${unit}/s`);
      if (round > 0) runs[at]!.push(rates);
    }
  }
  postgres?.stop();
  const rows = contestants.map(([name], at) => [name, ...mediansOf(runs[at]!).map(whole)]);
  return formatTable([[`${unit} per second`, ...loads.map(([heading]) => heading)], ...rows]);
}

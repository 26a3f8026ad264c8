/* The systems that run the shop, and their seeded data. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { builtFile, type Checkout } from '../../checkout.ts';
import { say } from '../../program.ts';
import { Postgres } from '../postgres.ts';
import { openPlain } from '../reads.ts';
import type { System } from './connections.ts';
import type { Plan } from './deployment.ts';
import { countsOf, seedOf } from './shop.ts';

export interface Places {
  readonly rows: readonly number[];
  readonly data: string;
  readonly checkouts: readonly Checkout[];
}

function systemOf(checkout: Checkout): System {
  const bundle = builtFile(checkout, 'packages/bellwether/bundle');
  // The path of Kysely's ES module depends on its version.
  const kysely = builtFile(checkout, 'node_modules/kysely');
  const manifest = readFileSync(join(kysely, 'package.json'), 'utf8');
  const { module } = JSON.parse(manifest) as { module: string };
  return { kind: 'bellwether', bundle, kysely: join(kysely, module) };
}

function seedFile(directory: string, rows: number) {
  const source = join(directory, `shop-${rows}.db`);
  const plain = openPlain(source);
  for (const sql of seedOf('sqlite', countsOf(rows))) plain.exec(sql);
  plain.close();
  return { rows, source };
}

async function seedPostgres(postgres: Postgres, sizes: readonly number[]): Promise<Plan> {
  const seed = async (rows: number) => ({
    rows,
    source: await postgres.createDatabase(`shop_${rows}`, seedOf('postgres', countsOf(rows))),
  });
  const shops = await Promise.all(sizes.map(seed));
  return { name: postgres.name, system: { kind: 'postgres' }, shops };
}

/** Runs `work` while the data exists. The first of the rivals is this checkout. */
export async function withPlans<Result>(
  { rows, data, checkouts }: Places,
  work: (plain: Plan, rivals: readonly Plan[]) => Promise<Result>,
): Promise<Result> {
  const systems = checkouts.map((it) => ({ name: it.name, system: systemOf(it) }));
  const directory = mkdtempSync(join(data, 'bellwether-bench-shop-'));
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
  say('seeding the shops');
  const postgres = await Postgres.startIfInstalled(data);
  const onPostgres = postgres && seedPostgres(postgres, rows);
  const shops = rows.map((it) => seedFile(directory, it));
  const rivals: Plan[] = systems.map((it) => ({ ...it, shops }));
  if (onPostgres !== undefined) rivals.push(await onPostgres);
  const result = await work({ name: 'plain SQLite', system: { kind: 'plain' }, shops }, rivals);
  postgres?.checkStandby();
  postgres?.stop();
  return result;
}

import type { Kysely } from 'kysely';
import { type Operation, READS, type Session, WRITE_CYCLES } from './operations.ts';
import { type Counts, type Engine, ITEMS_PER_ORDER, type Tables } from './shop.ts';

const WRITES = WRITE_CYCLES.flat();
const OPERATIONS = new Map([...READS, ...WRITES].map((it) => [it.name, it]));
const READS_PER_WRITE = 9;

/** What the acknowledged writes of some callers have added to the seeded shop. */
export type Totals = Readonly<Record<'spent' | 'sold' | 'users' | 'orders' | 'items', number>>;

/** Runs one operation at a time, and rejects if one fails or touches the wrong number of rows. */
export class Caller {
  readonly #state: Omit<Session, 'db'>;
  readonly #steps = this.#mix();
  #reads: number;
  #writes = 0;

  private constructor(engine: Engine, counts: Counts, id: number) {
    this.#state = { engine, counts, visitors: [], buyers: [], added: { spent: 0, sold: 0 } };
    this.#reads = id;
  }

  /** Callers begin at different points of the mix, so that even a short load has all of it. */
  static async start(db: Kysely<Tables>, engine: Engine, counts: Counts, id: number) {
    const caller = new Caller(engine, counts, id);
    for (const write of WRITES.slice(0, id % WRITES.length)) await caller.run(db, write.name);
    caller.#writes = id % WRITES.length;
    return caller;
  }

  /** Runs the named operation, or else the next one of the mix. */
  async run(db: Kysely<Tables>, name?: string): Promise<void> {
    const operation = name === undefined ? this.#steps.next().value : OPERATIONS.get(name)!;
    const rows = await operation.run({ db, ...this.#state });
    if (rows !== operation.rows)
      throw new Error(`"${operation.name}" touched ${rows} rows, not ${operation.rows}`);
  }

  get totals(): Totals {
    const { added, visitors, buyers } = this.#state;
    const orders = buyers.length;
    return { ...added, users: visitors.length + orders, orders, items: orders * ITEMS_PER_ORDER };
  }

  *#mix(): Generator<Operation, never> {
    for (;;) {
      yield READS[this.#reads++ % READS.length]!;
      if (this.#reads % READS_PER_WRITE === 0) yield WRITES[this.#writes++ % WRITES.length]!;
    }
  }
}

/** The totals according to the database. */
export async function readTotals(db: Kysely<Tables>, counts: Counts): Promise<Totals> {
  const valueOf = async (query: { executeTakeFirstOrThrow(): Promise<{ value: unknown }> }) =>
    Number((await query.executeTakeFirstOrThrow()).value);
  const growthOf = async (table: keyof Tables) =>
    (await valueOf(db.selectFrom(table).select(db.fn.countAll().as('value')))) - counts[table];
  return {
    spent: await valueOf(db.selectFrom('users').select(({ fn }) => fn.sum('spent').as('value'))),
    sold: await valueOf(db.selectFrom('products').select(({ fn }) => fn.sum('sold').as('value'))),
    users: await growthOf('users'),
    orders: await growthOf('orders'),
    items: await growthOf('items'),
  };
}

/** Throws unless the database has exactly the writes that it has acknowledged. */
export function checkTotals(found: Totals, acknowledged: readonly Totals[]): void {
  for (const name of Object.keys(found) as (keyof Totals)[]) {
    const expected = acknowledged.reduce((sum, totals) => sum + totals[name], 0);
    if (found[name] !== expected)
      throw new Error(
        `a write was lost or doubled: ${name} grew by ${found[name]}, not ${expected}`,
      );
  }
}

/* What the shop's callers do. Each operation touches the same number of rows at every size. */
import { randomUUID } from 'node:crypto';
import type { Kysely, SelectQueryBuilder } from 'kysely';
import { type Counts, type Engine, ITEMS_PER_ORDER, ORDERS_PER_USER, PRICES } from './shop.ts';
import type { Tables } from './shop.ts';

const PAGE_ROWS = 20;

/** One caller's database, and a record of its acknowledged writes. */
export interface Session {
  readonly db: Kysely<Tables>;
  readonly engine: Engine;
  readonly counts: Counts;
  /** Users that it has inserted, before and after their order. */
  readonly visitors: { readonly id: number; readonly tenant_id: number }[];
  readonly buyers: number[];
  /** What it has added to the columns with these names. */
  readonly added: { spent: number; sold: number };
}

export interface Operation {
  readonly name: string;
  /** The number that `run` must return: the rows that it has read or changed. */
  readonly rows: number;
  run(session: Session): Promise<number>;
}

/** A whole number from 1 to `max`. */
const upTo = (max: number): number => 1 + Math.floor(Math.random() * max);

const nowSeconds = (): number => Math.floor(Date.now() / 1000);

/** Requests are skewed like the data. */
const anyTenant = ({ tenants }: Counts): number => (upTo(2) === 1 ? 1 : 1 + upTo(tenants - 1));
const anyStatus = (): string => ['open', 'shipped'][upTo(4) - 1] ?? 'delivered';

const rowsOf = async (query: { execute(): Promise<unknown[]> }): Promise<number> =>
  (await query.execute()).length;

/** PostgreSQL needs row locks at its default isolation level. SQLite's transactions are serial. */
function locking<Table extends keyof Tables, Row>(
  engine: Engine,
  query: SelectQueryBuilder<Tables, Table, Row>,
): SelectQueryBuilder<Tables, Table, Row> {
  return engine === 'postgres' ? query.forNoKeyUpdate() : query;
}

export const READS: readonly Operation[] = [
  {
    name: 'user by email',
    rows: 1,
    run: ({ db, counts }) =>
      rowsOf(
        db
          .selectFrom('users')
          .selectAll()
          .where('email', '=', `user${upTo(counts.users)}@example.com`),
      ),
  },
  {
    name: 'orders of a user',
    rows: ORDERS_PER_USER,
    run: ({ db, counts }) =>
      rowsOf(db.selectFrom('orders').selectAll().where('user_id', '=', upTo(counts.users))),
  },
  {
    name: 'join: an order with its products',
    rows: ITEMS_PER_ORDER,
    run: ({ db, counts }) =>
      rowsOf(
        db
          .selectFrom('orders')
          .innerJoin('items', 'items.order_id', 'orders.id')
          .innerJoin('products', 'products.id', 'items.product_id')
          .select(['orders.status', 'orders.address', 'items.price', 'products.name'])
          .where('orders.id', '=', upTo(counts.orders)),
      ),
  },
  {
    name: "join: sums of a user's orders",
    rows: ORDERS_PER_USER,
    run: ({ db, counts }) =>
      rowsOf(
        db
          .selectFrom('orders')
          .innerJoin('items', 'items.order_id', 'orders.id')
          .select(({ fn }) => ['orders.id', fn.sum('items.price').as('sum')])
          .where('orders.user_id', '=', upTo(counts.users))
          .groupBy('orders.id'),
      ),
  },
  {
    name: "first page: a tenant's orders, joined",
    rows: PAGE_ROWS,
    run: ({ db, counts }) =>
      rowsOf(
        db
          .selectFrom('orders')
          .innerJoin('users', 'users.id', 'orders.user_id')
          .select(['orders.id', 'orders.status', 'orders.total', 'users.name'])
          .where('orders.tenant_id', '=', anyTenant(counts))
          .orderBy('orders.created_at', 'desc')
          .limit(PAGE_ROWS),
      ),
  },
  {
    name: 'keyset page: orders by status',
    rows: PAGE_ROWS,
    run: ({ db, counts }) =>
      rowsOf(
        db
          .selectFrom('orders')
          .select(['id', 'user_id', 'total', 'created_at'])
          .where('status', '=', anyStatus())
          .where('created_at', '<', counts.orders - upTo(counts.orders * 0.75))
          .orderBy('created_at', 'desc')
          .limit(PAGE_ROWS),
      ),
  },
  {
    name: "keyset page: a tenant's products",
    rows: PAGE_ROWS,
    run: ({ db, counts }) =>
      rowsOf(
        db
          .selectFrom('products')
          .select(['id', 'name', 'price'])
          .where('tenant_id', '=', anyTenant(counts))
          .where((eb) =>
            eb(eb.refTuple('price', 'id'), '>', eb.tuple(upTo(PRICES / 2), upTo(counts.products))),
          )
          .orderBy('price')
          .orderBy('id')
          .limit(PAGE_ROWS),
      ),
  },
];

async function changeAddress({ db, counts }: Session): Promise<number> {
  const { numUpdatedRows } = await db
    .updateTable('orders')
    .set({ address: `${upTo(1000)} Main Street, Springfield` })
    .where('user_id', '=', upTo(counts.users))
    .executeTakeFirstOrThrow();
  return Number(numUpdatedRows);
}

async function pay({ db, engine, counts, added }: Session): Promise<number> {
  const id = upTo(counts.users);
  const { amount, rows } = await db.transaction().execute(async (tx) => {
    const user = tx.selectFrom('users').select('spent').where('id', '=', id);
    const { spent } = await locking(engine, user).executeTakeFirstOrThrow();
    const orders = await tx
      .updateTable('orders')
      .set({ paid_at: nowSeconds() })
      .where('user_id', '=', id)
      .returning('total')
      .execute();
    const sum = orders.reduce((partial, { total }) => partial + total, 0);
    await tx
      .updateTable('users')
      .set('spent', spent + sum)
      .where('id', '=', id)
      .execute();
    return { amount: sum, rows: orders.length };
  });
  added.spent += amount;
  return rows;
}

async function signUp({ db, counts, visitors }: Session): Promise<number> {
  const email = `${randomUUID()}@example.com`;
  const users = await db
    .insertInto('users')
    .values({ tenant_id: anyTenant(counts), email, name: 'New User', spent: 0 })
    .returning(['id', 'tenant_id'])
    .execute();
  visitors.push(...users);
  return users.length;
}

/** One order in five has product 1, so callers compete for its row. */
async function checkOut({ db, engine, counts, visitors, buyers, added }: Session): Promise<number> {
  const { id: user_id, tenant_id } = visitors.pop()!;
  const first = upTo(5) === 1 ? 1 : upTo(counts.products - 1);
  const ids = [first, first + upTo(counts.products - first)];
  const items = await db.transaction().execute(async (tx) => {
    // Locks in the order of the ids cannot deadlock.
    const cart = tx.selectFrom('products').selectAll().where('id', 'in', ids).orderBy('id');
    const products = await locking(engine, cart).execute();
    const total = products.reduce((sum, { price }) => sum + price, 0);
    const details = { status: 'open', address: '1 Main Street, Springfield', total };
    const order = await tx
      .insertInto('orders')
      .values({ tenant_id, user_id, ...details, created_at: nowSeconds() })
      .returning('id')
      .executeTakeFirstOrThrow();
    const lines = products.map(({ id, price }) => ({ order_id: order.id, product_id: id, price }));
    await tx.insertInto('items').values(lines).execute();
    for (const { id, sold } of products) {
      await tx
        .updateTable('products')
        .set('sold', sold + 1)
        .where('id', '=', id)
        .execute();
    }
    return lines.length;
  });
  added.sold += items;
  buyers.push(user_id);
  return items;
}

async function deleteUser({ db, buyers }: Session): Promise<number> {
  const deletion = db.deleteFrom('users').where('id', '=', buyers.pop()!);
  return Number((await deletion.executeTakeFirstOrThrow()).numDeletedRows);
}

/** The operations of a cycle must run in order. Together, they keep the sizes of the tables. */
export const WRITE_CYCLES: readonly (readonly Operation[])[] = [
  [{ name: "update: a user's orders", rows: ORDERS_PER_USER, run: changeAddress }],
  [{ name: 'transaction: pay, 3 statements', rows: ORDERS_PER_USER, run: pay }],
  [
    { name: 'insert: a user', rows: 1, run: signUp },
    { name: 'transaction: order, 5 statements', rows: ITEMS_PER_ORDER, run: checkOut },
    { name: 'delete: a user, cascading', rows: 1, run: deleteUser },
  ],
];

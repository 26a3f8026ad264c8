/* The tables of a shop, and SQL that fills them on SQLite and on PostgreSQL. */
import type { Generated } from 'kysely';

export interface Tables {
  tenants: { id: Generated<number>; name: string };
  users: { id: Generated<number>; tenant_id: number; email: string; name: string; spent: number };
  products: { id: Generated<number>; tenant_id: number; name: string; price: number; sold: number };
  orders: {
    id: Generated<number>;
    tenant_id: number;
    user_id: number;
    status: string;
    address: string;
    total: number;
    created_at: number;
    paid_at: number | null;
  };
  items: { id: Generated<number>; order_id: number; product_id: number; price: number };
}

export type Engine = 'sqlite' | 'postgres';

/** The number of rows in each table. */
export type Counts = Readonly<Record<keyof Tables, number>>;

/** Smaller tenants would not fill a page of results. */
export const ROWS_MIN = 10_000;
export const ORDERS_PER_USER = 2;
export const ITEMS_PER_ORDER = 2;
export const PRICES = 10_000;

const TENANTS = 10;

/** Divides about `rows` rows among the tables. Half of them are items. */
export function countsOf(rows: number): Counts {
  const users = Math.floor(rows / 8);
  const orders = users * ORDERS_PER_USER;
  return { tenants: TENANTS, users, products: users, orders, items: orders * ITEMS_PER_ORDER };
}

function schemaOf(engine: Engine): string[] {
  const identity = engine === 'postgres' ? ' GENERATED ALWAYS AS IDENTITY' : '';
  const id = `id integer PRIMARY KEY${identity}`;
  const tenant = 'tenant_id integer NOT NULL REFERENCES tenants (id)';
  return [
    `CREATE TABLE tenants (${id}, name text NOT NULL)`,
    `CREATE TABLE users (${id}, ${tenant},
      email text NOT NULL UNIQUE, name text NOT NULL, spent integer NOT NULL)`,
    `CREATE TABLE products (${id}, ${tenant},
      name text NOT NULL, price integer NOT NULL, sold integer NOT NULL)`,
    `CREATE TABLE orders (${id}, ${tenant},
      user_id integer NOT NULL REFERENCES users (id) ON DELETE CASCADE, status text NOT NULL,
      address text NOT NULL, total integer NOT NULL, created_at integer NOT NULL, paid_at integer)`,
    `CREATE TABLE items (${id},
      order_id integer NOT NULL REFERENCES orders (id) ON DELETE CASCADE,
      product_id integer NOT NULL REFERENCES products (id), price integer NOT NULL)`,
  ];
}

const INDEXES = [
  'CREATE INDEX users_by_tenant ON users (tenant_id)',
  'CREATE INDEX products_by_price ON products (tenant_id, price, id)',
  'CREATE INDEX orders_by_user ON orders (user_id)',
  'CREATE INDEX orders_by_tenant ON orders (tenant_id, created_at)',
  'CREATE INDEX orders_by_status ON orders (status, created_at)',
  'CREATE INDEX items_by_order ON items (order_id)',
  'CREATE INDEX items_by_product ON items (product_id)',
];

/**
 * The columns of row `i`, from 1. Tenant 1 has half of the users, products and orders, 17 of 19
 * orders are delivered, and a tenth of the items are product 1.
 */
function columnsOf({ users, products }: Counts): Record<keyof Tables, Record<string, string>> {
  const tenantOf = (id: string) =>
    `CASE WHEN ${id} % 2 = 0 THEN 1 ELSE 2 + ${id} / 2 % ${TENANTS - 1} END`;
  const user = `(1 + (i - 1) % ${users})`;
  const price = `1 + i * 7919 % ${PRICES}`;
  return {
    tenants: { name: "'Tenant ' || i" },
    users: {
      tenant_id: tenantOf('i'),
      email: "'user' || i || '@example.com'",
      name: "'User ' || i",
      spent: '0',
    },
    products: { tenant_id: tenantOf('i'), name: "'Product ' || i", price, sold: '0' },
    orders: {
      tenant_id: tenantOf(user),
      user_id: user,
      status: "CASE i % 19 WHEN 0 THEN 'open' WHEN 1 THEN 'shipped' ELSE 'delivered' END",
      address: `${user} || ' Main Street, Springfield'`,
      total: price,
      created_at: 'i',
    },
    items: {
      order_id: `1 + (i - 1) / ${ITEMS_PER_ORDER}`,
      product_id: `CASE WHEN i % 10 = 0 THEN 1 ELSE 1 + i * 7919 % ${products} END`,
      price,
    },
  };
}

function insertOf(table: string, count: number, columns: Record<string, string>): string {
  return `WITH RECURSIVE n(i) AS
    (SELECT CAST(1 AS bigint) UNION ALL SELECT i + 1 FROM n WHERE i < ${count})
    INSERT INTO ${table} (${Object.keys(columns).join(', ')})
    SELECT ${Object.values(columns).join(', ')} FROM n`;
}

/** The statements that create and fill the shop, for one session. */
export function seedOf(engine: Engine, counts: Counts): string[] {
  const inserts = Object.entries(columnsOf(counts)).map(([table, columns]) =>
    insertOf(table, counts[table as keyof Tables], columns),
  );
  const statements = [...schemaOf(engine), ...inserts, ...INDEXES];
  if (engine === 'sqlite') return statements;
  // The role skips the checks of foreign keys, which would take most of the time.
  return ['SET session_replication_role = replica', ...statements, 'VACUUM ANALYZE', 'CHECKPOINT'];
}

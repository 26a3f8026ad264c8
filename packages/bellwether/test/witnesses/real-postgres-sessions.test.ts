import { randomUUID } from 'node:crypto';
import { type PostgresPool, postgresWitness } from '@bellwether/cluster';
import { PostgresServer, titled, whyNoPostgres } from '@bellwether/testbed';
import { Pool, type PoolConfig } from 'pg';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { read, set } from './calls.ts';

const VALUE = '{"name":"é羊"}';
const COLUMNS = '(key text PRIMARY KEY, value text NOT NULL)';
const SETTINGS = `SELECT current_user, session_user, array_agg(name || setting ORDER BY name) FROM pg_settings`;

let server: PostgresServer;
let admin: Pool;
let table: string;

function newPool(config: PoolConfig = {}): Pool {
  const pool = new Pool({ ...server.login, ...config }).on('error', () => {});
  onTestFinished(() => pool.end());
  return pool;
}

/** Has only what `PostgresPool` requires. */
const minimal = (pool: Pool): PostgresPool => ({
  async connect() {
    const client = await pool.connect();
    return {
      query: (text) => client.query(text.trim()),
      release: (destroy) => client.release(destroy),
      on: (event, listener) => client.on(event, listener),
      removeListener: (event, listener) => client.removeListener(event, listener),
    };
  },
});

const open = (pool: PostgresPool) => postgresWitness(pool, { table, key: 'shop' });
const stored = async (schema = 'public') =>
  (await admin.query(`SELECT value FROM ${schema}.${table}`)).rows.map((row) => row.value);
const orders = async () => (await admin.query('SELECT FROM orders')).rowCount;
const store = (schema: string, value: string) =>
  admin.query(`CREATE TABLE ${schema}.${table} ${COLUMNS};
    INSERT INTO ${schema}.${table} VALUES ('shop', '${value}')`);

async function leave(pool: Pool, sql: string): Promise<void> {
  const client = await pool.connect();
  await client.query(sql).catch((error: unknown) => expect(String(error)).toContain('by zero'));
  client.release();
}

async function expectToWork(pool: PostgresPool, schema?: string): Promise<void> {
  const witness = open(pool);
  expect(await set(witness, undefined, 'a')).toBe(true);
  expect(await set(witness, 'a', VALUE)).toBe(true);
  expect(await stored(schema)).toEqual([VALUE]);
  expect(await read(open(pool))).toBe(VALUE);
}

describe.skipIf(whyNoPostgres())(titled("a witness on a program's pool", whyNoPostgres()), () => {
  beforeAll(async () => {
    server = await PostgresServer.start('fsync=off');
    admin = new Pool(server.login).on('error', () => {});
    await admin.query(`CREATE TABLE orders (); CREATE SCHEMA tenant; CREATE SCHEMA "é""羊";
      CREATE ROLE guest; CREATE ROLE owner; GRANT ALL ON SCHEMA public TO owner`);
  });
  afterAll(async () => {
    await admin?.end();
    await server?.destroy();
  });
  beforeEach(async () => {
    table = `w${randomUUID().slice(0, 8)}`;
    await admin.query('DELETE FROM orders');
  });

  describe.each([
    ['pg', 'directly'],
    ['pg', 'through PgBouncer'],
    ['a minimal pool', 'directly'],
    ['a minimal pool', 'through PgBouncer'],
  ])('with %s, %s', (kind, way) => {
    const wrap = (pool: Pool) => (kind === 'pg' ? pool : minimal(pool));
    const connect = async () =>
      newPool({
        max: kind === 'pg' ? 1 : 2,
        ...(way !== 'directly' && (await server.startBouncer())),
      });

    it.each([
      ['BEGIN; INSERT INTO orders DEFAULT VALUES', 'COMMIT', 1],
      ['BEGIN ISOLATION LEVEL REPEATABLE READ; INSERT INTO orders DEFAULT VALUES', 'COMMIT', 1],
      ['BEGIN READ ONLY', 'COMMIT', 0],
      ['BEGIN; INSERT INTO orders DEFAULT VALUES; SELECT 1 / 0', 'ROLLBACK', 0],
    ])('leaves "%s" to the program', async (sql, command, count) => {
      const pool = await connect();
      await leave(pool, sql);
      await expectToWork(wrap(pool));
      expect(await orders()).toBe(0);
      expect(await pool.query('COMMIT')).toMatchObject({ command });
      expect(await orders()).toBe(count);
    });

    it('notices a BEGIN that is still in flight', async () => {
      const pool = await connect();
      const witness = open(wrap(pool));
      await set(witness, undefined, 'a');
      const client = await pool.connect();
      const begun = client.query('BEGIN; INSERT INTO orders DEFAULT VALUES');
      client.release();
      expect(await set(witness, 'a', 'b')).toBe(true);
      await begun;
      expect([await stored(), await orders()]).toEqual([['b'], 0]);
      await pool.query('COMMIT');
      expect(await orders()).toBe(1);
    });

    it.each([
      'SET search_path = tenant',
      "SET search_path = ''",
      'SET search_path = pg_temp, public',
      'SET ROLE guest',
      'SET SESSION AUTHORIZATION guest',
      `CREATE TEMPORARY TABLE NAME ${COLUMNS}`,
      'SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE, READ ONLY',
      'SET client_encoding = LATIN1',
    ])('works after "%s", and leaves that in effect', async (sql) => {
      const pool = await connect();
      await leave(pool, sql.replace('NAME', table));
      const before = (await pool.query(SETTINGS)).rows;
      await expectToWork(wrap(pool));
      expect((await pool.query(SETTINGS)).rows).toEqual(before);
    });

    it("continues the record on a hook's path, beside that of another cluster", async () => {
      await Promise.all([store('public', 'other'), store('tenant', 'own')]);
      const pool = await connect();
      pool.on('connect', (client) => void client.query('SET search_path = tenant'));
      expect(await read(open(wrap(pool)))).toBe('own');
    });

    it("continues a record that only the borrowed session's path leads to", async () => {
      await store('tenant', 'own');
      const pool = await connect();
      await leave(pool, 'SET search_path = tenant');
      const witness = open(wrap(pool));
      expect(await read(witness)).toBe('own');
      await leave(pool, 'RESET search_path');
      expect(await read(witness)).toBe('own');
    });

    it('does not take a path that was left behind for that of a hook', async () => {
      const pool = (await connect()).on('connect', () => {});
      await leave(pool, 'SET search_path = tenant');
      await expectToWork(wrap(pool));
    });
  });

  it('creates its record on the path of a hook that sends several queries', async () => {
    await store('public', 'other');
    const pool = newPool().on('connect', (client) => {
      void client.query('SELECT 1').then(() => client.query('SET search_path = "é""羊"'));
    });
    await expectToWork(pool, '"é""羊"');
  });

  it.each(['connect', 'acquire'] as const)(
    "finds the path of a listener of '%s' past a BEGIN",
    async (event) => {
      await store('tenant', 'own');
      const pool = newPool().on('acquire', () => {});
      pool.on(event, (client) => void client.query('SET search_path = tenant'));
      await leave(pool, 'BEGIN');
      expect(await read(open(pool))).toBe('own');
    },
  );

  it('survives a hook that cannot run in a transaction', () =>
    expectToWork(newPool().on('connect', (client) => void client.query('DISCARD ALL'))));

  it("uses a hook's role, also on a connection of its own", async () => {
    await admin.query('CREATE ROLE member LOGIN NOINHERIT IN ROLE owner');
    const pool = newPool({ user: 'member', max: 1 });
    pool.on('connect', (client) => void client.query('SET ROLE owner'));
    await leave(pool, 'BEGIN');
    await expectToWork(pool);
  });

  it("obeys an administrator's read-only default", async () => {
    await store('public', 'a');
    await admin.query(`CREATE ROLE fenced LOGIN SUPERUSER;
      ALTER ROLE fenced SET default_transaction_read_only = on`);
    await expect(set(open(newPool({ user: 'fenced' })), 'a', 'b')).rejects.toThrow('read-only');
  });

  it('bypasses type parsers, or else names them', async () => {
    const pool = newPool({ types: { getTypeParser: () => (text: string) => ({ text }) } });
    await expectToWork(pool);
    await expect(read(open(minimal(pool)))).rejects.toThrow('type parser');
  });

  it('names the cause if it can get no other connection, and recovers', async () => {
    await admin.query('CREATE ROLE single LOGIN CONNECTION LIMIT 1 IN ROLE owner');
    const pool = newPool({ user: 'single', max: 1 });
    const witness = open(pool);
    await leave(pool, 'BEGIN; CREATE TABLE kept ()');
    await expect(read(witness)).rejects.toThrow('COMMIT or ROLLBACK before release()');
    await pool.query('COMMIT; TABLE kept');
    expect(await set(witness, undefined, 'a')).toBe(true);
  });

  it("does not close a connection while the program's query runs on it", async () => {
    const pool = newPool({ max: 1 });
    const witness = open(pool);
    const [holder, client] = await Promise.all([admin.connect(), pool.connect()]);
    await holder.query('BEGIN; LOCK orders');
    const inserting = client.query('INSERT INTO orders DEFAULT VALUES').catch(String);
    client.release();
    const caller = new AbortController();
    const reading = read(witness, caller.signal).catch(() => 'aborted');
    await expect.poll(() => pool.idleCount).toBe(0);
    caller.abort();
    expect([await reading, await set(witness, undefined, 'a')]).toEqual(['aborted', true]);
    holder.release(true);
    expect(await inserting).toMatchObject({ rowCount: 1 });
  });

  it('writes nothing inside a transaction that begins just before its statement', async () => {
    const pool = newPool();
    const witness = open(minimal(pool));
    await set(witness, undefined, 'a');
    const client = await pool.connect();
    const begun = client.query('SELECT 1').then(() => client.query('BEGIN'));
    client.release();
    expect(await set(witness, 'a', 'b')).toBe(true);
    await begun;
    expect(await stored()).toEqual(['b']);
  });
});

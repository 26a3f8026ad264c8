import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type App, connectToCluster, isClusterError, joinCluster } from 'bellwether';
import { type Database, isSqlError, openDatabase, type Transaction } from 'bellwether/sqlite';
import { drizzle } from 'bellwether/sqlite/drizzle';
import { dialect } from 'bellwether/sqlite/kysely';
import { startTestApp, type TestApp } from 'bellwether/testing';
import { sqliteTable, text } from 'drizzle-orm/sqlite-core';
import { Kysely } from 'kysely';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const COMMAND = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));
const SLOW = { timeout: 90_000 };
const SHOP = {
  name: 'shop',
  migrations: ['CREATE TABLE orders (item UNIQUE); CREATE TABLE log (n)'],
  transactions: {
    echo: (_: Transaction, value: unknown) => value,
    handle: () => () => undefined,
    fail(tx: Transaction) {
      tx.run("INSERT INTO orders VALUES ('never')");
      throw Object.assign(new RangeError('sold out'), { left: 0 });
    },
  },
};
type Shop = Database<typeof SHOP.transactions>;

const directory = mkdtempSync(join(tmpdir(), 'bellwether-scripts-'));
let shop: TestApp<{ db: Shop }>;
let app: App;
let db: Shop;

const connect = (more: object = {}): Promise<App> =>
  connectToCluster({ ...shop.connectOptions, log: false, closeOnSignals: false, ...more });

function bellwether(args: readonly string[], input: string | Buffer = '', more = {}) {
  const { discovery, secret } = shop.connectOptions;
  const env = {
    BELLWETHER_DISCOVERY: String(discovery),
    BELLWETHER_SECRET: String(secret),
    ...more,
  };
  return new Promise<{ code: unknown; out: string; errors: string }>((resolve) => {
    execFile(process.execPath, [COMMAND, ...args], { env }, (error, out, errors) =>
      resolve({ code: error?.code ?? 0, out, errors }),
    ).stdin!.end(input);
  });
}

beforeAll(async () => {
  const setup = async (app: App) => ({ db: await openDatabase({ app, ...SHOP }) });
  shop = await startTestApp({ name: 'store', setup });
  // By default, a lock is given up after about 2 s without a quorum. A busy machine can take longer
  // for a failover, because the replicas share this event loop.
  const sessionTimeoutMs = 60_000;
  app = await connect({
    replicaName: 'worker\u001b[2J',
    dataDir: join(directory, 'unused'),
    sessionTimeoutMs,
  });
  db = await openDatabase({ app, ...SHOP });
}, SLOW.timeout);

afterAll(async () => {
  await app?.close();
  await shop?.[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

describe('a script', SLOW, () => {
  it('shares the objects of the replicas, without being a member', async () => {
    const replica = shop.node(1).app;
    await app.map('flags').set('beta', true);
    await expect.poll(() => replica.map('flags').get('beta')).toBe(true);
    await app
      .lock('till')
      .use(() => expect(replica.lock('till').acquire({ timeoutMs: 100 })).rejects.toThrow());
    await new Promise((resolve) => app.singleton('mailer', () => resolve(true)));
    expect([app.members.size, replica.members.size]).toEqual([3, 3]);
    await expect(app.members.setMetadata(1)).rejects.toThrow('not a member');
  });

  it('gets the results and errors of a replica', async () => {
    const values = [null, 1.5, 2n ** 60n, 'é\u001b', Buffer.of(0, 255), Infinity];
    await db.run('INSERT INTO orders VALUES (:item)', { item: 'tea' });
    const calls: ((it: Shop) => Promise<unknown>)[] = [
      (it) => it.get('SELECT ? a, ? b, ? c, ? d, ? e, ? __proto__', values),
      (it) => it.all('SELECT $2 a, $1 b', true, 2),
      (it) => it.stale.get('SELECT 1 WHERE 0'),
      (it) => it.execute({ sql: 'SELECT item, item FROM orders' }),
      (it) => it.all('UPDATE orders SET item = item RETURNING item'),
      (it) => it.exec('DELETE FROM log; DELETE FROM log'),
      (it) => it.transaction('echo', new Map([[1n, new Date(5)]])),
      (it) => it.transaction('fail'),
      (it) => it.transaction('fial' as 'fail'),
      (it) => it.run("INSERT INTO orders VALUES ('tea')"),
      (it) => it.batch(['DELETE FROM log', 'DELETE FROM missing']),
      (it) => it.all('SELECT * FROM missing'),
      (it) => it.get('SELECT ?', new Date() as never),
      (it) => it.run('VACUUM'),
    ];
    const describeError = (error: Error) => [
      error.constructor,
      error.message,
      isSqlError(error),
      Object.entries(error).sort(([a], [b]) => a.localeCompare(b)),
    ];
    for (const call of calls) {
      expect(await call(db).catch(describeError)).toEqual(
        await call(shop.node(1).db).catch(describeError),
      );
    }
    await expect(db.transaction('handle')).rejects.toMatchObject({ indeterminate: true });
    const kysely = new Kysely<{ orders: { item: string } }>({ dialect: dialect(db) });
    expect(await kysely.selectFrom('orders').selectAll().execute()).toEqual([{ item: 'tea' }]);
    expect(
      await drizzle(db)
        .select()
        .from(sqliteTable('orders', { item: text() })),
    ).toEqual([{ item: 'tea' }]);
  });

  it('applies new migrations, refuses changed ones, and hears of changes', async () => {
    const migrations = [...SHOP.migrations, 'CREATE TABLE notes (body)'];
    await using newer = await openDatabase({ app, name: 'shop', migrations });
    const changed = once(newer, 'change');
    await shop.node(2).db.run('INSERT INTO notes VALUES (1)');
    expect(await changed).toMatchObject([{ tables: ['notes'] }]);
    await expect(
      openDatabase({ app, name: 'shop', migrations: ['SELECT 1'] }),
    ).rejects.toMatchObject({ code: 'MIGRATION_CHANGED' });
    await newer.close();
    await expect(newer.get('SELECT 1')).rejects.toMatchObject({ code: 'STOPPED' });
  });

  it('takes backups, and removes a group that one replica has opened', async () => {
    const [whole, one] = [join(directory, 'app.backup'), join(directory, 'shop.db')];
    await app.backup(whole);
    expect(readFileSync(whole, 'latin1')).toContain('CREATE TABLE orders');
    const { bytes } = await db.backup(one);
    expect(readFileSync(one)).toHaveLength(bytes);
    const held = await openDatabase({ app: shop.node(1).app, name: 'copy', importFrom: one });
    const copy = await openDatabase({ app, name: 'copy' });
    expect(await copy.all('SELECT * FROM orders')).toEqual([{ item: 'tea' }]);
    await expect(app.removeGroup('copy')).rejects.toThrow('in use on replica-1');
    await held.close();
    expect([await app.removeGroup('copy'), await app.removeGroup('copy')]).toEqual([true, false]);
  });

  it('is told why it cannot connect', async () => {
    const port = Number(shop.connectOptions.discovery![0]!.split(':')[1]);
    const { name: _name, ...beside } = { ...shop.connectOptions, port };
    await using hasty = await connect({ connectTimeoutMs: 1500 });
    await Promise.all([
      expect(connect({ name: 'stroe' })).rejects.toThrow('is named "store"'),
      expect(connect({ secret: 'another secret entirely' })).rejects.toMatchObject({
        code: 'WRONG_SECRET',
      }),
      expect(connect({ secret: undefined })).rejects.toThrow('set BELLWETHER_SECRET'),
      expect(connect({ signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ABORTED' }),
      expect(openDatabase({ app: hasty, name: 'shpo' })).rejects.toThrow('only shop'),
      expect(joinCluster({ ...beside, closeOnSignals: false })).rejects.toThrow('connectToCluster'),
      expect(openDatabase({ ...beside, dataDir: join(directory, 'own') })).rejects.toThrow(
        'option `app`',
      ),
    ]);
  });
});

describe('the command line', SLOW, () => {
  it('shows queues', async () => {
    const queue = app.queue('slips\u001b[2J');
    await queue.putMany([{ value: 1 }, { value: 2 }, { value: 3, delayMs: 1e7 }]);
    await queue.pause();
    expect((await bellwether(['queues'])).out).toMatch(
      /^store +slips\\x1b\[2J \(paused\) +2 +0 +1 /m,
    );
    expect(JSON.parse((await bellwether(['queues', '/apps/other', '--json'])).out)).toMatchObject({
      queues: [],
      complete: true,
    });
  });

  it('shows health and locks, and takes a backup', async () => {
    const health = await bellwether(['health', '--json', '--timeout', '20000']);
    expect(JSON.parse(health.out)).toMatchObject({ application: 'store', votersAlive: 3 });
    const locks = await app.lock('till').use(() => bellwether(['locks']));
    expect(locks.out).toMatch(/locks\/till \(lock "till"\)[^]*worker\\x1b\[2J/);
    const file = join(directory, 'cli.backup');
    expect(await bellwether(['backup', file])).toMatchObject({ code: 0 });
    expect(readFileSync(file, 'latin1')).toContain('CREATE TABLE orders');
    const readOnly = { TMPDIR: join(directory, 'none'), BELLWETHER_DATA_DIR: directory };
    expect((await bellwether(['inspect', file], '', readOnly)).out).toMatch(/\d +orders/);
    expect(await bellwether(['health'], '', { BELLWETHER_SECRET: '' })).toMatchObject({ code: 3 });
  });

  it('shows the status and the failovers of each replica', async () => {
    const patient = ['--timeout', '20000'];
    const status = async () => {
      const { code, out } = await bellwether(['status', ...patient]);
      return [code, out.match(/^Mode: leader\n(.+\n)*.*database "shop": serving/gm)?.length];
    };
    await expect.poll(status).toEqual([0, 1]);
    expect(JSON.parse((await bellwether(['status', '--json', ...patient])).out)).toMatchObject(
      Array.from({ length: 3 }, () => ({
        replica: expect.any(String),
        serving: true,
        values: { Term: expect.any(String) },
      })),
    );
    for (const flags of [[], ['--database', 'shop']]) {
      const { code, out } = await bellwether(['failovers', ...flags, ...patient]);
      expect([code, out.match(/^replica .*\nat +cause/gm)?.length]).toEqual([0, 3]);
    }
    expect(await bellwether(['failovers', '--database', 'shp', ...patient])).toMatchObject({
      code: 2,
      errors: expect.stringContaining('choose among shop'),
    });
  });

  it('runs a script up to its first error, with transactions as batches', async () => {
    const script = `\uFEFF-- a; comment
      CREATE TABLE cli (a UNIQUE); /* ;
      .exit */ CREATE TRIGGER t AFTER DELETE ON cli BEGIN SELECT 1;
      END;
      INSERT INTO cli VALUES ('a;
.b' || char(27, 155));
      SELECT a, NULL b, x'ff' c FROM cli;
      .schema orders
      BEGIN; INSERT INTO cli VALUES (1);
      INSERT INTO cli VALUES (1);
      COMMIT; DROP TABLE cli;`;
    const { code, out, errors } = await bellwether(['sql'], Buffer.from(script, 'utf16le'));
    expect(out).toContain("a;\\x0a.b\\x1b\\x9b  NULL  x'ff'\nCREATE TABLE orders (item UNIQUE);\n");
    expect([code, errors]).toEqual([1, expect.stringContaining('line 10: UNIQUE')]);
    const json = await bellwether([
      'sql',
      '--json',
      'SELECT a, 1 << 60 a FROM cli; BEGIN; DROP TABLE cli',
    ]);
    expect(json).toMatchObject({
      code: 1,
      out: '[{"a":"a;\\n.b\\u001b\\u009b","a:1":1152921504606846976}]\n',
      errors: expect.stringContaining('line 1: BEGIN has no COMMIT'),
    });
    expect(await db.all('SELECT * FROM cli')).toHaveLength(1);
  });

  it('names the way to load a dump', async () => {
    const { code, errors } = await bellwether(['sql'], 'CREATE TABLE _bellwether_migrations (n);');
    expect([code, errors]).toEqual([1, expect.stringContaining('importFrom')]);
  });
});

describe('a script that loses its replica', SLOW, () => {
  /** Writes and reads while each replica in turn is stopped. Returns the errors of the writes. */
  async function during(stop: (id: number) => Promise<unknown>, alsoCall?: () => Promise<unknown>) {
    await db.run('DELETE FROM log');
    const acknowledged: number[] = [];
    const errors: unknown[] = [];
    const over = new AbortController();
    const repeat = async (call: (n: number) => Promise<unknown>): Promise<void> => {
      for (let n = 0; !over.signal.aborted; n++) await call(n);
    };
    const write = (n: number) =>
      db.run('INSERT INTO log VALUES (?)', n).then(
        () => acknowledged.push(n),
        (error) => errors.push(error),
      );
    const stopAll = async (): Promise<void> => {
      for (const id of [1, 2, 3]) await stop(id).then(() => shop.restart(id));
    };
    await using hold = await app.lock('kept').acquire();
    await Promise.all([
      repeat(write),
      repeat(() => db.get('SELECT 1')),
      alsoCall && repeat(alsoCall),
      stopAll().finally(() => over.abort()),
    ]);
    expect(hold.signal.aborted).toBe(false);
    const rows = await db.all('SELECT n FROM log');
    const stored = new Set(rows.map(({ n }) => n));
    expect(stored.size).toBe(rows.length);
    expect(acknowledged.filter((n) => !stored.has(n))).toEqual([]);
    return errors;
  }

  it('fails no call if the replica stops gracefully', async () => {
    const stop = (id: number) => shop.node(id).app.close();
    expect(await during(stop, () => app.client.setData(`${app.root}/locks`, ''))).toEqual([]);
  });

  it('finishes its open transaction if the replica stops gracefully', async () => {
    const stop = (id: number) => shop.node(id).app.close();
    const transact = () =>
      db.transaction(async (tx) => {
        for (let step = 0; step < 20; step++) await tx.run('UPDATE orders SET item = item');
      });
    expect(await during(stop, transact)).toEqual([]);
  });

  it('repeats its reads after a crash, but not the write in flight', async () => {
    const errors = await during((id) => shop.kill(id));
    expect(errors.length).toBeGreaterThan(0);
    expect(errors.filter((error) => !isClusterError(error) || !error.indeterminate)).toEqual([]);
  });

  it('has each put and each write of shared data take effect once, despite crashes', async () => {
    const queue = app.queue('once');
    const limit = app.rateLimit('once', { limit: Infinity, windowMs: 1e12 });
    let rounds = 0;
    const writeAll = async (): Promise<void> => {
      const results = await Promise.all([
        app.map<number>('once').update('k', (count = 0) => count + 1),
        app.counter('once').add(),
        limit.consume('k').then(({ hits }) => hits),
        queue.put(++rounds),
      ]);
      expect(results).toEqual([rounds, rounds, rounds, true]);
    };
    await during((id) => shop.kill(id), writeAll);
    expect(await queue.size()).toBe(rounds);
  });

  it('gives up when no replica is left', async () => {
    for (const id of [1, 2, 3]) await shop.kill(id);
    await expect(connect({ connectTimeoutMs: 300 })).rejects.toMatchObject({ code: 'UNREACHABLE' });
    expect(await bellwether(['health', '--timeout', '200'])).toMatchObject({ code: 2 });
  });
});

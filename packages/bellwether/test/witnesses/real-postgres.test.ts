import { randomUUID } from 'node:crypto';
import { postgresWitness } from '@bellwether/cluster';
import {
  findFreePortBlock,
  ManagedProcess,
  PostgresServer,
  titled,
  whyNoPostgres,
} from '@bellwether/testbed';
import { Client, Pool, type PoolConfig } from 'pg';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { checkWitness } from '../../src/testing/check-witness.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { read, set } from './calls.ts';

const ENTRY = new URL('../../dist/index.js', import.meta.url).href;

let server: PostgresServer;

function newPool(config: PoolConfig = {}): Pool {
  const pool = new Pool({ ...server.login, ...config }).on('error', () => {});
  onTestFinished(() => pool.end());
  return pool;
}

const newRow = () => ({ table: randomUUID(), key: String.raw`it's \ "羊"; --` });

/** A replica that adds one to a counter for each line of its input. */
function startReplica(ports: readonly number[], port: number, eachLine = ''): ManagedProcess {
  const discovery = ports.map((it) => `127.0.0.1:${it}`);
  const options = { discovery, port, dataDir: scratchDirectory(), log: 'info' };
  const source = `
    import { createInterface } from 'node:readline';
    import { Pool } from 'pg';
    import { joinCluster, postgresWitness } from ${JSON.stringify(ENTRY)};
    const pool = new Pool(${JSON.stringify(server.login)}).on('error', () => {});
    const app = await joinCluster({ dataDir: ':memory:',  ...${JSON.stringify(options)}, witness: postgresWitness(pool) });
    app.on('error', ({ code }) => console.log(code));
    (await import('node:http')).createServer(app.handler).listen(${port + 2}, '127.0.0.1');
    for await (const id of createInterface(process.stdin)) {
      ${eachLine}
      console.log(id + ' ' + (await app.counter('visits').add()));
    }`;
  const command = [process.execPath, '--input-type=module', '--eval', source] as const;
  const replica = new ManagedProcess(command, { name: `replica ${port}` });
  onTestFinished(() => replica.kill());
  onTestFailed(() => console.error(replica.logTail));
  replica.start();
  return replica;
}

async function add({ process }: ManagedProcess): Promise<number> {
  const id = randomUUID();
  process!.writeLine(id);
  return Number((await process!.waitForOutput(new RegExp(`${id} (\\d+)`)))[1]);
}

async function untilRedundant(ports: readonly number[]): Promise<void> {
  const metricsAt = async (port: number) =>
    (await fetch(`http://127.0.0.1:${port + 2}/metrics`)).text();
  const isRedundant = async () =>
    /^bellwether_app_failures_tolerated 1/m.test(
      (await Promise.all(ports.map(metricsAt))).join('\n'),
    );
  await expect.poll(isRedundant, { timeout: 40_000, interval: 200 }).toBe(true);
}

describe.skipIf(whyNoPostgres())(titled('a row of a real PostgreSQL', whyNoPostgres()), () => {
  beforeAll(async () => {
    server = await PostgresServer.start(
      'synchronous_commit=off',
      'wal_writer_delay=10s',
      'default_transaction_isolation=serializable',
      'standard_conforming_strings=off',
    );
  });
  afterAll(() => server?.destroy());

  it.each(['directly', 'through PgBouncer'])('conforms %s, and changes no setting', async (way) => {
    const pool = newPool(way === 'directly' ? {} : await server.startBouncer());
    const row = newRow();
    await checkWitness(() => postgresWitness(pool, row));
    expect((await pool.query('SHOW lock_timeout')).rows).toEqual([{ lock_timeout: '0' }]);
    expect(pool.idleCount).toBe(pool.totalCount);
  });

  it('refuses a single connection', () => {
    expect(() => postgresWitness(new Client(server.login) as never)).toThrow('not a Client');
  });

  it('creates its table in a race', async () => {
    const pool = newPool();
    for (const row of Array.from({ length: 5 }, newRow)) {
      const calls = Array.from({ length: 6 }, () =>
        set(postgresWitness(pool, row), undefined, 'a'),
      );
      expect((await Promise.all(calls)).filter(Boolean)).toHaveLength(1);
    }
  });

  it('gives a role without CREATE the statements that it needs', async () => {
    const admin = newPool();
    await admin.query('CREATE ROLE the_role LOGIN; REVOKE CREATE ON SCHEMA public FROM PUBLIC');
    const pool = newPool({ user: 'the_role' });
    const open = () => postgresWitness(pool, { key: 'a', table: 'public.Own' });
    const message = await read(open()).catch(String);
    expect(message).toContain('permission denied');
    await admin.query(message!.split('run: ')[1]!);
    await checkWitness(open);
  });

  it('refuses a standby', async () => {
    const row = newRow();
    await set(postgresWitness(newPool(), row), undefined, 'a');
    const standby = await server.startStandby();
    onTestFinished(() => standby.destroy());
    const witness = postgresWitness(newPool(standby.login), row);
    await expect(read(witness)).rejects.toThrow('Connect the pool to the primary');
    await expect(set(witness, 'b', 'c')).rejects.toThrow('Connect the pool to the primary');
  });

  it('waits once in an exhausted pool, and drops abandoned writes', async () => {
    const pool = newPool({ max: 1 });
    const witness = postgresWitness(pool, newRow());
    const taken = await pool.connect();
    for (let call = 0; call < 5; call++) {
      await expect(set(witness, undefined, 'a', AbortSignal.timeout(1))).rejects.toThrow('timeout');
    }
    expect(pool.waitingCount).toBe(1);
    taken.release();
    expect(await read(witness)).toBeUndefined();
  });

  it('opens a new connection after a silent one, and leaves the idle ones to the program', async () => {
    const pool = newPool({ max: 4, idleTimeoutMillis: 0 });
    const witness = postgresWitness(pool, newRow());
    await set(witness, undefined, 'a');
    const caller = new AbortController();
    let queries = 0;
    const query = () => new Promise(() => (queries += 1));
    const clients = await Promise.all([1, 2, 3, 4].map(() => pool.connect()));
    for (const client of clients) Object.assign(client, { query }).release();
    const silent = read(witness, caller.signal).catch(() => 'aborted');
    await expect.poll(() => queries).toBe(1);
    caller.abort();
    expect(await Promise.all([silent, read(witness)])).toEqual(['aborted', 'a']);
    expect(await set(witness, 'a', 'b')).toBe(true);
    expect(pool.idleCount).toBe(4);
  });

  it('gives up behind a lock, and survives the end of its connection', async () => {
    const [pool, row] = [newPool(), newRow()];
    const witness = postgresWitness(pool, row);
    await set(witness, undefined, 'a');
    const holder = await pool.connect();
    onTestFinished(() => holder.release(true));
    await holder.query(`BEGIN; LOCK TABLE "${row.table}"`);
    await expect(set(witness, 'a', 'b')).rejects.toThrow('pg_locks');
    const endWaiters = async () =>
      (await pool.query('SELECT pg_terminate_backend(pid) FROM pg_locks WHERE NOT granted'))
        .rowCount;
    expect(await endWaiters()).toBe(0);
    const failure = read(witness).catch(String);
    await expect.poll(endWaiters).toBe(1);
    expect(await failure).toContain('terminating connection');
  });

  it('keeps a write through a crash, although commits are asynchronous', async () => {
    const row = newRow();
    const witness = postgresWitness(newPool(), row);
    await set(witness, undefined, 'a');
    await set(witness, 'a', 'b');
    await server.crash();
    await server.resume();
    expect(await read(witness)).toBe('b');
  });

  it(
    'lets no outdated replica serve after the other has left a BEGIN',
    { timeout: 120_000 },
    async () => {
      const admin = newPool();
      const forget = async () =>
        void (await admin.query('DROP TABLE IF EXISTS bellwether_witness'));
      onTestFinished(forget);
      const first = await findFreePortBlock(6);
      const ports = [first, first + 3];
      const a = startReplica(ports, first, "await pool.query('BEGIN');");
      const b = startReplica(ports, first + 3);
      await untilRedundant(ports);
      await b.kill();
      b.start();
      expect(await add(b)).toBe(1);
      await untilRedundant(ports);
      expect(await add(a)).toBe(2);
      await b.kill();
      expect(await add(a)).toBe(3);
      await a.kill();
      b.start();
      const adding = add(b);
      const waiting = b.process!.waitForOutput(/continued (alone|without)/).then(() => 'waits');
      expect(await Promise.race([adding, waiting])).toBe('waits');
      a.start();
      expect(await adding).toBe(4);
    },
  );

  it(
    'lets either of two replicas continue, also after its restart',
    { timeout: 120_000 },
    async () => {
      const first = await findFreePortBlock(6);
      const ports = [first, first + 3];
      const [a, b] = [startReplica(ports, ports[0]!), startReplica(ports, ports[1]!)];
      await untilRedundant(ports);
      expect(await add(a)).toBe(1);
      await a.kill();
      expect(await add(b)).toBe(2);
      a.start();
      await untilRedundant(ports);

      await server.crash();
      await expect.poll(() => a.output + b.output).toContain('WITNESS_FAILED');
      expect([await add(a), await add(b)]).toEqual([3, 4]);
      await b.kill();
      await server.resume();
      expect(await add(a)).toBe(5);
      b.start();
      expect(await add(b)).toBe(6);
    },
  );
});

import { once } from 'node:events';
import { join } from 'node:path';
import { findFreePortBlock } from '@bellwether/testbed';
import { describe, expect, it, vi } from 'vitest';
import { openDatabase, recoverDatabase } from '../../src/index.ts';
import type { Change, DatabaseOptions, Transaction } from '../../src/index.ts';
import { countOf, layOutThree, NOTES, open, PATIENT, temporaryDirectory } from './support.ts';
import { SHORT_LOG, useHosts } from './support.ts';
import { DatabaseMachine } from '../../src/machine/database-machine.ts';

const INSERT = 'INSERT INTO notes (body) VALUES (?)';
const add = (tx: Transaction, body: string) => tx.run(INSERT, body).lastInsertRowid;
const clear = (tx: Transaction) => tx.run('DELETE FROM notes').changes;

describe('a single node', () => {
  it('answers every kind of call, and keeps its data', async () => {
    const options = { dataDir: temporaryDirectory(), migrations: [NOTES], transactions: { add } };
    const db = await open(options);
    expect(await db.run(INSERT, 'a')).toEqual({ changes: 1, lastInsertRowid: 1, rows: [] });
    expect(await db.get(`${INSERT} RETURNING id`, ['b'])).toEqual({ id: 2 });
    expect(await db.all(`${INSERT} RETURNING id`, 'c')).toEqual([{ id: 3 }]);
    expect(await db.transaction('add', 'd')).toBe(4);
    expect(await db.batch([{ sql: INSERT, params: ['e'] }])).toMatchObject([{ changes: 1 }]);
    expect(await db.executeBatch([{ sql: 'SELECT 1 AS a' }])).toMatchObject([{ rows: [[1]] }]);
    await db.exec('DELETE FROM notes WHERE id = 1; DELETE FROM notes WHERE id = 2');
    await db.close();
    await expect(db.stale.get('SELECT 1')).rejects.toMatchObject({ code: 'STOPPED' });
    const { execute, stale } = await open(options);
    const set = await execute({ sql: 'SELECT body FROM notes WHERE id > :id', params: { id: 3 } });
    expect(set).toMatchObject({ columns: ['body'], rows: [['d'], ['e']] });
    expect(await countOf(stale)).toBe(3);
  });

  it('rejects bad calls, and goes on', async () => {
    const dataDir = temporaryDirectory();
    const db = await open({ dataDir, migrations: [NOTES], transactions: { add } });
    const twice = db.batch(['INSERT INTO notes VALUES (1, 1)', 'INSERT INTO notes VALUES (1, 2)']);
    await expect(twice).rejects.toMatchObject({ code: 'SQLITE_CONSTRAINT_PRIMARYKEY' });
    await expect(db.all('SELECT * FROM none')).rejects.toMatchObject({ code: 'SQLITE_ERROR' });
    await expect(db.run("ATTACH ':memory:' AS m")).rejects.toMatchObject({ code: 'SQL_REFUSED' });
    await expect(db.execute(undefined as never)).rejects.toMatchObject({ name: 'SqlError' });
    await expect(db.transaction('ad' as 'add', '')).rejects.toThrow(/transaction "ad".*add/);
    await expect(db.transaction(add as unknown as 'add', '')).rejects.toThrow(
      'a callback takes no arguments',
    );
    const aborted = db.with({ signal: AbortSignal.abort() });
    await expect(aborted.run(INSERT, 'a')).rejects.toMatchObject({ code: 'ABORTED' });
    await expect(aborted.with({ timeoutMs: 9 }).get('SELECT 1')).rejects.toThrow('aborted');
    expect(() => db.with({ consistency: 'fresh' as never })).toThrow('consistency is "fresh"');
    expect(await countOf(db)).toBe(0);
  });

  it.each<[object | undefined, string]>([
    [undefined, 'options must be an object'],
    [{ dataDir: undefined }, 'dataDir: must be a path'],
    [{ migration: [] }, 'unknown option "migration": did you mean'],
    [{ stateMachine: {} }, 'unknown option "stateMachine"'],
    [{ migrations: NOTES }, 'migrations: must be an array, not a string'],
    [{ migrations: [NOTES, { name: 'x' }] }, 'migrations[1]: must be SQL or { name, sql }'],
    [{ transactions: { add: async () => 1 } }, 'transactions.add: must not be async'],
    [{ transactions: { add: 'INSERT' } }, 'transactions.add: must be a function'],
    [{ importFrom: 7 }, 'importFrom is 7'],
    [{ id: 1 }, 'id: requires peers'],
    [{ name: 'a' }, 'name: requires clusterHost'],
    [{ clusterHost: {}, name: 'a' }, 'dataDir: cannot be used with clusterHost'],
    [{ retention: { entriesKept: -1 } }, 'retention.entriesKept'],
  ])('refuses the options %j', async (given, message) => {
    const options = given && { dataDir: temporaryDirectory(), ...given };
    const refused = { code: 'BAD_OPTIONS', message: expect.stringContaining(message) };
    await expect(openDatabase(options as DatabaseOptions)).rejects.toMatchObject(refused);
  });

  it('reports changed tables to every listener, even if one throws', async () => {
    const db = await open({ dataDir: temporaryDirectory(), migrations: [NOTES] });
    db.once('change', () => {
      throw new Error('a bug in the listener');
    });
    const [changed, warned] = [once(db, 'change'), once(process, 'warning')];
    await db.run(INSERT, 'a');
    expect(await changed).toEqual([{ tables: ['notes'], index: expect.any(Number) }]);
    expect(String(await warned)).toContain('a bug in the listener');
    expect(await db.run(INSERT, 'b')).toMatchObject({ changes: 1 });
  });
});

describe('a cluster', { timeout: 60_000 }, () => {
  it('serves writes and reads on every replica, and restarts one without a quorum', async () => {
    const { start, startAll } = await layOutThree();
    const options = { migrations: [NOTES], transactions: { add } };
    const dbs = await startAll(options);
    const changes: Change[] = [];
    dbs[2].on('change', (change) => changes.push(change));
    for (const [at, db] of dbs.entries()) {
      await db.run('INSERT INTO notes (body) VALUES (random())');
      expect(await countOf(dbs[(at + 1) % 3]!)).toBe(at + 1);
    }
    const [first, ...others] = await Promise.all(dbs.map((db) => db.all('SELECT * FROM notes')));
    expect(others).toEqual([first, first]);
    await expect.poll(() => changes.at(-1)?.tables, PATIENT).toEqual(['notes']);
    await Promise.all(dbs.map((db) => db.close()));
    const alone = await start(1, options);
    await expect(countOf(alone.with({ timeoutMs: 20 }))).rejects.toThrow('timed out');
    await alone.close();
    const more = { migrations: [NOTES, 'SELECT 1'], requestTimeoutMs: 1 };
    const waiting = start(1, { ...more, signal: AbortSignal.timeout(1000) });
    await expect(waiting).rejects.toMatchObject({ code: 'ABORTED' });
  });

  it('runs transactions without a member, which returns later and alone survives', async () => {
    const { directory, dataDirOf, start, startAll } = await layOutThree();
    const options = { transactions: { add }, retention: SHORT_LOG };
    const [db, second, away] = await startAll(options);
    await countOf(away, 'sqlite_schema');
    await away.close();
    await db.exec(NOTES);
    for (let row = 1; row <= 9; row += 1) await db.transaction('add', 'a'.repeat(50_000));
    const late = await start(3, options);
    expect(await late.transaction('add', 'b')).toBe(10);
    await Promise.all([db, second, late].map((it) => it.close()));
    const dataDir = join(directory, 'recovered');
    await recoverDatabase({ from: [dataDirOf(3)], to: dataDir, transactions: { add } });
    const peers = [{ id: 1, host: '127.0.0.1', port: 0 }];
    const recovered = await open({ ...options, id: 1, peers, dataDir });
    expect(await recovered.transaction('add', 'c')).toBe(11);
  });

  it('forms by discovery', async () => {
    const [directory, port] = [temporaryDirectory(), await findFreePortBlock(4)];
    const discovery = [`127.0.0.1:${port}`, `127.0.0.1:${port + 2}`];
    const start = (port: number) =>
      open({
        dataDir: join(directory, `${port}`),
        discovery,
        port,
        migrations: [NOTES],
        onEvent: () => undefined,
      });
    const [one, two] = await Promise.all([start(port), start(port + 2)]);
    await one.run(INSERT, 'a');
    expect(await countOf(two)).toBe(1);
  });
});

describe('groups of a ClusterHost', { timeout: 60_000 }, () => {
  const newDatabase = useHosts(3);

  it('migrates during a rolling deploy, and survives a bad migration', async () => {
    const { start, startAll } = newDatabase();
    const seed = "INSERT INTO notes (body) VALUES ('once')";
    const [one, two, three] = await startAll({ migrations: [NOTES, seed] });
    expect(await countOf(one)).toBe(1);
    await three.close();
    const bad = { name: 'add-tags', sql: 'CREATE TABLE tags (a); ALTER TABLE none ADD b' };
    const failing = start(3, { migrations: [NOTES, seed, bad] });
    await expect(failing).rejects.toThrow(/add-tags.*no such table: none/);
    const edited = start(3, { migrations: [NOTES, 'DELETE FROM notes'] });
    await expect(edited).rejects.toMatchObject({ code: 'MIGRATION_CHANGED' });
    await start(3, { migrations: [NOTES, seed, { ...bad, sql: 'CREATE TABLE tags (a)' }] });
    await two.close();
    const older = await start(2, { migrations: [NOTES] });
    expect([await countOf(older, 'tags'), await countOf(older)]).toEqual([0, 1]);
  });

  it('runs functions on every replica, and no callbacks, while a member has version 1', async () => {
    const { start, startMachine } = newDatabase();
    const options = { migrations: [NOTES], transactions: { add, clear } };
    const addOnThree = vi.fn(add);
    const older = Object.assign(new DatabaseMachine({ add: addOnThree }), { version: 1 });
    const [db, , three] = await Promise.all([
      start(1, options),
      start(2, options),
      startMachine(3, older),
    ]);
    await three.propose({ kind: 'announce', names: ['add'], forget: [] });
    await db.transaction('add', 'a');
    const refused = { code: 'VERSION_NOT_SUPPORTED', message: expect.stringContaining('node 3') };
    await expect(db.transaction('clear')).rejects.toMatchObject(refused);
    await expect(db.begin()).rejects.toMatchObject(refused);
    await db.exec('UPDATE notes SET body = body; PRAGMA foreign_keys = OFF');
    await db.exec('DELETE FROM notes WHERE 0; PRAGMA foreign_keys = OFF');
    await three.readBarrier();
    expect(addOnThree).toHaveBeenCalledOnce();
    await three.stop();
    const upgraded = await start(3);
    await expect.poll(() => db.cluster.lowestVersion).toBe(4);
    expect(await db.transaction('clear')).toBe(1);
    expect(await countOf(upgraded)).toBe(0);
  });

  it('keeps two databases apart', async () => {
    const [red, blue] = [newDatabase(), newDatabase()];
    const options = { migrations: [NOTES] };
    const [[one, two], [other]] = await Promise.all([
      red.startAll(options),
      blue.startAll(options),
    ]);
    await one.run(INSERT, 'a');
    expect([await countOf(two), await countOf(other)]).toEqual([1, 0]);
    const inside = one.backup(join(red.dataDirOf(1), 'red.db'));
    await expect(inside).rejects.toThrow('in the data directory');
  });
});

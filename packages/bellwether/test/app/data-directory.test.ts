import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePortBlock, killNode } from '@bellwether/testbed';
import { ClusterHost, joinCluster } from 'bellwether';
import { openDatabase, recoverDatabase, type Database } from 'bellwether/sqlite';
import { describe, expect, it, vi, type TestContext } from 'vitest';

/** With 'local', replicas probe this many ports. */
const LOCAL_PORTS = 64;

const local = async () => ({ discovery: 'local', port: await findFreePortBlock(LOCAL_PORTS) });
const FIXED = { id: 1, peers: [{ id: 1, host: '127.0.0.1', port: 0 }] };

function setUp({ onTestFinished }: TestContext) {
  const dataDir = mkdtempSync(join(tmpdir(), 'bellwether-data-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const open = async (options: object = {}): Promise<Database> => {
    const db = await openDatabase({ dataDir, migrations: ['CREATE TABLE starts (n)'], ...options });
    onTestFinished(() => db.close());
    return db;
  };
  /** Opens the database, adds a row, closes it, and returns the number of rows. */
  const visit = async (options: object = {}): Promise<unknown> => {
    const db = await open(options);
    const rows = await addRow(db);
    await db.close();
    return rows;
  };
  const folders = (): string[] => readdirSync(dataDir).filter((name) => /^\d+$/.test(name));
  return { dataDir, open, visit, folders };
}

const addRow = async (db: Database): Promise<unknown> =>
  (await db.run('INSERT INTO starts VALUES (1)')).lastInsertRowid;

describe.concurrent('a database keeps its rows', { timeout: 120_000 }, () => {
  it('when it grows, restarts on other ports, shrinks and grows again', async (test) => {
    const { dataDir, open, visit, folders } = setUp(test);
    const openThree = (options: object) => Promise.all([1, 2, 3].map(() => open(options)));
    expect(await visit()).toBe(1);
    const grown = await openThree(await local());
    expect(await addRow(grown[2]!)).toBe(2);
    await Promise.all(grown.map((db) => db.close()));

    const moved = await openThree(await local());
    const idsOf = (all: Database[]) => new Set(all.map((db) => db.cluster.id));
    expect(idsOf(moved)).toEqual(idsOf(grown));
    expect(await addRow(moved[0]!)).toBe(3);
    const isFirst = (db: Database): number => Number(db.cluster.id === grown[0]!.cluster.id);
    for (const db of moved.sort((a, b) => isFirst(a) - isFirst(b))) await db.close();

    // The times of the files, which a copy changes, do not decide which replica continues.
    const later = new Date(Date.now() + 3_600_000);
    for (const name of folders()) utimesSync(join(dataDir, name, 'replica.json'), later, later);
    expect(await visit()).toBe(4);
    expect(await addRow((await openThree(await local()))[2]!)).toBe(5);
    expect(folders()).toHaveLength(2);
  });

  it('when a reload adds a transaction, and one of three replicas starts again', async (test) => {
    const { open, visit } = setUp(test);
    const options = await local();
    const old = await open(options);
    const add = (tx: { run(sql: string): unknown }) => void tx.run('INSERT INTO starts VALUES (1)');
    const all = await Promise.all([1, 2, 3].map(() => open({ ...options, transactions: { add } })));
    await old.close();
    await vi.waitFor(() => all[0]!.transaction('add'), 60_000);
    await Promise.all(all.map((db) => db.close()));
    expect(await visit(options)).toBe(2);
  });

  it('when an application is added before it, and removed', async (test) => {
    const { dataDir, visit } = setUp(test);
    const options = await local();
    expect(await visit(options)).toBe(1);
    for (const [at, changed] of [options, {}].entries()) {
      const app = await joinCluster({ ...changed, dataDir, closeOnSignals: false });
      test.onTestFinished(() => app.close());
      await app.map('starts').set(String(at), true);
      expect(await app.map('starts').read('0')).toBe(true);
      expect(await visit(changed)).toBe(2 + at);
      await app.close();
    }
    expect(await visit({ discovery: `127.0.0.1:${options.port + 6}` })).toBe(4);
  });

  it('when a replica with other ports starts before the old one stops', async (test) => {
    const { open, visit, folders } = setUp(test);
    const old = await open();
    await addRow(old);
    const onEvent = (text: string): unknown => text.includes('other replicas use') && old.close();
    expect(await visit({ ...(await local()), onEvent })).toBe(2);
    expect(folders()).toEqual([]);
  });

  it('when the only voter dies while its successor joins', async (test) => {
    const { dataDir, visit } = setUp(test);
    const options = await local();
    expect(await visit(options)).toBe(1);
    const program = `
      const { openDatabase } = await import('bellwether/sqlite');
      await openDatabase(${JSON.stringify({ ...options, dataDir })});
      console.log('open');`;
    const old = spawn(process.execPath, ['--input-type=module', '--eval', program]);
    test.onTestFinished(() => killNode(old));
    await once(old.stdout, 'data');
    const events: string[] = [];
    const onEvent = (text: string): void => {
      events.push(text);
      if (text.includes('joining')) old.kill('SIGKILL');
    };
    expect(await visit({ ...options, onEvent })).toBe(2);
    expect(events.join()).toContain('has stopped without handing over');
  });

  it('when it changes to fixed ids and back, as the errors advise', async (test) => {
    const { dataDir, visit, folders } = setUp(test);
    const options = await local();
    await visit(options);
    const from = join(dataDir, folders()[0]!);
    await expect(visit(FIXED)).rejects.toThrow(`${from} was written without \`id\``);
    await expect(ClusterHost.start({ ...FIXED, dataDir })).rejects.toThrow(`${from} belongs to`);

    const fixed = setUp(test);
    await recoverDatabase({ from: [from], to: fixed.dataDir, clusterId: 'bellwether-sqlite' });
    expect(await fixed.visit(FIXED)).toBe(2);
    const clusterId = 'bellwether-sqlite.restored';
    await expect(fixed.visit(options)).rejects.toThrow(clusterId);
    await recoverDatabase({ from: [fixed.dataDir], inPlace: true, clusterId });
    expect(await fixed.visit(options)).toBe(3);
  });

  it('when one of several voters is started without discovery', async (test) => {
    const { dataDir, open } = setUp(test);
    const options = { ...(await local()), probationMs: 0 };
    const [first] = await Promise.all([open(options), open(options)]);
    await addRow(first);
    const copy = setUp(test);
    cpSync(dataDir, copy.dataDir, { recursive: true, filter: (it) => !/(state|tmp)$/.test(it) });
    await expect(copy.open()).rejects.toThrow('needs the votes of other replicas');
  });
});

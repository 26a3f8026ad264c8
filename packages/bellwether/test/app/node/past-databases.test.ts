import { existsSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterHost } from '@bellwether/cluster';
import { type Database, type DatabaseOptions, openDatabase } from '@bellwether/sqlite';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createHandler } from '../../../src/node/handler/index.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { metricsOf, SLOW } from './handler-calls.ts';
import { output, refusal, start } from './shop.ts';

interface Position {
  readonly index: number;
  readonly timeMs: number;
}

const migrations = ['CREATE TABLE orders (item); CREATE TABLE filler (id PRIMARY KEY, bytes)'];
const retention = { snapshotAfterBytes: 1, entriesKept: 0, segmentBytes: 64 * 1024 };

async function open(options: DatabaseOptions): Promise<Database> {
  const db = await openDatabase({ migrations, ...options });
  onTestFinished(() => db.close());
  return db;
}

const search = async (...args: readonly string[]) =>
  JSON.parse(await output('history', '--json', ...args)) as {
    ranges: { from: Position; to: Position }[];
    writes: Position[];
  };

async function ordersAt(...args: readonly string[]): Promise<number | undefined> {
  const report = await output('backup', join(scratchDirectory(), 'past.db'), '--json', ...args);
  const { tables } = JSON.parse(report) as { tables: { name: string; rows: number }[] };
  return tables.find(({ name }) => name === 'orders')?.rows;
}

async function ordersBeforeDrop(...source: readonly string[]): Promise<number | undefined> {
  const { writes } = await search(...source, '--match', 'drop  table');
  expect(writes).toHaveLength(1);
  return ordersAt(...source, '--before', String(writes[0]!.index));
}

async function orderAndDrop(db: Database): Promise<void> {
  await db.run("INSERT INTO orders VALUES ('tea'), ('milk')");
  await db.exec('DELETE FROM filler; DROP TABLE orders');
}

async function releaseLog(db: Database): Promise<void> {
  const index = db.cluster.appliedIndex + 8;
  while (db.cluster.status.raft.firstIndex <= index) {
    await db.run('REPLACE INTO filler VALUES (1, ?)', Buffer.alloc(40_000));
  }
}

describe('a database before an accidental DROP TABLE', { timeout: 60_000 }, () => {
  it('is rebuilt by entry or time with default settings, running or stopped', async () => {
    const dataDir = scratchDirectory();
    const source = ['--database', '--from', dataDir];
    const db = await open({ dataDir });
    await db.run("INSERT INTO orders VALUES ('first')");
    const { timeMs } = (await search(...source)).writes.at(-1)!;
    await expect.poll(() => db.cluster.status.timeMs, SLOW).toBeGreaterThan(timeMs + 1);
    await orderAndDrop(db);
    expect(await ordersBeforeDrop(...source)).toBe(3);
    expect(await ordersAt(...source, '--at', new Date(timeMs + 1).toISOString())).toBe(1);
    expect(await ordersAt(...source, '--at', new Date().toISOString())).toBeUndefined();
    await db.close();
    expect(await ordersBeforeDrop(...source)).toBe(3);
    const backup = ['backup', join(scratchDirectory(), 'past.db'), ...source];
    expect(await refusal(...backup, '--at', '1h ago')).toMatch(
      /not in the history.*\(entry 0\) to/,
    );
    expect(await refusal(...backup)).toContain('--at WHEN or --before ENTRY');
    expect(await refusal('history', '--from', dataDir)).toContain('add --database');
  });

  it("is rebuilt from the replica's own snapshot once the start of the log is gone", async () => {
    const dataDir = scratchDirectory();
    const source = ['--database', '--from', dataDir];
    const db = await open({ dataDir, retention, history: { ageMsMax: 16_000 } });
    await releaseLog(db);
    const folder = join(dataDir, 'history');
    const firstSegment = () => readdirSync(folder).find((name) => /log-0+1\.seg$/.test(name));
    await expect.poll(firstSegment, SLOW).toBeDefined();
    rmSync(join(folder, firstSegment()!));
    const firstIndex = async () => (await search(...source)).ranges[0]?.from.index ?? 0;
    await expect.poll(firstIndex, SLOW).toBeGreaterThan(0);
    await orderAndDrop(db);
    await releaseLog(db);
    expect(await ordersBeforeDrop(...source)).toBe(2);
  });

  it('is rebuilt from a scheduled backup, which shows in the metrics', async () => {
    const [dataDir, directory] = [scratchDirectory(), scratchDirectory()];
    const source = ['--database', '--from', dataDir];
    const history = { ageMsMax: 0 };
    const first = await open({ dataDir, retention, history });
    await first.exec("INSERT INTO orders VALUES ('a'), ('b'); DELETE FROM orders WHERE rowid = 1");
    await releaseLog(first);
    await first.close();
    expect(await output('history', ...source)).toMatch(/covers +nothing/);
    const db = await open({ dataDir, history, backups: { directory } });
    await expect.poll(() => existsSync(join(dataDir, 'last-backup.json')), SLOW).toBe(true);
    const metrics = await metricsOf(createHandler(db));
    expect(metrics).toMatchObject({ backup_failing: 0, backup_interval_seconds: 86_400 });
    await db.run('DELETE FROM orders WHERE rowid = 2');
    await orderAndDrop(db);
    expect(await ordersBeforeDrop(...source)).toBe(2);

    const file = join(directory, readdirSync(directory)[0]!);
    const importFrom = join(scratchDirectory(), 'saved.db');
    await output('restore', file, '--database', '--to', importFrom);
    const restored = await open({ dataDir: scratchDirectory(), importFrom });
    expect(await restored.all('SELECT item FROM orders')).toEqual([{ item: 'b' }]);
    truncateSync(file, 2000);
    const at = ['--at', String(db.cluster.appliedIndex)];
    expect(await refusal('backup', `${importFrom}2`, ...source, ...at)).toContain(file);
  });

  it('is found by its name in an application and on a host, which both take backups', async () => {
    const place = () => ({
      dataDir: scratchDirectory(),
      backups: { directory: scratchDirectory(), everyMs: 1000 },
    });
    const [ofApp, ofHost] = [place(), place()];
    const app = await start(ofApp);
    const clusterHost = await ClusterHost.start({ ...ofHost, discovery: undefined, history: {} });
    onTestFinished(() => clusterHost.stop());
    const opened = [
      { ...ofApp, handler: app.handler, db: await open({ app, name: 'shop' }) },
      {
        ...ofHost,
        handler: createHandler(clusterHost),
        db: await open({ clusterHost, name: 'shop' }),
      },
    ];
    for (const { dataDir, handler, db } of opened) {
      await expect.poll(() => metricsOf(handler), SLOW).toHaveProperty('backup_bytes');
      await orderAndDrop(db);
      expect(await ordersBeforeDrop('--database', 'shop', '--from', dataDir)).toBe(2);
      expect(await refusal('history', '--database', 'x', '--from', dataDir)).toContain('has no');
    }
  });

  it('has checked options', async () => {
    const dataDir = scratchDirectory();
    const backups = { directory: 'b', everyMs: 5 };
    await expect(open({ dataDir, backups })).rejects.toThrow('backups.everyMs: must be');
    await expect(open({ dataDir, history: { bytesMax: -1 } })).rejects.toThrow('history.bytesMax');
    await expect(start({ backups: { directory: 'b' } })).rejects.toThrow('requires dataDir');
  });
});

it("an application's first database does not wait a whole interval for its first backup", async () => {
  const [dataDir, directory] = [scratchDirectory(), scratchDirectory()];
  const app = await start({ dataDir, backups: { directory } });
  const texts = () =>
    readdirSync(directory)
      .filter((name) => name.endsWith('.backup'))
      .map((name) => readFileSync(join(directory, name), 'latin1'));
  await expect.poll(texts, SLOW).toHaveLength(1);
  await open({ app, name: 'shop' });
  await expect.poll(() => texts().join().includes('CREATE TABLE orders'), SLOW).toBe(true);
});

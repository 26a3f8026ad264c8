import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { backupStoppedNodes } from '@bellwether/cluster';
import { SmallDisk, titled, whyNoMounts } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Pin } from '../../src/files/pin.ts';
import { databaseStateMachine } from '../../src/index.ts';
import { countOf, fileIn, fill, NOTES, open, PATIENT } from '../node/support.ts';
import { queryFile, temporaryDirectory, useHosts } from '../node/support.ts';

const SMALL_BYTES = 300_000;
const sizeOf = (file: string): number => statSync(file).size + statSync(`${file}-wal`).size;

const newDatabase = useHosts(3);

it('VACUUM shrinks every replica, and keeps rowids and concurrent writes', async () => {
  const { startAll, dataDirOf } = newDatabase();
  const dbs = await startAll({ migrations: ['CREATE TABLE notes (body)', fill('notes', 2000)] });
  await dbs[0].run('DELETE FROM notes WHERE rowid % 1000 > 0');
  const insert = 'INSERT INTO notes VALUES (1)';
  await Promise.all([
    dbs[0].exec('VACUUM'),
    dbs[1].run(insert),
    dbs[2].transaction((tx) => tx.run(insert)),
  ]);
  for (const [at, db] of dbs.entries()) {
    const { rows } = await db.execute({ sql: 'SELECT rowid FROM notes' });
    expect(rows.flat()).toEqual([1000, 2000, 2001, 2002]);
    expect(sizeOf(fileIn(dataDirOf(at + 1)))).toBeLessThan(SMALL_BYTES);
  }
});

it('a file that is mostly free shrinks by itself, once its readers have left', async () => {
  const dataDir = temporaryDirectory();
  const events: string[] = [];
  const onEvent = (text: string): void => void events.push(text);
  await (await open({ dataDir, migrations: [NOTES, fill('notes', 6000)] })).close();
  const db = await open({ dataDir, onEvent });
  const reader = new Pin(fileIn(dataDir));
  await db.run('DELETE FROM notes WHERE id > 10');
  await expect.poll(() => events.join(), PATIENT).toContain('compacted the database');
  reader.release();
  await expect.poll(() => sizeOf(fileIn(dataDir)), PATIENT).toBeLessThan(SMALL_BYTES);
  await db.run(fill('notes', 1));
  expect(await countOf(db)).toBe(11);
});

it('no kind of backup has free pages or deleted rows', async () => {
  const [dataDir, directory] = [temporaryDirectory(), temporaryDirectory()];
  const db = await open({ dataDir, migrations: [NOTES, fill('notes', 1000)] });
  await db.exec(`CREATE VIRTUAL TABLE search USING fts5 (a);
    INSERT INTO search VALUES ('kept'), ('password')`);
  await db.exec('DELETE FROM search WHERE rowid = 2; DELETE FROM notes');
  const files = ['plain', 'online', 'stopped'].map((name) => join(directory, name));
  await db.backup(files[0]!);
  await db.cluster.backup(files[1]!);
  await db.close();
  await backupStoppedNodes(files[2]!, { from: [dataDir], stateMachine: databaseStateMachine() });
  for (const text of files.map((file) => readFileSync(file, 'latin1'))) {
    expect(text.length).toBeLessThan(SMALL_BYTES);
    expect(['kept', 'password', 'xxxx'].filter((it) => text.includes(it))).toEqual(['kept']);
  }
  expect(readdirSync(directory)).toHaveLength(3);
  expect(readdirSync(dirname(fileIn(dataDir))).join()).not.toContain('scratch');
});

const noMounts = whyNoMounts();

/** Backs a database of 2 MB up to a disk that has no room for a second copy. */
async function backUpTightly(dataDiskBytes: number): Promise<void> {
  const [directory, dataDir] = [temporaryDirectory(), temporaryDirectory()];
  const disks = [new SmallDisk(directory, 3 * 2 ** 20), new SmallDisk(dataDir, dataDiskBytes)];
  onTestFinished(() => disks.forEach((it) => it.remove()));
  const migrations = [NOTES, fill('notes', 2000)];
  const db = await open({ dataDir, migrations, retention: { segmentBytes: 64 * 1024 } });
  await db.backup(join(directory, 'tight.db'));
  expect(readdirSync(directory)).toEqual(['tight.db']);
  expect(readdirSync(join(dataDir, 'durable-state'))).toHaveLength(1);
  expect(queryFile(join(directory, 'tight.db'), 'SELECT count(*) FROM notes')).toEqual([[2000]]);
}

it.skipIf(noMounts)(titled('a backup succeeds without room to compact it', noMounts), async () => {
  const warned = once(process, 'warning');
  await backUpTightly(12 * 2 ** 20);
  expect(String(await warned)).toContain('could not be compacted');
});

it.skipIf(noMounts)(titled('a backup is compacted in the data directory', noMounts), async () => {
  const emitWarning = vi.spyOn(process, 'emitWarning');
  onTestFinished(() => emitWarning.mockRestore());
  await backUpTightly(256 * 2 ** 20);
  expect(emitWarning).not.toHaveBeenCalledWith(expect.anything(), 'DatabaseWarning');
});

it.skipIf(noMounts)(titled('a backup is compacted beside its file', noMounts), async () => {
  const [directory, dataDir] = [temporaryDirectory(), temporaryDirectory()];
  const disk = new SmallDisk(dataDir, 12 * 2 ** 20);
  onTestFinished(() => disk.remove());
  const migrations = [NOTES, fill('notes', 2000)];
  const db = await open({ dataDir, migrations, retention: { segmentBytes: 64 * 1024 } });
  await db.run('DELETE FROM notes WHERE id > 1');
  const file = join(directory, 'small.db');
  expect((await db.backup(file)).bytes).toBeLessThan(SMALL_BYTES);
  expect(readdirSync(directory)).toEqual(['small.db']);
  expect(queryFile(file, 'PRAGMA integrity_check')).toEqual([['ok']]);
  expect(queryFile(file, 'SELECT id FROM notes')).toEqual([[1]]);
});

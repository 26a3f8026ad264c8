import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, rmSync, truncateSync } from 'node:fs';
import { existsSync, renameSync, writeFileSync, writeSync } from 'node:fs';
import { removeInUse, SmallDisk, titled, whyNoMounts } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Database } from '../../src/index.ts';
import { countOf, execFile, fileIn, fill, layOutThree, NOTES, open, PATIENT } from './support.ts';
import { SHORT_LOG, temporaryDirectory, useHosts } from './support.ts';

const migrations = [NOTES, fill('notes', 200)];
const options = { migrations, retention: SHORT_LOG, onDivergence: () => undefined };

const SUM = 'SELECT count(*) AS n, sum(length(body)) AS bytes FROM notes';
const sumOf = (db: Database) => db.get(SUM).catch((error: unknown) => error);

/** Overwrites the pages of the rows, but not those of the schema. */
function overwriteRows(file: string): void {
  const descriptor = openSync(file, 'r+');
  writeSync(descriptor, Buffer.alloc(20 * 4096, 7), 0, undefined, 20 * 4096);
  closeSync(descriptor);
}

describe('a damaged replica', { timeout: 60_000 }, () => {
  const newDatabase = useHosts(3, { retention: SHORT_LOG, onEvent: () => undefined });

  it('repairs whatever happened to its file while it was down', async () => {
    const { dataDirOf, start, startAll } = newDatabase();
    const [healthy, , third] = await startAll({ migrations });
    let damaged = third;
    for (const damage of [
      (file: string) => execFile(file, "UPDATE notes SET body = '' WHERE id = 150"),
      (file: string) => truncateSync(file, 10_000),
      (file: string) => writeFileSync(file, 'garbage'.repeat(9999)),
      (file: string) => rmSync(file),
      overwriteRows,
    ]) {
      await healthy.run(fill('notes', 1));
      await countOf(damaged);
      await damaged.close();
      damage(fileIn(dataDirOf(3)));
      damaged = await start(3, { migrations });
      await expect.poll(() => sumOf(damaged), PATIENT).toEqual(await sumOf(healthy));
    }
  });

  it('repairs a file that is changed or deleted while it runs, and reports all tables', async () => {
    const { dataDirOf, startAll } = await layOutThree();
    const [healthy, , damaged] = await startAll(options);
    await healthy.exec('CREATE TABLE other (a)');
    for (const damage of [
      (file: string) => execFile(file, 'DELETE FROM notes WHERE id = 150'),
      (file: string) => rmSync(file),
    ]) {
      await countOf(damaged);
      damage(fileIn(dataDirOf(3)));
      const changes: string[] = [];
      damaged.on('change', ({ tables }) => changes.push(tables.join()));
      await healthy.run('INSERT INTO other VALUES (1)');
      await expect.poll(() => changes, PATIENT).toContain('notes,other');
      expect(await sumOf(damaged)).toEqual(await sumOf(healthy));
    }
  });

  it('writes back the files that all replicas lose while they write', async () => {
    const { dataDirOf, startAll } = await layOutThree();
    const all = await startAll({ ...options, onEvent: () => undefined });
    await Promise.all(all.map((db) => countOf(db)));
    const wals = [1, 2, 3].map((id) => `${fileIn(dataDirOf(id))}-wal`);
    removeInUse(dataDirOf(1));
    renameSync(dataDirOf(2), `${dataDirOf(2)}.moved`);
    rmSync(wals[2]!);
    let count = 200;
    const costly = `WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i FROM n)
      INSERT INTO notes (body) SELECT i FROM n`;
    for (; !wals.every(existsSync); count += 1) {
      await all[count % 3]!.run(count % 2 === 0 ? fill('notes', 1) : costly);
    }
    await Promise.all(all.map((db) => db.close()));
    for (const db of await startAll(options)) expect(await countOf(db)).toBe(count);
  });

  it('writes back the only copy before it closes', async () => {
    const dataDir = temporaryDirectory();
    const db = await open({ ...options, dataDir, onEvent: () => undefined });
    await db.run(fill('notes', 1));
    removeInUse(dataDir);
    await db.close();
    expect(existsSync(fileIn(dataDir))).toBe(true);
    expect(await countOf(await open({ dataDir, migrations }))).toBe(201);
  });

  it('stops if it has no peer, once a read has met the damage', async () => {
    const dataDir = temporaryDirectory();
    await (await open({ dataDir, migrations })).close();
    overwriteRows(fileIn(dataDir));
    const db = await open({ dataDir, migrations });
    const stopped = once(db, 'error');
    expect(await sumOf(db)).toMatchObject({ code: 'STATE_DAMAGED' });
    expect(await stopped).toMatchObject([{ code: 'STATE_DAMAGED' }]);
  });
});

const noMounts = whyNoMounts();

describe.skipIf(noMounts)(titled('a full disk', noMounts), () => {
  it('delays a write on that replica, and is never its result', async () => {
    const { dataDirOf, start } = await layOutThree();
    const states = `${dataDirOf(3)}/durable-state`;
    mkdirSync(states, { recursive: true });
    const disk = new SmallDisk(states, 8 * 2 ** 20);
    onTestFinished(() => disk.remove());
    const events: string[] = [];
    const [healthy, , full] = await Promise.all([
      start(1, { migrations }),
      start(2, { migrations }),
      start(3, { migrations, onEvent: (text) => events.push(text) }),
    ]);
    disk.fill();
    const written = full.run(fill('notes', 1000));
    await expect.poll(() => events.join(), PATIENT).toContain('is full');
    await expect.poll(() => countOf(healthy), PATIENT).toBe(1200);
    disk.empty();
    expect(await written).toMatchObject({ changes: 1000 });
    expect(await sumOf(full)).toEqual(await sumOf(healthy));
  });
});

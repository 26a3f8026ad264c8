import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { migrate as migrateFile } from 'drizzle-orm/sqlite-proxy/migrator';
import { migrate as migrateSynchronously } from 'drizzle-orm/better-sqlite3/migrator';
import { drizzle as drizzleOn } from 'drizzle-orm/sqlite-proxy';
import { describe, expect, it } from 'vitest';
import { drizzle, migrate, readMigrations } from '../../src/drizzle.ts';
import type { Database } from '../../src/index.ts';
import { countOf, execFile, queryFile, temporaryDirectory, useHosts } from '../node/support.ts';

const newDatabase = useHosts(3);

const CREATE = 'CREATE TABLE runs (n)';
const run = (n: number): string => `INSERT INTO runs VALUES (${n})`;
const runsIn = async (db: Database) =>
  (await db.execute({ sql: 'SELECT n FROM runs ORDER BY rowid' })).rows.flat();
const closeAll = (all: readonly Database[]) => Promise.all(all.map((db) => db.close()));

function folderWith(files: Record<string, string>): string {
  const folder = temporaryDirectory();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

describe("Drizzle's history", () => {
  function journal(scripts: readonly string[], times = scripts.map((_, at) => 100 + at)): string {
    const entries = times.map((when, at) => ({ tag: `m${at}`, when }));
    return folderWith({
      'meta/_journal.json': JSON.stringify({ entries }),
      ...Object.fromEntries(scripts.map((script, at) => [`m${at}.sql`, script])),
    });
  }

  /** Runs Drizzle's own migrator on a plain file. */
  async function migratePlain(file: string, migrationsFolder: string): Promise<void> {
    const orm = drizzleOn(async (text, _params, method) => {
      if (method !== 'run') return { rows: queryFile(file, text) };
      execFile(file, text);
      return { rows: [] };
    });
    await migrateFile(orm, async (all) => execFile(file, all.join(';')), { migrationsFolder });
  }

  it('continues from an imported file, through the option and the migrator, and back', async () => {
    const scripts = [CREATE, run(1), run(2), run(3), run(4), run(5)];
    const upTo = (n: number) => journal(scripts.slice(0, n + 1));
    const importFrom = join(temporaryDirectory(), 'old.db');
    await migratePlain(importFrom, upTo(1));

    const { startAll } = newDatabase();
    const first = await startAll({ importFrom, migrations: readMigrations(upTo(2)) });
    await Promise.all(first.map((db) => migrate(drizzle(db), { migrationsFolder: upTo(3) })));
    await closeAll(first);
    const [db] = await startAll({ migrations: readMigrations(upTo(4)) });
    expect(await runsIn(db)).toEqual([1, 2, 3, 4]);

    const backup = join(temporaryDirectory(), 'backup.db');
    await db.backup(backup);
    await migratePlain(backup, upTo(5));
    expect(queryFile(backup, 'SELECT n FROM runs').flat()).toEqual([1, 2, 3, 4, 5]);
  });

  it('is completed for migrations that were applied without it', async () => {
    const migrationsFolder = journal([CREATE, run(1), run(2)]);
    const bare = readMigrations(migrationsFolder).map(({ name, sql }) => ({ name, sql }));
    const [db] = await newDatabase().startAll({ migrations: bare.slice(0, 2) });
    await migrate(drizzle(db), { migrationsFolder });
    expect(await runsIn(db)).toEqual([1, 2]);
    expect(await countOf(db, '__drizzle_migrations')).toBe(3);
  });

  it('notices an edit of an adopted migration, but not a new comment', async () => {
    const { start, startAll } = newDatabase();
    const [first] = await startAll();
    await migrate(drizzle(first), { migrationsFolder: journal([CREATE]) });
    await first.close();
    const startWith = (script: string) =>
      start(1, { migrations: readMigrations(journal([script])) });
    await (await startWith(CREATE)).close();
    await (await startWith(`${CREATE} -- note`)).close();
    await expect(startWith('CREATE TABLE runs (m)')).rejects.toThrow(
      'migration 1 ("m0") differs from the SQL that was applied:',
    );
  });

  it('skips nothing for unordered times, repeated SQL or a second journal', async () => {
    const [db] = await newDatabase().startAll();
    const folders = [
      journal([CREATE, run(1), run(1), `${run(2)} /* open`], [10, 30, 20, 20]),
      journal([run(3)], [5]),
    ];
    for (const migrationsFolder of [...folders, ...folders])
      await migrate(drizzle(db), { migrationsFolder });
    expect(await runsIn(db)).toEqual([1, 1, 2, 3]);
  });

  it('keeps referring rows in a rebuild without the pragma, and undoes a failed migration', async () => {
    const [db] = await newDatabase().startAll();
    const migrationsFolder = journal([
      `CREATE TABLE p (id INTEGER PRIMARY KEY); CREATE TABLE runs (n REFERENCES p ON DELETE CASCADE);
       INSERT INTO p VALUES (1); ${run(1)}`,
      `CREATE TABLE q (id INTEGER PRIMARY KEY); INSERT INTO q SELECT * FROM p;
       DROP TABLE p; ALTER TABLE q RENAME TO p`,
      'DELETE FROM runs; DELETE FROM missing',
    ]);
    await expect(migrate(drizzle(db), { migrationsFolder })).rejects.toThrow(
      'migration 3 ("m2") failed at statement 2',
    );
    expect(await runsIn(db)).toEqual([1]);
    expect(() => migrateSynchronously(drizzle(db) as never, { migrationsFolder })).toThrow(
      'bellwether/sqlite/drizzle',
    );
  });
});

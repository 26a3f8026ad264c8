import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { migrate as migrateFile } from 'drizzle-orm/sqlite-proxy/migrator';
import { migrate as migrateSynchronously } from 'drizzle-orm/better-sqlite3/migrator';
import { drizzle as drizzleOn } from 'drizzle-orm/sqlite-proxy';
import createKnex, { type Knex } from 'knex';
import { Kysely, sql as kyselySql } from 'kysely';
import { type Migration, Migrator } from 'kysely/migration';
import { describe, expect, it } from 'vitest';
import { drizzle, migrate, readMigrations } from '../../src/drizzle.ts';
import type { Database } from '../../src/index.ts';
import { client } from '../../src/knex.ts';
import { compileMigrations, dialect } from '../../src/kysely.ts';
import * as prisma from '../../src/prisma.ts';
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

it("Prisma's history is shared by the option and the migrator, and reports a failed migration", async () => {
  const files = {
    'migration_lock.toml': '',
    '1_a/migration.sql': CREATE,
    '3_c/migration.sql': run(3),
  };
  const all = await newDatabase().startAll({
    migrations: prisma.readMigrations(folderWith(files)),
  });
  const merged = folderWith({ ...files, '2_b/migration.sql': run(2) });
  const [db] = all;
  await db.run(
    "INSERT INTO _prisma_migrations (id, checksum, migration_name) VALUES ('x', '', '2_b')",
  );
  await expect(prisma.migrate(db, merged)).rejects.toThrow('"2_b" failed halfway');
  await db.run("UPDATE _prisma_migrations SET rolled_back_at = 1 WHERE id = 'x'");
  await Promise.all(all.map((each) => prisma.migrate(each, merged)));
  expect(await runsIn(db)).toEqual([3, 2]);
});

describe("Kysely's Migrator", () => {
  const running =
    (...statements: string[]): Migration['up'] =>
    async (kysely) => {
      for (const text of statements) await kyselySql.raw(text).execute(kysely);
    };
  const migratorOf = (db: Database, migrations: Record<string, Migration>) =>
    new Migrator({
      db: new Kysely({ dialect: dialect(db) }),
      provider: { getMigrations: () => Promise.resolve(migrations) },
    });

  it('runs once on three replicas, and takes turns with the option', async () => {
    const first = { a: { up: running(CREATE) }, b: { up: running(run(1)) } };
    const c: Migration = {
      up: (kysely) => kysely.transaction().execute(running(run(2))),
      down: running(run(-2)),
    };
    const { start, startAll } = newDatabase();
    const all = await startAll({ migrations: await compileMigrations(first) });
    const outcomes = await Promise.all(
      all.map((db) => migratorOf(db, { ...first, c }).migrateToLatest()),
    );
    expect(outcomes.flatMap(({ error, results }) => error ?? results)).toMatchObject([
      { migrationName: 'c' },
    ]);
    await all[0].close();
    const migrations = await compileMigrations({ ...first, c });
    const again = await start(1, { migrations });
    await migratorOf(again, { ...first, c }).migrateDown();
    await again.close();
    expect(await runsIn(await start(1, { migrations }))).toEqual([1, 2, -2, 2]);
  });

  it('keeps referring rows in a rebuild, and undoes only the migration that fails', async () => {
    const [db] = await newDatabase().startAll();
    const { results } = await migratorOf(db, {
      a: {
        up: running(
          'CREATE TABLE p (id PRIMARY KEY)',
          'CREATE TABLE runs (n REFERENCES p ON DELETE CASCADE)',
          'INSERT INTO p VALUES (1)',
          run(1),
        ),
      },
      b: {
        up: running(
          'BEGIN',
          'CREATE TABLE q (id PRIMARY KEY)',
          'INSERT INTO q SELECT * FROM p',
          'DROP TABLE p',
          'ALTER TABLE q RENAME TO p',
          'COMMIT',
        ),
      },
      c: { up: running('DELETE FROM runs', 'DELETE FROM missing') },
    }).migrateToLatest();
    expect(results?.map(({ status }) => status)).toEqual(['Success', 'Success', 'Error']);
    expect([await runsIn(db), await countOf(db, 'kysely_migration')]).toEqual([[1], 2]);
  });
});

it.each([true, false])(
  "Knex's migrator is atomic and runs once, with transaction: %s",
  async (transaction) => {
    const steps: ((knex: Knex) => PromiseLike<unknown>)[] = [
      (knex) =>
        knex.schema.createTable('p', (table) => [
          table.increments(),
          table.text('a'),
          table.text('b'),
        ]),
      (knex) =>
        knex.schema.createTable('runs', (table) =>
          table.integer('n').references('p.id').onDelete('cascade'),
        ),
      (knex) =>
        knex.transaction(async (trx) => trx('runs').insert({ n: (await trx('p').insert({}))[0] })),
      async (knex) => {
        await knex('p').insert([{ id: 2 }, { id: 3 }]);
        await knex('runs').insert([{ n: 2 }, { n: 3 }]);
        await knex('p').where({ id: 2 }).del();
        await knex.schema.alterTable('p', (table) => [
          table.dropColumn('a'),
          table.string('b').alter(),
        ]);
        await knex('p').where({ id: 3 }).del();
      },
      (knex) =>
        knex('runs')
          .del()
          .then(() => knex('missing')),
    ];
    const migratorOf = (db: Database, count: number) => {
      const migrationSource: Knex.MigrationSource<number> = {
        getMigrations: async () => [...steps.keys()].slice(0, count),
        getMigrationName: String,
        getMigration: async (at) => ({
          up: steps[at]!,
          down: async () => undefined,
          config: { transaction },
        }),
      };
      return createKnex({ client: client(db), migrations: { migrationSource }, log: { warn() {} } })
        .migrate;
    };
    const all = await newDatabase().startAll();
    const batches = (await Promise.all(all.map((db) => migratorOf(db, 4).latest()))) as [
      number,
      string[],
    ][];
    expect(batches.flatMap(([, names]) => names)).toEqual(['0', '1', '2', '3']);
    await expect(migratorOf(all[0], 5).latest()).rejects.toThrow('no such table');
    expect(await runsIn(all[1])).toEqual([1]);
    await migratorOf(all[2], 5).down();
    expect(await migratorOf(all[0], 5).currentVersion()).toBe('2');
  },
);

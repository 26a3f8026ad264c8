import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { drizzle, migrate as migrateDrizzle } from '../../src/drizzle.ts';
import type { Database } from '../../src/index.ts';
import { migrate, readMigrations } from '../../src/prisma.ts';
import { open, temporaryDirectory, useHosts } from '../node/support.ts';

const newDatabase = useHosts(1);

const SCRIPT = "-- Menü\nCREATE TABLE t (a);\nINSERT INTO t VALUES ('café');\n";
const WINDOWS = Buffer.from(SCRIPT, 'latin1');

function folderWith(files: Record<string, Buffer | string>): string {
  const folder = temporaryDirectory();
  for (const [name, bytes] of Object.entries(files)) {
    mkdirSync(join(folder, name, '..'), { recursive: true });
    writeFileSync(join(folder, name), bytes);
  }
  return folder;
}

const ofPrisma = (bytes: Buffer | string) => folderWith({ 'first/migration.sql': bytes });
const ofDrizzle = (bytes: Buffer) =>
  folderWith({ 'a.sql': bytes, 'meta/_journal.json': '{"entries":[{"tag":"a","when":1}]}' });

async function migrated(run: (db: Database) => Promise<void>): Promise<Database> {
  const db = await newDatabase().start(1);
  await run(db);
  return db;
}

describe.each<[string, (bytes: Buffer) => Promise<Database>]>([
  ["Prisma's migrator", (bytes) => migrated((db) => migrate(db, ofPrisma(bytes)))],
  [
    "Drizzle's migrator",
    (bytes) =>
      migrated((db) => migrateDrizzle(drizzle(db), { migrationsFolder: ofDrizzle(bytes) })),
  ],
  [
    'the migrations option',
    async (bytes) => newDatabase().start(1, { migrations: readMigrations(ofPrisma(bytes)) }),
  ],
  [
    'importFrom',
    (bytes) => newDatabase().start(1, { importFrom: join(ofDrizzle(bytes), 'a.sql') }),
  ],
])('%s', { timeout: 30_000 }, (_, load) => {
  it.each([
    ['UTF-8 with a mark and CRLF', Buffer.from(`\uFEFF${SCRIPT.replaceAll('\n', '\r\n')}`)],
    ['UTF-16LE without a mark', Buffer.from(SCRIPT, 'utf16le')],
    ['UTF-16BE', Buffer.from(`\uFEFF${SCRIPT}`, 'utf16le').swap16()],
    ['carriage returns', Buffer.from(SCRIPT.replaceAll('\n', '\r'))],
    ['a comment in Windows-1252', Buffer.concat([WINDOWS.subarray(0, 8), Buffer.from(SCRIPT)])],
  ])('reads %s', async (_name, bytes) => {
    expect(await (await load(bytes)).all('SELECT a FROM t')).toEqual([{ a: 'café' }]);
  });

  it.each([
    [/\.sql.*line 3 is not valid UTF-8/, WINDOWS],
    [/\.sql.*not valid UTF-16/, Buffer.from(`\uFEFF${SCRIPT.replace('é', '\uD800')}`, 'utf16le')],
  ])('refuses a file with %s', async (message, bytes) => {
    await expect(load(bytes).then(() => 'loaded')).rejects.toThrow(message);
  });
});

it('starts with a migration in Windows-1252 that has already been applied', async () => {
  const [dataDir, folder] = [temporaryDirectory(), ofPrisma(WINDOWS)];
  await (await open({ dataDir, migrations: readMigrations(ofPrisma(WINDOWS.toString())) })).close();
  const db = await open({ dataDir, migrations: readMigrations(folder) });
  await migrate(db, folder);
  expect(await db.all('SELECT a FROM t')).toHaveLength(1);
}, 30_000);

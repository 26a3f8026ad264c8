import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { type Database, type DatabaseOptions, openDatabase } from '../../src/index.ts';

const makeDirectory = (): string => mkdtempSync(join(tmpdir(), 'bellwether-adapter-'));

/** A directory that is removed after the test. */
export function newDataDir(): string {
  const directory = makeDirectory();
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** A replica that is closed after the test. */
export async function open(options: DatabaseOptions): Promise<Database> {
  const database = await openDatabase(options);
  onTestFinished(() => database.close());
  return database;
}

/** One node for all tests of a file. The function gives it the contents that a script makes. */
export function sharedDatabase(): (script: string) => Promise<Database> {
  let dataDir: string;
  let database: Database;
  beforeAll(async () => {
    dataDir = makeDirectory();
    database = await openDatabase({ dataDir });
  });
  afterAll(async () => {
    await database.close();
    rmSync(dataDir, { recursive: true, force: true });
  });
  return async (script) => {
    const tables = await database.all<{ name: string }>(
      `SELECT name FROM sqlite_schema
       WHERE type = 'table' AND name NOT GLOB '_bellwether_*' AND name NOT GLOB 'sqlite_*'`,
    );
    const drops = tables.map(({ name }) => `DROP TABLE ${name};`).join('');
    await database.exec(`PRAGMA foreign_keys = OFF; ${drops} ${script}`);
    return database;
  };
}

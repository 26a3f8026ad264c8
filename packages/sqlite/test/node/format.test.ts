import { createReadStream, existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { databaseCodec } from '../../src/machine/commands.ts';
import { DatabaseMachine } from '../../src/machine/database-machine.ts';
import {
  countOf,
  execFile,
  fileIn,
  fill,
  NOTES,
  open,
  queryFile,
  temporaryDirectory,
} from './support.ts';

const FORMAT = "FROM _bellwether_meta WHERE key = 'format'";
const META = 'CREATE TABLE _bellwether_meta (key TEXT PRIMARY KEY, value)';
const NEWER = "REPLACE INTO _bellwether_meta VALUES ('format', 2)";

describe('the format of the _bellwether_ tables', () => {
  it('stops a replica without a repair if it is newer, and is 1 if it has no number', async () => {
    const dataDir = temporaryDirectory();
    await (await open({ dataDir, migrations: [NOTES, fill('notes', 3)] })).close();
    execFile(fileIn(dataDir), NEWER);
    await expect(open({ dataDir })).rejects.toMatchObject({ code: 'newerFormat' });
    expect(existsSync(join(dataDir, 'damaged'))).toBe(false);
    execFile(fileIn(dataDir), `DELETE ${FORMAT}`);
    const db = await open({ dataDir });
    expect(await db.run(fill('notes', 1))).toMatchObject({ changes: 1, lastInsertRowid: 4 });
    expect(await countOf(db)).toBe(4);
    await db.close();
    expect(queryFile(fileIn(dataDir), `SELECT value ${FORMAT}`)).toEqual([[1]]);
  });

  it.each([
    [`${META}; ${NEWER}`, 'has format 2'],
    [
      'CREATE TABLE _bellwether_migrations (id, sql)',
      '_bellwether_migrations of an unknown format',
    ],
  ])('is checked in imports and snapshots: %s', async (sql, message) => {
    const importFrom = join(temporaryDirectory(), 'newer.db');
    execFile(importFrom, `${NOTES}; ${sql}`);
    await expect(open({ dataDir: temporaryDirectory(), importFrom })).rejects.toThrow(message);
    const [machine, directory] = [new DatabaseMachine({}), temporaryDirectory()];
    await machine.restore(createReadStream(importFrom), directory);
    await expect(machine.open(directory)).rejects.toMatchObject({ code: 'newerFormat' });
    await machine.close();
  });

  it('refuses an unknown step in the log', () => {
    const bytes = databaseCodec.encode({ kind: 'import', step: 'pause' as 'cancel', attempt: 1 });
    expect(() => databaseCodec.decode(bytes)).toThrow('unknown kind');
  });
});

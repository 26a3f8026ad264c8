// What a folder holds before the program first starts.
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { whole } from '../../table.ts';

export const DATABASE = 'store.db';
export const LOG = 'store.log';
export const MB = 2 ** 20;

/** Four rows fill a page of 4 KiB. */
const ROW_BYTES = 1000;
const ROWS_PER_MB = 1024;
const FILE_BYTES = 1024;
const FILES_PER_DIRECTORY = 100;

export interface Contents {
  readonly database?: { readonly journal: 'WAL' | 'DELETE'; readonly mb: number };
  readonly logMb?: number;
  readonly files?: number;
}

export const formatSize = (mb: number): string =>
  mb % 1024 === 0 ? `${mb / 1024} GB` : `${whole(mb)} MB`;

export function describe({ database, logMb, files }: Contents): string {
  const journal = database?.journal === 'WAL' ? 'WAL' : 'rollback journal';
  const parts = [
    database && `${journal}, ${formatSize(database.mb)}`,
    logMb && `open file, ${formatSize(logMb)}`,
    files && `${whole(files)} files`,
  ];
  return parts.filter(Boolean).join(', ') || 'empty folder';
}

/** All bytes are random, so that neither compression nor equal blocks could flatter a result. */
export function fill(folder: string, { database, logMb = 0, files = 0 }: Contents): void {
  mkdirSync(folder, { recursive: true });
  if (database !== undefined) writeDatabase(join(folder, DATABASE), database);
  for (let mb = 0; mb < logMb; mb += 1) appendFileSync(join(folder, LOG), randomBytes(MB));
  for (let file = 0; file < files; file += 1) {
    const directory = join(folder, 'files', `${Math.floor(file / FILES_PER_DIRECTORY)}`);
    if (file % FILES_PER_DIRECTORY === 0) mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, `${file}`), randomBytes(FILE_BYTES));
  }
}

function writeDatabase(file: string, { journal, mb }: NonNullable<Contents['database']>): void {
  const database = new DatabaseSync(file);
  database.exec(`
    PRAGMA synchronous = OFF;
    CREATE TABLE items (id INTEGER PRIMARY KEY, version INTEGER, body BLOB);
    WITH RECURSIVE ids (id) AS (
      SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < ${mb * ROWS_PER_MB}
    ) INSERT INTO items SELECT id, 2, randomblob(${ROW_BYTES}) FROM ids;
    PRAGMA journal_mode = ${journal};`);
  database.close();
}

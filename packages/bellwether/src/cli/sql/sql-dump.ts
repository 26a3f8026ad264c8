/* The output of sqlite3's `.dump`, which may be far larger than one write. */
import { createWriteStream, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type CallLink, temporaryDirectoryOr } from '@bellwether/cluster/internal';
import type { Queries } from '@bellwether/sqlite';
import { beginsAsDump, loadFile, previewOf, scriptCommand } from '@bellwether/sqlite/internal';
import { UserError } from '../../common/user-error.ts';
import { nameForTerminal } from '../keys/text.ts';
import { TABLES } from './sql-session.ts';

/** No write is larger. */
const START_BYTES_MAX = 4 * 1024 * 1024;
/** Input that stops within this may still turn out to be a dump. */
const FIRST_LINES = /^\s*(?:\/\*.*\*\/\s*)?(?:PRAGMA foreign_keys=OFF;\s*)?$/;

const IS_DATABASE = 'the input is a database, not SQL: pipe in the output of sqlite3 FILE .dump';

interface Input {
  readonly chunks: AsyncIterable<Uint8Array>;
  /** A small dump fits into one write. */
  readonly kind: 'script' | 'smallDump' | 'largeDump';
}

/** Reads ahead only in a dump, because a program at the other end may wait for each result. */
export async function inspectInput(source: AsyncIterable<Uint8Array>): Promise<Input> {
  const iterator = source[Symbol.asyncIterator]();
  const start: Uint8Array[] = [];
  async function* all(): AsyncGenerator<Uint8Array> {
    yield* start;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  let isDump = false;
  for (let bytes = 0; bytes < START_BYTES_MAX;) {
    const next = await iterator.next();
    if (next.done === true)
      return { chunks: all(), kind: isDump ? kindOf(textOf(start)) : 'script' };
    start.push(next.value);
    bytes += next.value.length;
    if (textOf(start.slice(0, 1)).startsWith('SQLite format 3')) throw new UserError(IS_DATABASE);
    isDump ||= beginsAsDump(textOf(start));
    if (!isDump && !FIRST_LINES.test(textOf(start))) break;
  }
  return { chunks: all(), kind: isDump ? 'largeDump' : 'script' };
}

const textOf = (chunks: readonly Uint8Array[]): string => previewOf(Buffer.concat(chunks));

function kindOf(text: string): Input['kind'] {
  try {
    scriptCommand(text);
  } catch (error) {
    if ((error as { code?: unknown }).code === 'SQL_TOO_LARGE') return 'largeDump';
    if (text.trimEnd().endsWith('ROLLBACK; -- due to errors'))
      throw new UserError((error as Error).message);
  }
  return text.trimEnd().endsWith('COMMIT;') ? 'smallDump' : 'script';
}

interface Target {
  readonly database: Queries;
  readonly connect: () => Promise<CallLink>;
  readonly timeoutMs: number;
}

/**
 * Loads a dump as an import. That stops other writes, so a database in use gets a small one as a
 * write instead.
 *
 * @returns the chunks to run as a script, unless they have been loaded
 */
export async function loadIfDump(
  input: Input,
  target: Target,
): Promise<Iterable<Uint8Array> | Input['chunks'] | undefined> {
  const { kind, chunks } = input;
  if (kind === 'largeDump') return load(chunks, target).then(() => undefined);
  if (kind === 'script' || (await target.database.get(TABLES)) !== undefined) return chunks;
  const kept: Uint8Array[] = [];
  for await (const chunk of chunks) kept.push(chunk);
  try {
    await load(kept, target);
    return undefined;
  } catch (error) {
    const { code } = error as { code?: unknown };
    if (/^(?:DRIVER_MISSING|VERSION_NOT_SUPPORTED|EROFS|EACCES|ENOENT)$/.test(String(code)))
      return kept;
    throw error;
  }
}

/** Stores the input first, so that a slow pipe does not hold up the application's writes. */
async function load(
  chunks: Iterable<Uint8Array> | Input['chunks'],
  { connect, timeoutMs }: Target,
) {
  const parent = temporaryDirectoryOr(process.env['BELLWETHER_DATA_DIR']);
  const scratch = mkdtempSync(join(parent, '.bellwether-load-'));
  const file = join(scratch, 'dump.sql');
  const stop = new AbortController();
  const { signal } = stop;
  const abort = (): void => stop.abort();
  process.once('SIGINT', abort).once('SIGTERM', abort);
  try {
    await pipeline(chunks, createWriteStream(file), { signal });
    await loadFile(await connect(), file, { scratch, timeoutMs, signal, log });
    log('done', 'info');
  } finally {
    process.off('SIGINT', abort).off('SIGTERM', abort);
    rmSync(scratch, { recursive: true, force: true });
  }
}

function log(text: string, level: 'info' | 'warn'): void {
  const label = level === 'warn' ? 'warning' : 'loading the dump';
  process.stderr.write(`${label}: ${nameForTerminal(text)}\n`);
}

/* Runs a file of SQL on a private database, on another thread and in bounded memory. */
import { chunksOf, factsOf, type FileCalls } from '@bellwether/cluster/internal';
import type { ThreadConnection } from '../files/sql-thread.ts';
import { doubleQuotedOf, sqlErrorOf, withSingleQuotes } from '../files/stored-schema.ts';
import { SQL_LIMITS } from '../limits.ts';
import { controlOf, FAILED_DUMP, isNotNeeded, NO_COMMIT } from '../sql/dump.ts';
import { Sequences, withPortableValues } from '../sql/dump.ts';
import { qualifiedNameAt } from '../sql/syntax.ts';
import { fold, keyAt, tokensOf } from '../sql/tokens.ts';
import { DumpReader, type FileStatement } from './dump-reader.ts';
import { type Reporting, reportTenths } from './progress.ts';
import { asUtf8, notUtf8 } from './sql-file.ts';

/** As in the shell, foreign keys are off. One transaction around everything is much faster. */
const SETTINGS = `PRAGMA foreign_keys = OFF; PRAGMA synchronous = OFF;
  PRAGMA cache_size = -${SQL_LIMITS.pageCacheBytes / 1024}; BEGIN`;

/** The pragmas that change the contents, or the meaning of statements. Others are left out. */
const PRAGMAS = new Set([
  ...'user_version application_id writable_schema defer_foreign_keys'.split(' '),
  ...'legacy_alter_table recursive_triggers ignore_check_constraints'.split(' '),
]);

const NOT_PLAIN = /^(?:(?:begin|commit|end|rollback|pragma|attach|vacuum|explain)\b|\.)/i;

export interface SqlSource {
  readonly files: FileCalls;
  readonly file: string;
  /** A dump has the bytes that its database had, which are kept even if they are not UTF-8. */
  readonly isDump: boolean;
}

/** What the main thread parses in one turn. */
const PARSED_BYTES = 64 * 1024;

/** @throws Error with the line of the fault; as a Connection */
export async function loadDump(
  connection: ThreadConnection,
  { files, file, isDump }: SqlSource,
  { log, signal }: Reporting,
): Promise<void> {
  const [reader, script] = [new DumpReader(), new Script()];
  const report = reportTenths('read', (await factsOf(files, file))?.size ?? 0, log);
  const translate = (statements: readonly FileStatement[]): FileStatement[] => {
    if (isDump || reader.invalidTextLine === undefined) return script.translate(statements);
    throw new Error(notUtf8(reader.invalidTextLine));
  };
  await connection.exec(SETTINGS);
  async function* chunks(): AsyncGenerator<Buffer> {
    let bytes = 0;
    for await (const chunk of chunksOf(files, file, PARSED_BYTES)) {
      signal?.throwIfAborted();
      yield Buffer.from(chunk);
      report((bytes += chunk.length));
    }
  }
  for await (const chunk of asUtf8(chunks())) await run(connection, translate(reader.add(chunk)));
  const last = translate(reader.end());
  script.end();
  await run(connection, last);
  await connection.exec('COMMIT');
  if (reader.invalidTextLine === undefined) return;
  const fault = `line ${reader.invalidTextLine} is the first with text that is not UTF-8`;
  log(`${fault}. Its bytes are kept, and queries return U+FFFD for them`, 'warn');
}

async function run(connection: ThreadConnection, statements: FileStatement[]): Promise<void> {
  while (statements.length > 0) {
    const error = await sqlErrorOf(connection.execEach(statements.map(({ sql }) => sql)));
    if (error === undefined) return;
    statements = statements.slice(error.statementIndex);
    const { sql, line } = statements[0]!;
    const isDefinition = /^create\s+(?:table|index|unique)\b/i.test(sql);
    const text = isDefinition ? doubleQuotedOf(error) : undefined;
    statements[0] = { line, sql: text === undefined ? sql : withSingleQuotes(sql, text) };
    if (statements[0].sql !== sql) continue;
    const remedy = /no such (?:function|collation|module)/.test(error.message)
      ? '. The replicas have only what is built into SQLite: remove it from the definition'
      : '';
    throw new Error(`line ${line}: ${error.message}${remedy}`, { cause: error });
  }
}

/** Follows the file's transactions, and keeps its statements within the one database. */
class Script {
  #beginLine: number | undefined;
  readonly #sequences = new Sequences('file');

  translate(statements: readonly FileStatement[]): FileStatement[] {
    return statements.flatMap(({ sql, line }) =>
      (NOT_PLAIN.test(sql) ? this.#special(sql, line) : this.#plain(sql)).map((it) => ({
        sql: it,
        line,
      })),
    );
  }

  end(): void {
    if (this.#beginLine !== undefined) throw new Error(`line ${this.#beginLine}: ${NO_COMMIT}`);
  }

  #plain(sql: string): string[] {
    if (isNotNeeded(sql)) return [];
    return this.#sequences.translate(sql) ?? [withPortableValues(sql)];
  }

  #special(sql: string, line: number): string[] {
    const tokens = [...tokensOf(sql)];
    const [verb, control] = [keyAt(tokens, 0), controlOf(tokens)];
    if (control === 'rollback') throw new Error(`line ${line}: ${FAILED_DUMP}`);
    if (control === 'begin') this.end();
    if (control !== undefined) this.#beginLine = control === 'begin' ? line : undefined;
    if (control !== undefined || verb === 'vacuum' || verb === 'explain') return [];
    // The first line of the output of .recover.
    const rest = /^\.dbconfig defensive off\s+(.*)/s.exec(sql)?.[1];
    if (rest !== undefined) return this.#special(rest, line + 1);
    if (verb === 'attach' || verb === '.') {
      const what = verb === '.' ? 'a command of the sqlite3 shell' : 'ATTACH';
      throw new Error(`line ${line} has ${what}: run the file with sqlite3, and import the result`);
    }
    if (verb !== 'pragma') return [sql];
    const name = fold(qualifiedNameAt(tokens, 1).name);
    if (name === 'foreign_keys' && this.#beginLine === undefined) return ['COMMIT', sql, 'BEGIN'];
    return PRAGMAS.has(name) ? [sql] : [];
  }
}

import { open } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { openDatabase } from '@bellwether/sqlite';
import { RemoteGroups } from '../../app/scripts/script/remote-groups.ts';
import { EXIT_DONE, EXIT_FAILED, EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { askReplica, replicasOf, rethrowForUser, type TimedAppOptions } from '../app/app-link.ts';
import { nameForTerminal } from '../keys/text.ts';
import { inspectInput, loadIfDump } from './sql-dump.ts';
import { linesOf, SqlInput } from './sql-input.ts';
import { type RestoreFlags, restoreOptionsOf, runRestore } from './sql-restore.ts';
import { SqlSession } from './sql-session.ts';

export interface SqlOptions extends TimedAppOptions, RestoreFlags {
  readonly database?: string;
  readonly json: boolean;
  readonly statementTimeout?: number;
}

/** @throws UserError */
export async function runSql(sql: string | undefined, options: SqlOptions): Promise<number> {
  const { json, statementTimeout: statementTimeoutMs } = options;
  const timeout = options.timeout + (statementTimeoutMs ?? 0);
  const restore = restoreOptionsOf(sql, options);
  const source = restore === undefined ? await sourceOf(sql, options) : undefined;
  const replicas = await replicasOf(options);
  const groupHost = new RemoteGroups(replicas);
  try {
    const databases = (await askReplica(replicas, { type: 'databases' }, timeout)) as string[];
    const isListing = sql?.trim() === '.databases';
    const name = chooseDatabase(
      options.database ?? (isListing ? databases[0] : undefined),
      databases,
    );
    const app = { name: replicas.options.name ?? '', groupHost };
    const opened = await openDatabase({ app, name, requestTimeoutMs: timeout });
    const database = opened.with({ statementTimeoutMs });
    if (restore !== undefined) return await runRestore(database, restore, options);
    const isScript = source !== undefined;
    const session = new SqlSession(database, { databases, json, timeoutMs: timeout, isScript });
    if (source === undefined) return await runShell(session, name);
    if (typeof source === 'string') return await runScript(session, source.split('\n'));
    const input = options.asDump
      ? { chunks: source, kind: 'largeDump' as const }
      : await inspectInput(source);
    const connect = () => groupHost.connect(name, undefined);
    const script = await loadIfDump(input, { database, connect, timeoutMs: timeout }).catch(
      failLoad,
    );
    return script === undefined ? EXIT_DONE : await runScript(session, linesOf(script));
  } catch (error) {
    return rethrowForUser(error);
  } finally {
    await groupHost.close();
  }
}

/** @returns undefined for the shell */
async function sourceOf(
  sql: string | undefined,
  { file = '-', asDump }: SqlOptions,
): Promise<string | AsyncIterable<Uint8Array> | undefined> {
  if (sql !== undefined && sql !== '-') {
    if (file === '-' && !asDump) return sql;
    throw new UserError('--file and --as-dump take no SQL argument: use --file FILE', EXIT_USAGE);
  }
  if (file === '-') return process.stdin.isTTY && !asDump ? undefined : process.stdin;
  try {
    const handle = await open(file);
    if ((await handle.stat()).isDirectory()) throw new Error('it is a directory');
    return handle.createReadStream();
  } catch (error) {
    throw new UserError(
      nameForTerminal(`cannot read ${file}: ${(error as Error).message}`),
      EXIT_USAGE,
    );
  }
}

function failLoad(error: Error & { indeterminate?: boolean }): never {
  const text = error.message.split('\n').map(nameForTerminal).join('\n');
  throw new UserError(error.indeterminate === true ? text : `nothing was loaded: ${text}`);
}

function chooseDatabase(wanted: string | undefined, names: readonly string[]): string {
  if (names.length === 0) {
    throw new UserError(
      'the application has no database: its replicas create one with openDatabase({ app, name })',
    );
  }
  if (wanted === undefined ? names.length === 1 : names.includes(wanted))
    return wanted ?? names[0]!;
  const fault =
    wanted === undefined ? 'there are several databases' : `there is no database "${wanted}"`;
  throw new UserError(
    nameForTerminal(`${fault}: choose ${names.join(' or ')} with --database`),
    EXIT_USAGE,
  );
}

/** What an import accepts, but a write does not. */
const OF_DUMP =
  /_bellwether_|sqlite_s[tc]|longer than|characters|not valid UTF-8|no parent|localtime/;
const DUMP_ADVICE = 'If this is a dump, load it with --as-dump, or with importFrom of openDatabase';
const RESTORE_ADVICE =
  'To put its earlier rows back, use --restore-table. DROP TABLE could delete rows that refer to it';

async function runScript(
  session: SqlSession,
  lines: AsyncIterable<string> | Iterable<string>,
): Promise<number> {
  const input = new SqlInput();
  try {
    for await (const line of lines) {
      await session.run(input.add(line));
      if (session.hasExited) break;
    }
    await session.run(input.end());
    await session.end();
    return EXIT_DONE;
  } catch (error) {
    const place = session.line === undefined ? '' : `line ${session.line}: `;
    process.stderr.write(`bellwether: ${place}${textOf(error)}\n`);
    if (/^table .* already exists/.test(textOf(error))) process.stderr.write(`${RESTORE_ADVICE}\n`);
    if (OF_DUMP.test(textOf(error))) process.stderr.write(`${DUMP_ADVICE}\n`);
    return EXIT_FAILED;
  }
}

async function runShell(session: SqlSession, name: string): Promise<number> {
  const output = process.stdout.isTTY ? process.stdout : process.stderr;
  const terminal = createInterface({ input: process.stdin, output, historySize: 1_000 });
  let input = new SqlInput();
  let running: AbortController | undefined;
  let isClosed = false;
  const prompt = (): void => {
    const label = nameForTerminal(name) + (session.isInTransaction ? '*' : '');
    terminal.setPrompt(`${input.isEmpty ? label : '...'.padStart(label.length)}> `);
    if (!isClosed) terminal.prompt();
  };
  terminal.once('close', () => (isClosed = true));
  terminal.on('SIGINT', () => {
    if (running !== undefined) return running.abort();
    if (input.isEmpty && terminal.line === '') return terminal.close();
    input = new SqlInput();
    for (const key of ['e', 'u']) terminal.write(null, { ctrl: true, name: key });
    prompt();
  });
  output.write('End statements with a semicolon. Enter .help for the commands.\n');
  prompt();
  for await (const line of terminal) {
    running = new AbortController();
    try {
      await session.run(input.add(line), running.signal);
    } catch (error) {
      input = new SqlInput();
      process.stderr.write(`error: ${textOf(error)}\n`);
    }
    running = undefined;
    if (session.hasExited) break;
    prompt();
  }
  terminal.close();
  await session.end();
  return EXIT_DONE;
}

function textOf(error: unknown): string {
  const { message, code } = error as NodeJS.ErrnoException;
  const text = message.replace('db.with({ statementTimeoutMs })', '--statement-timeout');
  return nameForTerminal(code === undefined ? text : `${text} (${code})`);
}

import { createInterface } from 'node:readline';
import { openDatabase } from '@bellwether/sqlite';
import { RemoteGroups } from '../../app/scripts/script/remote-groups.ts';
import { EXIT_DONE, EXIT_FAILED, EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { askReplica, replicasOf, rethrowForUser, type TimedAppOptions } from '../app/app-link.ts';
import { nameForTerminal } from '../keys/text.ts';
import { linesOf, SqlInput } from './sql-input.ts';
import { SqlSession } from './sql-session.ts';

export interface SqlOptions extends TimedAppOptions {
  readonly database?: string;
  readonly json: boolean;
}

/** @throws UserError */
export async function runSql(sql: string | undefined, options: SqlOptions): Promise<number> {
  const { timeout, json } = options;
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
    const database = await openDatabase({ app, name, requestTimeoutMs: timeout });
    const session = new SqlSession(database, { databases, json });
    if (sql !== undefined && sql !== '-') return await runScript(session, sql.split('\n'));
    return await (process.stdin.isTTY
      ? runShell(session, name)
      : runScript(session, linesOf(process.stdin)));
  } catch (error) {
    return rethrowForUser(error);
  } finally {
    await groupHost.close();
  }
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

/** What a dump has besides the user's tables. */
const OF_DUMP = /_bellwether_|writable_schema|sqlite_(stat|schema|master)|too large|the limit/;
const DUMP_ADVICE =
  'To load a whole dump, make a file of it with "sqlite3 FILE < DUMP", and pass that to ' +
  'openDatabase as importFrom';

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
    session.end();
    return EXIT_DONE;
  } catch (error) {
    const place = session.line === undefined ? '' : `line ${session.line}: `;
    process.stderr.write(`bellwether: ${place}${textOf(error)}\n`);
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
  session.end();
  return EXIT_DONE;
}

function textOf(error: unknown): string {
  const { message, code } = error as NodeJS.ErrnoException;
  return nameForTerminal(code === undefined ? message : `${message} (${code})`);
}

import { createInterface, type Interface } from 'node:readline/promises';
import type { Client } from '@bellwether/client';
import { Command, CommanderError } from 'commander';
import { UserError } from '../../common/user-error.ts';
import { nameOf } from '../../remote/ask-word.ts';
import { type ClientOptions, withClient } from '../with-client.ts';
import { type Output, STANDARD_OUTPUT } from './actions.ts';
import { explain } from './explain.ts';
import { addKeys, define, type KeysPlace, ONE_COMMAND } from './keys-command.ts';

const HELP = `
  exit                            leave; Ctrl-D does the same
Tab completes commands and paths. Quotes keep words together: set /greeting "hello world"`;

/**
 * Adds a newline after znode data, so that the next result starts on its own line in a pipe too.
 */
const LINES: Output = {
  isTerminal: STANDARD_OUTPUT.isTerminal,
  write(text) {
    STANDARD_OUTPUT.write(text);
    if (typeof text !== 'string' && text.at(-1) !== 0x0a) STANDARD_OUTPUT.write('\n');
  },
};

/**
 * Reads znode commands line by line, and runs them in one session.
 *
 * @returns 1 if a command from a file or pipe failed; always 0 on a terminal
 */
async function shell(options: ClientOptions): Promise<number> {
  let failures = 0;
  await withClient(options, async (client) => {
    await client.exists('/');
    failures = await new Shell(client, options).run();
  });
  return process.stdin.isTTY || failures === 0 ? 0 : 1;
}

class Shell {
  readonly #terminal: Interface;
  readonly #place: KeysPlace;
  /** Aborts the running command. */
  #interruption: AbortController | undefined;

  constructor(client: Client, { server }: ClientOptions) {
    this.#place = {
      options: () => [],
      withClient: async (_options, work) => work(client),
      output: LINES,
      untilInterrupted: () => (this.#interruption ??= new AbortController()).signal,
      dataOf: (typed) => {
        if (typed === undefined) throw new UserError('missing DATA: use "set PATH DATA"', 2);
        return typed;
      },
      dataHelp: 'the data',
      keepsSession: true,
    };
    const names = this.#program().commands.map((command) => command.name());
    this.#terminal = createInterface({
      input: process.stdin,
      output: process.stdin.isTTY ? process.stdout : undefined,
      prompt: `${nameOf(client.server ?? server[0]!)}> `,
      completer: (line: string) => complete(line, [...names, 'help', 'exit'], client),
    });
  }

  /** @returns the number of failed commands */
  async run(): Promise<number> {
    let failures = 0;
    this.#terminal.on('SIGINT', () => this.#interrupt());
    // The input can end while its lines are still being run. Node.js 24 then refuses a prompt.
    let isOpen = true;
    this.#terminal.once('close', () => (isOpen = false));
    this.#terminal.prompt();
    for await (const line of this.#terminal) {
      if (['exit', 'quit'].includes(line.trim())) break;
      if (!(await this.#do(line))) failures += 1;
      if (isOpen) this.#terminal.prompt();
    }
    this.#terminal.close();
    return failures;
  }

  /** Aborts the running command, or exits the shell if there is none. */
  #interrupt(): void {
    if (this.#interruption === undefined) this.#terminal.close();
    else this.#interruption.abort();
  }

  async #do(line: string): Promise<boolean> {
    try {
      const words = splitWords(line);
      if (words.length > 0) await this.#program().parseAsync([...words], { from: 'user' });
      return true;
    } catch (error) {
      if (error instanceof CommanderError) return error.exitCode === 0;
      if (!(error instanceof Error)) throw error;
      process.stderr.write(`${explain(error) ?? error.message}\n`);
      return false;
    } finally {
      this.#interruption = undefined;
    }
  }

  /** Each line needs a new program, because commander remembers earlier options. */
  #program(): Command {
    const program = new Command()
      .name('')
      .usage('<command>')
      .exitOverride()
      .helpOption(false)
      .addHelpText('after', HELP);
    addKeys(program, this.#place);
    return program;
  }
}

export function addShell(program: Command, onExitCode: (code: number) => void): void {
  define(
    program,
    ONE_COMMAND,
    'shell',
    'run znode commands in one session, with path completion',
  ).action(async (options: ClientOptions) => onExitCode(await shell(options)));
}

/** The result of a readline completer: the candidates, and the text that they complete. */
export type Completion = [endings: string[], typed: string];

/** Completes command names, and znode paths after them. */
export async function complete(
  line: string,
  commands: readonly string[],
  client: Pick<Client, 'getChildren'>,
): Promise<Completion> {
  const typed = line.slice(line.lastIndexOf(' ') + 1);
  if (typed === line) return [startingWith(typed, commands), typed];
  const slash = typed.lastIndexOf('/');
  if (slash < 0) return [typed === '' ? ['/'] : [], typed];
  const above = typed.slice(0, slash);
  try {
    const { children } = await client.getChildren(above === '' ? '/' : above);
    const paths = children.toSorted().map((name) => `${above}/${name}`);
    return [startingWith(typed, paths), typed];
  } catch {
    // The parent is missing or unreadable.
    return [[], typed];
  }
}

const startingWith = (typed: string, all: readonly string[]): string[] =>
  all.filter((each) => each.startsWith(typed));

/**
 * Splits a line into words as a shell does, with quotes and backslash escapes.
 *
 * @throws UserError if a quote is not closed
 */
export function splitWords(line: string): readonly string[] {
  const words: string[] = [];
  const pattern = /\s*((?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+)\s*/y;
  while (pattern.lastIndex < line.trimEnd().length) {
    const at = pattern.lastIndex;
    const word = pattern.exec(line)?.[1];
    if (word === undefined) throw new UserError(`unterminated quote: ${line.slice(at).trim()}`, 2);
    words.push(unquoted(word));
  }
  return words;
}

function unquoted(word: string): string {
  return word.replaceAll(
    /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/g,
    (_all, single, double, escaped) => {
      const text = (single ?? escaped) as string | undefined;
      return text ?? (double as string).replaceAll(/\\(.)/g, '$1');
    },
  );
}

import { createInterface, type Interface } from 'node:readline/promises';
import type { Client } from '@bellwether/client';
import { Command, CommanderError } from 'commander';
import { UserError } from '../../common/user-error.ts';
import { nameOf } from '../../remote/ask-word.ts';
import { type ClientOptions, withClient } from '../with-client.ts';
import { type Output, STANDARD_OUTPUT } from './actions.ts';
import { complete } from './completion.ts';
import { explain } from './explain.ts';
import { addKeys, type KeysPlace } from './keys-command.ts';
import { splitWords } from './words.ts';

const HELP = `
  exit                            leave; Ctrl-D does the same
Tab completes commands and paths. Quotes keep words together: set /greeting "hello world"`;

/** Ends a znode's data with a line end, so that the next answer begins a line in a pipe too. */
const LINES: Output = {
  isTerminal: STANDARD_OUTPUT.isTerminal,
  write(text) {
    STANDARD_OUTPUT.write(text);
    if (typeof text !== 'string' && text.at(-1) !== 0x0a) STANDARD_OUTPUT.write('\n');
  },
};

/**
 * Reads commands on znodes, line by line, with one session for all of them.
 *
 * @returns 1 when a command of a file or pipe could not be done; a person has seen it
 */
export async function shell(options: ClientOptions): Promise<number> {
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
  /** Ends the command that runs. */
  #interruption: AbortController | undefined;

  constructor(client: Client, { server }: ClientOptions) {
    this.#place = {
      options: () => [],
      withClient: async (_options, work) => work(client),
      output: LINES,
      untilInterrupted: () => (this.#interruption ??= new AbortController()).signal,
      dataOf: (typed) => {
        if (typed === undefined) throw new UserError('say what it is to hold: set PATH DATA', 2);
        return typed;
      },
      dataHelp: 'what it is to hold',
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

  /** @returns how many commands could not be done */
  async run(): Promise<number> {
    let failures = 0;
    this.#terminal.on('SIGINT', () => this.#interrupt());
    this.#terminal.prompt();
    for await (const line of this.#terminal) {
      if (['exit', 'quit'].includes(line.trim())) break;
      if (!(await this.#do(line))) failures += 1;
      this.#terminal.prompt();
    }
    this.#terminal.close();
    return failures;
  }

  /** Ends what runs; with nothing running, the shell. */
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

  /** A new one for each line: commander keeps what was given before. */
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

import { readFileSync } from 'node:fs';
import type { Client } from '@bellwether/client';
import { type Command, Option } from 'commander';
import { UserError } from '../../common/user-error.ts';
import { timeoutArgument, wholeArgument } from '../arguments.ts';
import { loginOptions } from '../login-options.ts';
import { serverOption } from '../server-option.ts';
import { type ClientOptions, withClient } from '../with-client.ts';
import {
  create,
  type CreateOptions,
  type DeleteOptions,
  get,
  type GetOptions,
  list,
  type ListOptions,
  type Output,
  remove,
  set,
  type SetOptions,
  STANDARD_OUTPUT,
  watch,
  type WatchOptions,
} from './actions.ts';
import { explain } from './explain.ts';

/** How the commands on znodes reach the servers, and where they write to. */
export interface KeysPlace {
  /** Options that a command needs for that; none in the shell, which has a client. */
  options(): readonly Option[];
  withClient(options: ClientOptions, work: (client: Client) => Promise<void>): Promise<void>;
  readonly output: Output;
  /** Aborts when a watch is to end. */
  untilInterrupted(): AbortSignal;
  /** What a znode is to hold, from what was typed. */
  dataOf(typed: string | undefined): Uint8Array | string;
  /** What may be typed for that. */
  readonly dataHelp: string;
  /** Whether the session outlives the command, so that it may own ephemerals. */
  readonly keepsSession: boolean;
}

const VERSION_MAX = 2 ** 31 - 1;
const TTL_MS_MAX = 2 ** 40 - 1;

/** The command line: a session for each command. */
export const ONE_COMMAND: KeysPlace = {
  options: () => [
    serverOption(),
    ...loginOptions(),
    new Option('--timeout <ms>', 'how long to wait for an answer')
      .argParser(timeoutArgument)
      .default(10_000),
  ],
  withClient: (options, work) => withClient(options, work, explain),
  output: STANDARD_OUTPUT,
  untilInterrupted: () => {
    const controller = new AbortController();
    process.once('SIGINT', () => controller.abort());
    process.once('SIGTERM', () => controller.abort());
    return controller.signal;
  },
  dataOf: (typed) => (typed === undefined || typed === '-' ? readStandardInput(typed) : typed),
  dataHelp: 'what it is to hold; "-" reads standard input',
  keepsSession: false,
};

/** get, set, create, delete, ls, watch. */
export function addKeys(program: Command, place: KeysPlace = ONE_COMMAND): void {
  addReading(program, place);
  addWriting(program, place);
}

function addReading(program: Command, place: KeysPlace): void {
  const { output } = place;
  define(program, place, 'get', 'print what a znode holds')
    .argument('<path>', 'which', pathArgument)
    .option('--stat', 'also print its version, sizes and times', false)
    .option('--json', 'for programs', false)
    .action((path: string, options: GetOptions & ClientOptions) =>
      place.withClient(options, (client) => get(client, path, options, output)),
    );
  define(program, place, 'ls', 'list the children of a znode')
    .argument('[path]', 'which', pathArgument, '/')
    .option(
      '-l, --long',
      'bytes, children and last change of each; e: ephemeral, ?: unreadable',
      false,
    )
    .option('--json', 'for programs', false)
    .action((path: string, options: ListOptions & ClientOptions) =>
      place.withClient(options, (client) => list(client, path, options, output)),
    );
  define(program, place, 'watch', 'print each change of a znode, until Ctrl-C')
    .argument('<path>', 'which', pathArgument)
    .option('-r, --recursive', 'also of all znodes below it', false)
    .option('--json', 'a line of JSON for each', false)
    .option('--count <n>', 'end after this many changes', (text) =>
      wholeArgument(text, 1, VERSION_MAX),
    )
    .action((path: string, options: WatchOptions & ClientOptions) =>
      place.withClient(options, (client) =>
        watch(client, path, options, output, place.untilInterrupted()),
      ),
    );
}

function addWriting(program: Command, place: KeysPlace): void {
  const { output } = place;
  const whole = (max: number) => (text: string) => wholeArgument(text, 0, max);
  define(program, place, 'set', 'change what a znode holds')
    .argument('<path>', 'which', pathArgument)
    .argument('[data]', place.dataHelp)
    .option('--if-version <n>', 'only if it has this version', whole(VERSION_MAX))
    .action((path: string, data: string | undefined, options: SetOptions & ClientOptions) =>
      place.withClient(options, (client) => set(client, path, place.dataOf(data), options, output)),
    );
  const creating = define(program, place, 'create', 'make a znode')
    .argument('<path>', 'where')
    .argument('[data]', place.dataHelp)
    .option('-p, --parents', 'also create missing parents', false)
    .option('-s, --sequential', 'the server appends a number that rises', false)
    .option('--ttl <ms>', 'delete it when nothing has changed for this long', whole(TTL_MS_MAX));
  if (place.keepsSession) creating.option('-e, --ephemeral', 'it goes with this shell', false);
  creating.action(
    (path: string, data: string | undefined, options: CreateOptions & ClientOptions) =>
      place.withClient(options, (client) =>
        create(client, path, data === undefined ? '' : place.dataOf(data), options, output),
      ),
  );
  define(program, place, 'delete', 'delete a znode')
    .argument('<path>', 'which', pathArgument)
    .option('-r, --recursive', 'also everything below it', false)
    .option('--if-version <n>', 'only if it has this version', whole(VERSION_MAX))
    .action((path: string, options: DeleteOptions & ClientOptions) =>
      place.withClient(options, (client) => remove(client, path, options)),
    );
}

export function define(
  program: Command,
  place: KeysPlace,
  usage: string,
  description: string,
): Command {
  const command = program.command(usage).description(description);
  for (const option of place.options()) command.addOption(option);
  return command;
}

/** Completion leaves a slash behind a znode that has children. */
function pathArgument(text: string): string {
  return text.replace(/(?<=.)\/+$/, '');
}

/** @throws UserError when somebody sits there who does not know that they are to type it */
function readStandardInput(typed: '-' | undefined): Uint8Array {
  if (typed === undefined && process.stdin.isTTY) {
    throw new UserError('say what it is to hold: set PATH DATA, or "-" for standard input', 2);
  }
  return readFileSync(0);
}

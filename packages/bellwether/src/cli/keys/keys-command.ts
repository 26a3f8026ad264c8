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

/** The environment of the znode commands: the command line or the shell. */
export interface KeysPlace {
  /** Connection options; none in the shell, which already has a client. */
  options(): readonly Option[];
  withClient(options: ClientOptions, work: (client: Client) => Promise<void>): Promise<void>;
  readonly output: Output;
  /** Returns a signal that ends a watch. */
  untilInterrupted(): AbortSignal;
  /** Converts the DATA argument to the znode's data. */
  dataOf(typed: string | undefined): Uint8Array | string;
  /** Help text of the DATA argument. */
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
  dataHelp: 'the data; "-" reads standard input',
  keepsSession: false,
};

/** get, set, create, delete, ls, watch. */
export function addKeys(program: Command, place: KeysPlace = ONE_COMMAND): void {
  addReading(program, place);
  addWriting(program, place);
}

function addReading(program: Command, place: KeysPlace): void {
  const { output } = place;
  define(program, place, 'get', 'print the data of a znode')
    .argument('<path>', 'the znode', pathArgument)
    .option('--stat', 'also print its version, sizes and times', false)
    .option('--json', 'print JSON', false)
    .action((path: string, options: GetOptions & ClientOptions) =>
      place.withClient(options, (client) => get(client, path, options, output)),
    );
  define(program, place, 'ls', 'list the children of a znode')
    .argument('[path]', 'the znode', pathArgument, '/')
    .option(
      '-l, --long',
      'bytes, children and last change of each; e: ephemeral, ?: unreadable',
      false,
    )
    .option('--json', 'print JSON', false)
    .action((path: string, options: ListOptions & ClientOptions) =>
      place.withClient(options, (client) => list(client, path, options, output)),
    );
  define(program, place, 'watch', 'print each change of a znode, until Ctrl-C')
    .argument('<path>', 'the znode', pathArgument)
    .option('-r, --recursive', 'also watch all descendants', false)
    .option('--json', 'print one JSON line per change', false)
    .option('--count <n>', 'exit after this many changes', (text) =>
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
  define(program, place, 'set', 'set the data of a znode')
    .argument('<path>', 'the znode', pathArgument)
    .argument('[data]', place.dataHelp)
    .option('--if-version <n>', 'only if it has this version', whole(VERSION_MAX))
    .action((path: string, data: string | undefined, options: SetOptions & ClientOptions) =>
      place.withClient(options, (client) => set(client, path, place.dataOf(data), options, output)),
    );
  const creating = define(program, place, 'create', 'create a znode')
    .argument('<path>', 'the new znode')
    .argument('[data]', place.dataHelp)
    .option('-p, --parents', 'also create missing parents', false)
    .option('-s, --sequential', 'append an increasing sequence number', false)
    .option('--ttl <ms>', 'delete it when nothing has changed for this long', whole(TTL_MS_MAX));
  if (place.keepsSession)
    creating.option('-e, --ephemeral', 'delete it when this shell exits', false);
  creating.action(
    (path: string, data: string | undefined, options: CreateOptions & ClientOptions) =>
      place.withClient(options, (client) =>
        create(client, path, data === undefined ? '' : place.dataOf(data), options, output),
      ),
  );
  define(program, place, 'delete', 'delete a znode')
    .argument('<path>', 'the znode', pathArgument)
    .option('-r, --recursive', 'also delete all descendants', false)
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

/** Strips the trailing slash that completion adds to a znode with children. */
function pathArgument(text: string): string {
  return text.replace(/(?<=.)\/+$/, '');
}

/**
 * @throws UserError if DATA was omitted on a terminal, where waiting for input would look like a
 *   hang
 */
function readStandardInput(typed: '-' | undefined): Uint8Array {
  if (typed === undefined && process.stdin.isTTY) {
    throw new UserError('missing DATA: use "set PATH DATA", or "-" for standard input', 2);
  }
  return readFileSync(0);
}

import { type Command, Option } from 'commander';
import { CLIENT_PORT_DEFAULT } from '../common/addresses.ts';
import { EXIT_FAILED, HEALTH_EXIT_CODES } from '../common/exit-codes.ts';
import { UserError } from '../common/user-error.ts';
import { nameOf, type Server } from '../remote/ask-word.ts';
import { PASSPHRASE_VARIABLE, TLS_VARIABLE } from '../remote/server-tls.ts';
import type { TlsFlags } from '../remote/tls-flags.ts';
import { serversArgument } from './arguments.ts';
import { withServiceTargets } from './service-servers.ts';

/** Set once, it spares `--server` in every command. */
export const SERVER_VARIABLE = 'BELLWETHER_SERVER';

const SERVER_DEFAULT: Server = { host: '127.0.0.1', port: CLIENT_PORT_DEFAULT };

/** What `--server` of any command comes to. */
export interface ServerOptions {
  readonly server: readonly Server[];
}

/** `--server HOST:PORT,...`: how every command is told where the cluster is. */
export function serverOption(what = 'servers to ask'): Option {
  return serversOption(what).default([SERVER_DEFAULT], nameOf(SERVER_DEFAULT));
}

/** The same for a command that must be given all of them, so that no default will do. */
export function everyServerOption(): Option {
  return serversOption('every node').makeOptionMandatory();
}

function serversOption(what: string): Option {
  return new Option('--server <host:port,...>', what)
    .env(SERVER_VARIABLE)
    .argParser(serversArgument);
}

export const TLS_GROUP = 'Options for TLS:';

export function tlsOptions(): readonly Option[] {
  return [
    new Option('--tls', `connect by TLS, and trust public authorities (env: ${TLS_VARIABLE}=1)`),
    new Option('--ca <file>', 'connect by TLS, and trust this authority (PEM)').env(
      'BELLWETHER_TLS_CA',
    ),
    new Option('--cert <file>', 'connect by TLS, with this certificate (PEM)').env(
      'BELLWETHER_TLS_CERT',
    ),
    new Option(
      '--key <file>',
      `key of --cert, if it is in another file; ${PASSPHRASE_VARIABLE} unlocks it`,
    ).env('BELLWETHER_TLS_KEY'),
  ].map((option) => option.helpGroup(TLS_GROUP));
}

/** Gives every command with `--server` the options for TLS, applies them, and looks up SRV names. */
export function addTls(program: Command): void {
  for (const command of program.commands) {
    addTls(command);
    if (!command.options.some(({ long }) => long === '--server')) continue;
    for (const option of tlsOptions()) command.addOption(option);
    command.hook('preAction', useServices).hook('preAction', useTls);
  }
}

async function useServices(_: Command, command: Command): Promise<void> {
  const { server, ifRunning } = command.opts<Partial<ServerOptions> & { ifRunning?: true }>();
  if (server === undefined) return;
  const servers = await withServiceTargets(server, ifRunning ? 'nobody' : 'mistake').catch(
    (error: Error) => {
      // Monitoring must not take a cluster that can't be found for one that works.
      throw new UserError(
        error.message,
        command.name() === 'health' ? HEALTH_EXIT_CODES.down : EXIT_FAILED,
      );
    },
  );
  command.setOptionValueWithSource('server', servers, command.getOptionValueSource('server'));
}

async function useTls(_: Command, command: Command): Promise<void> {
  const { server, ...flags } = command.opts<ServerOptions & TlsFlags>();
  const { tls, ca, cert, key } = flags;
  if ((tls ?? ca ?? cert ?? key ?? process.env[TLS_VARIABLE]) === undefined) return;
  // With --if-running before an installation there are no keys yet, either.
  if (server.length === 0) return;
  const { tlsFrom } = await import('../remote/tls-flags.ts');
  try {
    const found = tlsFrom(flags);
    if (found === undefined) return;
    const servers = server.map((one) => ({ ...one, tls: found }));
    command.setOptionValueWithSource('server', servers, command.getOptionValueSource('server'));
  } catch (error) {
    command.error(`error: ${(error as Error).message}`);
  }
}

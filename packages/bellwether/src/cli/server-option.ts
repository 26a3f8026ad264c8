import { existsSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { CLIENT_PORT_DEFAULT } from '../common/addresses.ts';
import { EXIT_FAILED, HEALTH_EXIT_CODES } from '../common/exit-codes.ts';
import { INHERITED_FLAGS, setCommandTarget } from '../common/printed-commands.ts';
import { UserError } from '../common/user-error.ts';
import type { NodeConfig } from '../node/node-config.ts';
import type { AdminUrl } from '../remote/admin/admin-endpoint.ts';
import { nameOf, type Server } from '../remote/ask-word.ts';
import { isTlsOn, PASSPHRASE_VARIABLE, TLS_VARIABLE } from '../remote/server-tls.ts';
import type { TlsFlags } from '../remote/tls-flags.ts';
import { clientServersArgument } from './arguments.ts';
import { connectStringOf, withServiceTargets } from './service-servers.ts';

/** The default for `--server` in every command. */
export const SERVER_VARIABLE = 'BELLWETHER_SERVER';

const UNIT_CONFIG = '/etc/bellwether/node.yaml';
const SERVER_DEFAULT: Server = { host: '127.0.0.1', port: CLIENT_PORT_DEFAULT };

export interface ServerOptions {
  readonly server: readonly Server[];
  /** If `server` comes from a configuration: the other members that it names. */
  readonly configuredPeers?: readonly Server[];
  /** The configuration whose keys the command connects with. */
  readonly keysFrom?: NodeConfig;
}

/** `--server HOST:PORT,...`, with the local node as its default. */
export function serverOption(what = 'servers to contact'): Option {
  return serversOption(what).default([SERVER_DEFAULT], nameOf(SERVER_DEFAULT));
}

/** `--server` without a default, for commands that need the address of every node. */
export function everyServerOption(): Option {
  return serversOption('all nodes of the cluster').makeOptionMandatory();
}

function serversOption(what: string): Option {
  return new Option('--server <host:port,...>', what)
    .env(SERVER_VARIABLE)
    .argParser(clientServersArgument);
}

export const TLS_GROUP = 'Options for TLS:';

export function tlsOptions(): readonly Option[] {
  return [
    new Option('--tls', `connect over TLS and trust public CAs (env: ${TLS_VARIABLE}=1)`),
    new Option('--ca <file>', 'connect over TLS and trust this CA (PEM)').env('BELLWETHER_TLS_CA'),
    new Option('--cert <file>', 'connect over TLS with this client certificate (PEM)').env(
      'BELLWETHER_TLS_CERT',
    ),
    new Option(
      '--key <file>',
      `private key for --cert, if in a separate file; ${PASSPHRASE_VARIABLE} unlocks it`,
    ).env('BELLWETHER_TLS_KEY'),
  ].map((option) => option.helpGroup(TLS_GROUP));
}

/** Adds the TLS options to every command with `--server`, applies them, and resolves SRV names. */
export function addTls(program: Command): void {
  for (const command of program.commands) {
    addTls(command);
    if (!command.options.some(({ long }) => long === '--server')) continue;
    for (const option of tlsOptions()) command.addOption(option);
    command.hook('preAction', useServices).hook('preAction', useTls);
    // The configuration of `plan` describes a cluster that need not run.
    if (command.name() !== 'plan') command.addOption(configOption()).hook('preAction', useConfig);
    command.hook('preAction', noteIgnoredDiscovery);
    command.hook('preAction', rememberTarget).hook('postAction', () => setCommandTarget({}));
  }
}

/** In a replica's environment, a failure to reach the default server would look like an outage. */
function noteIgnoredDiscovery(_: Command, command: Command): void {
  const hasTarget = ['isForApp', 'admin', 'from', 'to', 'database', 'data'].some((it) =>
    command.getOptionValue(it),
  );
  const isDefault = command.getOptionValueSource('server') === 'default' && !hasTarget;
  if (!isDefault || !process.env['BELLWETHER_DISCOVERY']?.trim()) return;
  process.stderr.write(
    'bellwether: this command line is for servers, and ignores BELLWETHER_DISCOVERY. An ' +
      'application takes health, status, failovers, locks, queues, backup, keep, sql and switchover, ' +
      'without --group or --word, history --database or --data, and restore --to DIR\n',
  );
}

const configOption = (): Option =>
  new Option(
    '--config <file>',
    'contact the local node with this configuration, and use its keys if it accepts only TLS',
  )
    .env('BELLWETHER_CONFIG')
    .helpGroup(TLS_GROUP);

/** `--server` and the TLS flags take precedence over the file, and a flag over a variable. */
async function useConfig(_: Command, command: Command): Promise<void> {
  const { config, server } = command.opts<ServerOptions & { readonly config?: string }>();
  if (config === undefined) return useUnitConfig(command);
  if (config === '') return;
  const { loadConfig } = await import('../config/load-config.ts');
  const { configuredAddress } = await import('../node/own-address.ts');
  const source = command.getOptionValueSource('server');
  const isOverridden = source === 'cli' && command.name() !== 'status';
  const isOwn =
    source === 'default' || (command.getOptionValueSource('config') === 'cli' && !isOverridden);
  try {
    const settings = loadConfig(config).config;
    const own = configuredAddress(settings);
    const tls = server[0]?.tls ?? own.tls;
    const servers = (isOwn ? [own] : server).map(({ host, port }) => ({
      host,
      port,
      ...(tls && { tls }),
    }));
    command.setOptionValueWithSource('server', servers, source);
    if (tls && !server[0]?.tls) command.setOptionValue('keysFrom', settings);
    if (isOwn) await useOwnNode(command, servers[0]!, settings);
  } catch (error) {
    // Monitoring must not take a wrong path for an outage.
    if (command.name() !== 'health') throw error;
    throw new UserError((error as Error).message, HEALTH_EXIT_CODES.unknown);
  }
}

/** A command without a target reaches the systemd unit's node even if that accepts only TLS. */
async function useUnitConfig(command: Command): Promise<void> {
  const isBare = command.getOptionValueSource('server') === 'default';
  if (!isBare || command.opts<ServerOptions>().server[0]?.tls || !existsSync(UNIT_CONFIG)) return;
  const { loadConfig } = await import('../config/load-config.ts');
  const { configuredAddress } = await import('../node/own-address.ts');
  try {
    const settings = loadConfig(UNIT_CONFIG).config;
    const own = configuredAddress(settings);
    if (!own.tls) return;
    command.setOptionValue('keysFrom', settings);
    await useOwnNode(command, own, settings);
  } catch {
    // This user may not read the file or its keys. The failed connection then suggests --config.
  }
}

/** Directs the command at the node that these settings belong to. */
async function useOwnNode(command: Command, own: Server, settings: NodeConfig): Promise<void> {
  const { configuredPeers } = await import('../node/own-address.ts');
  const askPrivately: Server['askPrivately'] = async (...question) => {
    const { askConfiguredAdmin } = await import('./admin/configured-admin.ts');
    return await askConfiguredAdmin(settings, command.opts<ServerOptions>(), ...question);
  };
  command.setOptionValueWithSource('server', [{ ...own, askPrivately }], 'config');
  command.setOptionValue('configuredPeers', configuredPeers(settings, own));
}

/** Variables count too, because they may have been set for this one command. */
function rememberTarget(_: Command, command: Command): void {
  const inherited = new Set(Object.values(INHERITED_FLAGS).flat());
  if (command.name() === 'plan') inherited.delete('--config');
  const target: Record<string, string | true> = isTlsOn(process.env) ? { '--tls': true } : {};
  const { server, admin } = command.opts<Partial<ServerOptions> & { admin?: Partial<AdminUrl> }>();
  const texts: Readonly<Record<string, unknown>> = {
    ...command.opts(),
    server: server && connectStringOf(server),
    admin: admin?.url && adminText(admin as AdminUrl),
  };
  for (const option of command.options) {
    const [flag = '', name] = [option.long, option.attributeName()];
    const isGiven = ['cli', 'env'].includes(command.getOptionValueSource(name) ?? '');
    if (inherited.has(flag) && isGiven && texts[name]) target[flag] = texts[name] as string | true;
  }
  setCommandTarget(target);
}

const adminText = ({ url, hasScheme }: AdminUrl): string =>
  `${hasScheme ? url.origin : url.host}${url.pathname.replace(/\/$/, '')}`;

async function useServices(_: Command, command: Command): Promise<void> {
  const { server, ifRunning } = command.opts<Partial<ServerOptions> & { ifRunning?: true }>();
  if (server === undefined) return;
  const servers = await withServiceTargets(server, ifRunning ? 'empty' : 'error').catch(
    (error: Error) => {
      // Monitoring must see a cluster that cannot be found as down.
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
  // With --if-running before the first installation, the keys do not exist yet.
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

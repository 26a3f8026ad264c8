import { type Command, InvalidArgumentError, Option } from 'commander';
import type { AdminUrl } from '../../remote/admin/admin-endpoint.ts';
import type { LoginOptions } from '../../remote/login.ts';
import type { ServerTls } from '../../remote/server-tls.ts';
import { timeoutArgument } from '../arguments.ts';
import { withLogin } from '../login-options.ts';
import { serverOption, type ServerOptions, TLS_GROUP } from '../server-option.ts';

/** The options of every command that uses an admin server. */
export interface AdminOptions extends ServerOptions, LoginOptions {
  /** TLS settings for the admin server, if they differ from those of the client port. */
  readonly adminTls?: ServerTls;
  /** Milliseconds. */
  readonly timeout: number;
}

/** The options of `backup`, `restore` and `groups`, which any node can answer. */
export interface ClusterOptions extends AdminOptions {
  readonly admin?: AdminUrl;
}

type Flags = Partial<Record<'ca' | 'cert' | 'key' | `admin${'Ca' | 'Cert' | 'Key'}`, string>>;

/** Adds the login options and the admin server's own TLS options. */
export function withAdminAccess(command: Command): Command {
  for (const [name, text] of [
    ['ca', 'use HTTPS for the admin server, and trust this CA (default: --ca)'],
    ['cert', 'the certificate for the admin server (default: --cert)'],
    ['key', 'private key for --admin-cert, if in a separate file'],
  ] as const) {
    const option = new Option(`--admin-${name} <file>`, text).helpGroup(TLS_GROUP);
    command.addOption(option.env(`BELLWETHER_ADMIN_${name.toUpperCase()}`));
  }
  return withLogin(command).hook('preAction', useAdminTls);
}

async function useAdminTls(_: Command, command: Command): Promise<void> {
  const { adminCa, adminCert, adminKey, ...flags } = command.opts<Flags>();
  if ((adminCa ?? adminCert ?? adminKey) === undefined) return;
  const { tlsFrom } = await import('../../remote/tls-flags.ts');
  const own = (adminCert ?? adminKey) === undefined ? flags : { cert: adminCert, key: adminKey };
  try {
    const tls = tlsFrom({ ca: adminCa ?? flags.ca, cert: own.cert, key: own.key });
    command.setOptionValue('adminTls', tls);
  } catch (error) {
    command.error(`error: TLS for the admin server: ${(error as Error).message}`);
  }
}

/** Adds all of `ClusterOptions`, and `--json`. */
export function withCluster(command: Command): Command {
  command
    .addOption(serverOption())
    .option('--admin <url>', 'the admin server to use, instead of --server', urlArgument)
    .option('--timeout <ms>', 'how long to wait for data from the node', timeoutArgument, 60_000)
    .option('--json', 'print JSON', false);
  return withAdminAccess(command);
}

function urlArgument(text: string): AdminUrl {
  const hasScheme = text.includes('://');
  const whole = hasScheme ? text : `http://${text}`;
  if (/^https?:/.test(whole) && URL.canParse(whole)) return { url: new URL(whole), hasScheme };
  throw new InvalidArgumentError('It must be like 127.0.0.1:8080 or https://db1:8080/commands.');
}

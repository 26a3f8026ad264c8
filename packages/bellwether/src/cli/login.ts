import type { ClientOptions } from '@bellwether/client';
import { type Command, Option } from 'commander';
import { EXIT_USAGE } from '../exit-codes.ts';
import { UserError } from './user-error.ts';

/** The logins of a command, each as `user:password`. */
export interface LoginOptions {
  /** Scheme digest. */
  readonly auth?: string | undefined;
  /** SASL DIGEST-MD5. */
  readonly sasl?: string | undefined;
}

/** Arguments are visible in the process list, so each login has an environment variable too. */
export function loginOptions(user: 'any' | 'superUser' = 'any'): readonly Option[] {
  const hint = user === 'superUser' ? ', usually as a super user' : '';
  return [
    new Option('--auth <user:password>', `log in with scheme digest${hint}`).env('BELLWETHER_AUTH'),
    new Option('--sasl <user:password>', 'log in with SASL DIGEST-MD5').env('BELLWETHER_SASL'),
  ];
}

export function withLogin(command: Command, user: 'any' | 'superUser' = 'any'): Command {
  for (const option of loginOptions(user)) command.addOption(option);
  return command;
}

/**
 * Splits the SASL login at its first colon. An empty value counts as no login.
 *
 * @throws UserError, which does not repeat the value: it may be a password
 */
export function saslLoginOf({ sasl }: LoginOptions): ClientOptions['sasl'] {
  if (sasl === undefined || sasl === '') return undefined;
  const at = sasl.indexOf(':');
  if (at < 1) throw new UserError('--sasl (BELLWETHER_SASL) must be user:password', EXIT_USAGE);
  return { username: sasl.slice(0, at), password: sasl.slice(at + 1) };
}

/** The logins as options of a client. @throws UserError */
export function clientLogins(options: LoginOptions): Pick<ClientOptions, 'auth' | 'sasl'> {
  const { auth } = options;
  const sasl = saslLoginOf(options);
  return { auth: auth === undefined ? [] : [{ scheme: 'digest', auth }], ...(sasl && { sasl }) };
}

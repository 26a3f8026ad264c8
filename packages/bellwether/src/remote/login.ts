import type { ClientOptions } from '@bellwether/client';
import { EXIT_USAGE } from '../common/exit-codes.ts';
import { UserError } from '../common/user-error.ts';

/** The logins of a command, each as `user:password`. */
export interface LoginOptions {
  /** Scheme digest. */
  readonly auth?: string | undefined;
  /** SASL DIGEST-MD5. */
  readonly sasl?: string | undefined;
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

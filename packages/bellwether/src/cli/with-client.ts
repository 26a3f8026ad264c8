import { prepareNames, TlsError } from '@bellwether/basics';
import { Client, isClientError } from '@bellwether/client';
import { UserError } from '../common/user-error.ts';
import { nameOf, type Server } from '../remote/ask-word.ts';
import { clientLogins, type LoginOptions } from '../remote/login.ts';
import { noAnswerBecause } from '../remote/no-answer.ts';
import { connectStringOf } from './service-servers.ts';

export interface ClientOptions extends LoginOptions {
  readonly server: readonly Server[];
  /** Timeout of each request, in milliseconds. */
  readonly timeout: number;
}

/**
 * Runs `work` with a connected client, then closes the client.
 *
 * @param explain supplies command-specific error messages
 * @throws UserError with the cause and the remedy
 */
export async function withClient<T>(
  options: ClientOptions,
  work: (client: Client) => Promise<T>,
  explain: (error: Error) => string | undefined = () => undefined,
): Promise<T> {
  const { server, timeout } = options;
  const logins = clientLogins(options);
  await prepareNames(server.map(({ host }) => host));
  const client = new Client(connectStringOf(server), {
    requestTimeoutMs: timeout,
    ...logins,
    tls: server[0]?.tls?.options ?? false,
  });
  try {
    return await Promise.race([work(client), refusedForGood(client, timeout)]);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new UserError(explain(error) ?? adviceOn(error, options) ?? error.message);
  } finally {
    await client.close();
  }
}

/** Rejects on a TLS failure, which retries cannot fix. Otherwise it never settles. */
function refusedForGood(client: Client, timeoutMs: number): Promise<never> {
  return new Promise((_, reject) => {
    client.connected({ timeoutMs }).catch((error: unknown) => {
      if (isClientError(error) && error.tlsFailure !== undefined) reject(error);
    });
  });
}

/** Returns undefined if the client's own message is good enough. */
function adviceOn(
  error: Error,
  { auth, sasl, server, timeout }: ClientOptions,
): string | undefined {
  const { cause } = error.cause instanceof Error ? error.cause : error;
  if (cause instanceof TlsError)
    return `${server.map(nameOf).join(', ')}: ${noAnswerBecause(cause).message}`;
  if (isClientError(error, 'authFailed') || isClientError(error.cause, 'authFailed')) {
    return sasl
      ? `the SASL login of "${userIn(sasl)}" failed (authFailed): check the user and the password`
      : 'the servers do not accept digest logins (authFailed): omit --auth, or use --sasl';
  }
  if (isClientError(error, 'noAuth')) {
    const login = auth ?? sasl;
    return login === undefined
      ? 'permission denied (noAuth): log in with --auth user:password, or with --sasl'
      : `wrong user or password (noAuth), or "${userIn(login)}" lacks permission`;
  }
  if (isClientError(error, 'operationTimeout', 'requestTimeout', 'connectionLoss')) {
    const servers = server.map(nameOf).join(', ');
    const isBroken = error.code === 'connectionLoss' && error.indeterminate;
    const what = isBroken
      ? `the connection to ${servers} broke`
      : `no answer from ${servers} in ${timeout} ms`;
    const outcome = error.indeterminate ? '. The write may have happened' : '';
    return `${what}: check them with "bellwether health"${outcome}`;
  }
  return undefined;
}

const userIn = (login: string): string => login.split(':', 1)[0]!;

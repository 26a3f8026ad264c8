import { prepareNames, TlsError } from '@bellwether/basics';
import { Client, isClientError } from '@bellwether/client';
import { UserError } from '../common/user-error.ts';
import { nameOf, type Server } from '../remote/ask-word.ts';
import { clientLogins, type LoginOptions } from '../remote/login.ts';
import { noAnswerBecause } from '../remote/no-answer.ts';
import { connectStringOf } from './service-servers.ts';

/** What a command says of its client. */
export interface ClientOptions extends LoginOptions {
  readonly server: readonly Server[];
  /** For each request, milliseconds. */
  readonly timeout: number;
}

/**
 * Does some work with a client of the cluster, and closes it.
 *
 * @param explain whole sentences for errors that mean something of their own to the command
 * @throws UserError with what went wrong and what to do about it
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

/** Rejects when no server takes this client, and trying again does not help; else it never ends. */
function refusedForGood(client: Client, timeoutMs: number): Promise<never> {
  return new Promise((_, reject) => {
    client.connected({ timeoutMs }).catch((error: unknown) => {
      if (isClientError(error) && error.tlsFailure !== undefined) reject(error);
    });
  });
}

/** Undefined where the client's own words do. */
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
      : 'the servers take no users with passwords (authFailed): leave out --auth, or use --sasl';
  }
  if (isClientError(error, 'noAuth')) {
    const login = auth ?? sasl;
    return login === undefined
      ? 'not allowed to everybody (noAuth): log in with --auth user:password, or with --sasl'
      : `wrong user or password (noAuth), or "${userIn(login)}" may not do that`;
  }
  if (isClientError(error, 'operationTimeout', 'requestTimeout', 'connectionLoss')) {
    const servers = server.map(nameOf).join(', ');
    return `no answer from ${servers} in ${timeout} ms: "bellwether health" tells how they are`;
  }
  return undefined;
}

const userIn = (login: string): string => login.split(':', 1)[0]!;

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  Client,
  type ClientOptions,
  CREATOR_ALL_ACL,
  digestAcl,
  isClientError,
} from '@bellwether/client';
import { onTestFinished } from 'vitest';
import { findZooKeeperClasspath } from './java.ts';
import { kazooPython } from './requirements.ts';
import { ServerProcess } from './server-process.ts';

/*
 * Clients that connect with or without credentials. The outcome for each is a string: "refused",
 * "nobody", or its identities in ACL notation, followed by ", super" if it may read /private.
 */

const programOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

/** Options of a client, by the names that it has for them. */
export interface Caller<Options> {
  readonly port: number;
  readonly options: Options;
}

/**
 * Apache's client, all in one JVM.
 *
 * @param callers with properties of ZooKeeper's client
 * @param directory for its input
 */
export function callByJava(
  callers: readonly Caller<Readonly<Record<string, string>>>[],
  directory: string,
  flags: readonly string[] = [],
): Promise<readonly string[]> {
  const file = join(directory, 'callers');
  const lines = callers.map(({ port, options }) =>
    [port, ...Object.entries(options).map(([name, value]) => `${name}=${value}`)].join(' '),
  );
  writeFileSync(file, lines.join('\n'));
  const java = ['java', '-Xmx128m', '-XX:TieredStopAtLevel=1', ...flags] as const;
  return outcomesOf([...java, '-cp', findZooKeeperClasspath()!, programOf('Callers.java'), file]);
}

/** kazoo, all in one process. */
export function callByKazoo(
  callers: readonly Caller<Readonly<Record<string, unknown>>>[],
): Promise<readonly string[]> {
  const all = callers.map(({ port, options }) => ({ hosts: `127.0.0.1:${port}`, ...options }));
  return outcomesOf([kazooPython!, programOf('kazoo_callers.py'), JSON.stringify(all)]);
}

async function outcomesOf(command: readonly [string, ...string[]]): Promise<readonly string[]> {
  const clients = new ServerProcess(command);
  // A test that takes too long leaves none behind.
  onTestFinished(() => clients.end('SIGKILL'));
  await clients.waitForEnd();
  if (clients.exitCode !== 0) throw new Error(clients.output);
  return Array.from(clients.output.matchAll(/^OUTCOME (.*)$/gm), ([, outcome = '']) => outcome);
}

/** Our own. */
export function callByOwn(callers: readonly Caller<ClientOptions>[]): Promise<readonly string[]> {
  return Promise.all(callers.map(ownOutcome));
}

async function ownOutcome({ port, options }: Caller<ClientOptions>): Promise<string> {
  try {
    const client = await Client.connect(`127.0.0.1:${port}`, options);
    try {
      return (await identitiesOf(client)) + ((await readsAll(client)) ? ', super' : '');
    } finally {
      await client.close();
    }
  } catch (error) {
    if (codeOf(error) === 'sessionClosedRequireSaslAuth') return 'needs SASL';
    const isRefused = error instanceof Error && codeOf(error.cause) === 'authFailed';
    if (isRefused || codeOf(error) === 'cannotConnect') return 'refused';
    throw error;
  }
}

async function identitiesOf(client: Client): Promise<string> {
  try {
    const options = { acls: CREATOR_ALL_ACL, kind: 'ephemeral', sequential: true } as const;
    const { path } = await client.create('/own-', '', options);
    const { acls } = await client.getAcl(path);
    return acls
      .map(({ scheme, id }) => `${scheme}:${id}`)
      .sort()
      .join(' ');
  } catch (error) {
    if (codeOf(error) === 'invalidACL') return 'nobody';
    throw error;
  }
}

async function readsAll(client: Client): Promise<boolean> {
  try {
    await client.getData('/private');
    return true;
  } catch (error) {
    if (codeOf(error) === 'noAuth') return false;
    throw error;
  }
}

/** Makes the znode that only super users may read. */
export async function makePrivate({ port, options }: Caller<ClientOptions>): Promise<void> {
  const client = await Client.connect(`127.0.0.1:${port}`, options);
  await client.create('/private', '', { acls: [digestAcl('somebody', 'else')] });
  await client.close();
}

const codeOf = (error: unknown): string => (isClientError(error) ? error.code : '');

import { createPrivateKey } from 'node:crypto';
import { type DiscoveryOptions, isClusterError } from '@bellwether/cluster';
import { needsLocalSecret } from '@bellwether/cluster/internal';
import { settingsOf } from '../../app/options.ts';
import type { AdminRequest } from '../../app/scripts/protocol.ts';
import { ReplicaLink } from '../../app/scripts/script/replica-link.ts';
import { Replicas, type ReplicasOptions } from '../../app/scripts/script/replicas.ts';
import { settlesWithin } from '../../objects/within.ts';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { prepareLookups } from '../../remote/lookup-process.ts';
import { tlsFrom } from '../../remote/tls-flags.ts';
import { nameForTerminal } from '../keys/text.ts';
import type { AppOptions } from './app-options.ts';

/** Long enough for a failover, and short enough for a person who has mistyped an address. */
const CONNECT_MS = 5_000;
/** The wait for the names at all addresses, which a frozen replica uses up. */
const NAMES_MS = 500;

export type TimedAppOptions = AppOptions & { readonly timeout: number };

/** The replicas that the flags and variables select. @throws UserError */
export async function replicasOf(options: TimedAppOptions): Promise<Replicas> {
  const { name, timeout } = options;
  try {
    const given = {
      discovery: options.discovery?.trim() || 'local',
      name,
      tls: peerTlsOf(options),
    };
    const chosen: ReplicasOptions = {
      ...settingsOf(given),
      name,
      connectTimeoutMs: Math.min(timeout, CONNECT_MS),
      // A slow query may silence its replica, and must not be repeated on the next.
      silenceMsMax: timeout + CONNECT_MS,
    };
    if ((chosen.secret ?? chosen.tls) === undefined && !needsLocalSecret(chosen)) {
      throw new Error(
        "an application accepts commands only with its replicas' secret or a certificate: set " +
          'BELLWETHER_SECRET, or give --ca and --cert',
      );
    }
    const unnamed = new Replicas(chosen);
    await prepareLookups(unnamed.discovery.entries.map(({ host }) => host));
    return new Replicas({ ...chosen, name: name ?? (await onlyName(unnamed)) });
  } catch (error) {
    throw new UserError(nameForTerminal((error as Error).message), EXIT_USAGE);
  }
}

/** The application in reports. */
export const titleOf = ({ options: { name } }: Replicas): string =>
  name === undefined ? 'the application' : `application "${nameForTerminal(name)}"`;

/** Sends one request that changes nothing. @throws ClusterError */
export async function askReplica(
  replicas: Replicas,
  request: AdminRequest,
  timeoutMs: number,
  service: 'admin' | 'diagnosis' = 'admin',
): Promise<unknown> {
  const link = new ReplicaLink(replicas, { service });
  const options = { timeoutMs: replicas.options.connectTimeoutMs + timeoutMs };
  try {
    return await link.call('read', request, options);
  } finally {
    await link.close();
  }
}

/** Prefers a ready replica, because one that is cut off takes the whole application for down. */
export async function askAnyReplica(
  options: TimedAppOptions,
  request: AdminRequest,
): Promise<unknown> {
  const { timeout } = options;
  const replicas = await replicasOf({ ...options, timeout: timeout / 2 });
  return askReplica(replicas, request, timeout).catch((error: unknown) => {
    if (!isClusterError(error, 'UNREACHABLE')) throw error;
    return askReplica(replicas, request, timeout, 'diagnosis');
  });
}

/** A replica's message may quote stored text. */
export function rethrowForUser(error: unknown): never {
  if (!isClusterError(error)) throw error;
  const message = nameForTerminal(error.message);
  throw error.code === 'BAD_OPTIONS' ? new UserError(message, EXIT_USAGE) : new UserError(message);
}

/** Undefined if no replica answers soon. */
async function onlyName(replicas: Replicas): Promise<string | undefined> {
  const over = new AbortController();
  const names = new Set<string>();
  const answers = (await replicas.addresses()).map(async (address) => {
    const outcome = await replicas.dial(address, { service: 'diagnosis' }, over.signal);
    if ('socket' in outcome) outcome.socket.destroy();
    if (outcome.name !== undefined) names.add(outcome.name);
  });
  // Only with 'local' is it usual for applications to share their addresses.
  const waitMs = replicas.discovery.kind === 'local' ? replicas.options.connectTimeoutMs : NAMES_MS;
  await settlesWithin(Promise.all(answers), waitMs);
  over.abort();
  if (names.size <= 1) return [...names][0];
  throw new Error(
    `several applications answer: choose ${[...names].sort().join(' or ')} with --name`,
  );
}

function peerTlsOf(flags: AppOptions): DiscoveryOptions['tls'] {
  if (flags.cert === undefined) return undefined;
  const { ca, cert, key, passphrase } = tlsFrom(flags)!.options;
  if (ca === undefined)
    throw new Error("--cert needs --ca, the authority of the replicas' certificates");
  const plain = createPrivateKey({ key: key as string, ...(passphrase && { passphrase }) });
  const pem = plain.export({ format: 'pem', type: 'pkcs8' });
  return { material: { key: pem, cert: cert as string, ca: [ca as string].flat() } };
}

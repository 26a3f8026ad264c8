import type { KnownOptions } from '@bellwether/basics';
import { LIMITS } from '../../shared/limits.ts';
import { problemsInTls } from '../../shared/transport/key-material.ts';
import type { SecurityOptions } from '../../shared/transport/peer-security.ts';
import type { PeerTls } from '../../shared/transport/peer-tls.ts';
import { problemsInSecrets } from '../../shared/transport/shared-secret.ts';
import { parseDiscovery } from './discovery.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { problemsInWitness, type WitnessOption } from '../witness/witness-option.ts';

/** How replicas find and trust each other. All replicas of a cluster use the same settings. */
export interface DiscoveryOptions {
  /**
   * Where the replicas are:
   *
   * - A DNS name with an address for each replica, such as a headless Service or a Compose service.
   * - A list of `host` or `host:port`, as an array or separated by commas.
   * - `'local'`: processes on this machine, as with pm2 or `node:cluster`. Without `secret` or
   *   `tls`, they use a secret in a private file of their user.
   */
  readonly discovery?: string | readonly string[] | undefined;
  /** The port for discovery. The consensus uses the next one. Default: 7400. */
  readonly port?: number | undefined;
  /** The IP address at which the others reach this replica. Default: the one in `discovery`. */
  readonly host?: string | undefined;
  /**
   * A random string of at least 16 characters, which authenticates the replicas and encrypts their
   * traffic. To rotate it, deploy `[old, new]`, and then `new`.
   */
  readonly secret?: string | readonly string[] | undefined;
  /**
   * Certificates, instead of `secret`. `checkNames` defaults to false, so any server certificate of
   * the authority is trusted unless `peerNames` narrows that.
   */
  readonly tls?: PeerTls | undefined;
  /**
   * Allows a port for peers beyond loopback that accepts them without a secret or a certificate.
   * With 'migrating', a node that has a secret also works with peers that have none, so that a running
   * cluster can get its first one. Default: false.
   */
  readonly allowPlaintext?: boolean | 'migrating' | undefined;
  /**
   * The number of replicas at the first start. A new cluster needs a majority of them, so that a
   * network partition cannot produce two, and all of them if they have disks and no witness.
   * Default: the length of a host list, 3 for a DNS name without a witness, and otherwise 1.
   */
  readonly expectedReplicas?: number | undefined;
  /** Five replicas vote if this is 5, the default, and that many run. Otherwise up to three do. */
  readonly maxVoters?: 3 | 5 | undefined;
  /**
   * The fewest replicas that hold a write when it is acknowledged, from 1 to 3. If more replicas
   * stop, writes wait for them. Default: with a `dataDir`, a majority of `expectedReplicas` or of
   * `maxVoters`, whichever is less; otherwise 1.
   */
  readonly minCopies?: number | undefined;
  /** For this long, a new replica gets no vote that the older ones would depend on. Default: 30,000. */
  readonly probationMs?: number | undefined;
  /**
   * A record outside the cluster, which lets either of two voters continue without the other. Give
   * all nodes the same one. Default: none.
   */
  readonly witness?: WitnessOption | undefined;
  /** Cancels the wait for a cluster. It has no effect once the start has completed. */
  readonly signal?: AbortSignal | undefined;
}

export const DISCOVERY_OPTIONS: KnownOptions<DiscoveryOptions> = {
  discovery: true,
  port: true,
  host: true,
  secret: true,
  tls: true,
  allowPlaintext: 'flag',
  expectedReplicas: true,
  maxVoters: true,
  minCopies: true,
  probationMs: true,
  witness: true,
  signal: 'signal',
};

export function secretsOf(secret: DiscoveryOptions['secret']): readonly string[] | undefined {
  return typeof secret === 'string' ? [secret] : secret;
}

/** The options of the transport that follow from `secret` and `allowPlaintext`. */
export function secretOptionsOf({
  secret,
  allowPlaintext,
}: Pick<DiscoveryOptions, 'secret' | 'allowPlaintext'>): Omit<SecurityOptions, 'tls'> {
  return { secrets: secretsOf(secret), isMigrating: allowPlaintext === 'migrating' };
}

/** Replicas have changing addresses, which their certificates cannot name. */
export function replicaTlsOf(tls: PeerTls | undefined): PeerTls | undefined {
  return tls && { ...tls, checkNames: tls.checkNames ?? false };
}

/** Returns one message for each problem. The messages never contain a secret. */
export function problemsInSecurity({
  secret,
  tls,
}: Pick<DiscoveryOptions, 'secret' | 'tls'>): readonly string[] {
  if (secret === undefined) return tls === undefined ? [] : problemsInTls(tls);
  if (tls !== undefined) return ['use either secret or tls, not both'];
  return problemsInSecrets(secretsOf(secret));
}

/** Returns one message for each invalid value. */
export function problemsInDiscovery(options: DiscoveryOptions): readonly string[] {
  const {
    discovery,
    port,
    host,
    expectedReplicas,
    maxVoters,
    minCopies,
    probationMs = 0,
  } = options;
  const { replicasMax } = FORMATION_LIMITS;
  const problems = [...problemsInSecurity(options), ...problemsInWitness(options.witness)];
  const checkCount = (name: string, value: number | undefined, max: number): void => {
    if (value === undefined || (Number.isInteger(value) && value >= 1 && value <= max)) return;
    problems.push(`${name}: must be an integer from 1 to ${max}`);
  };
  checkCount('port', port, 65_534);
  checkCount('expectedReplicas', expectedReplicas, replicasMax);
  checkCount('minCopies', minCopies, maxVoters === 3 ? 2 : 3);
  if (!Number.isFinite(probationMs) || probationMs < 0) {
    problems.push('probationMs: must be a number of at least 0');
  }
  const parsed = discovery === undefined ? undefined : parseDiscovery(discovery, port);
  if (typeof parsed === 'string') problems.push(`discovery: ${parsed}`);
  const isHost = typeof host === 'string' && /^[\w.:-]+$/.test(host);
  if (host !== undefined && (!isHost || host.length > LIMITS.hostCharactersMax)) {
    problems.push('host: must be an IP address or a host name');
  }
  if (maxVoters !== undefined && maxVoters !== 3 && maxVoters !== 5) {
    problems.push('maxVoters: must be 3 or 5');
  }
  return problems;
}

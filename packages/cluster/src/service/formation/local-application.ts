import { ClusterError } from '../../shared/errors.ts';
import { addressText, type Announcement } from './announcement.ts';
import type { DiscoveryOptions } from './discovery-options.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { needsLocalSecret, withLocalSecret } from './local-secret.ts';

export interface ReplicaOptions extends DiscoveryOptions {
  /** The working directory of a replica that has neither a name nor a secret of its own. */
  readonly confinedTo?: string | undefined;
}

/**
 * Completes the options of a replica. All of a user's applications share the secret of 'local', so
 * those that have the default name cannot be told apart. Rather than merge two of them, a replica
 * refuses to start beside one in another working directory.
 *
 * @param name as the program gave it
 * @throws ClusterError BAD_OPTIONS
 */
export function forLocalReplica<Options extends DiscoveryOptions>(
  options: Options,
  name: string | undefined,
): Options & ReplicaOptions {
  const isAnonymous = name === undefined && needsLocalSecret(options);
  return { ...withLocalSecret(options), ...(isAnonymous && { confinedTo: process.cwd() }) };
}

interface LocalApplicationOptions {
  readonly name: string;
  readonly confinedTo: string | undefined;
  /** The id of the cluster in this replica's `dataDir`. */
  readonly storedCluster: () => string | undefined;
  readonly onWarning: (text: string) => void;
  /** The replica must not start. */
  readonly onAmbiguity: (error: ClusterError) => void;
}

/** Tells a replica's application from the others that use discovery 'local' on the same ports. */
export class LocalApplication {
  readonly #options: LocalApplicationOptions;
  readonly #reported = new Set<string>();

  constructor(options: LocalApplicationOptions) {
    this.#options = options;
  }

  /** What any process of the machine may learn, without the secret. */
  get publicFields(): Pick<Announcement, 'name' | 'user'> {
    return { name: this.#options.name, user: process.geteuid?.() };
  }

  get confinedTo(): string | undefined {
    return this.#options.confinedTo;
  }

  /**
   * Judges a peer that has passed the handshake.
   *
   * @param announce returns this replica's announcement
   */
  excludes(peer: Announcement, announce: () => Announcement): boolean {
    const { name, confinedTo, storedCluster, onAmbiguity } = this.#options;
    if (peer.name !== name || confinedTo === undefined) return false;
    if ((peer.confinedTo ?? confinedTo) === confinedTo) return false;
    const stored = storedCluster();
    const own = [...clusterIdsOf(announce()), ...(stored === undefined ? [] : [stored])];
    // The members of a cluster must hear each other, however they came together.
    if (clusterIdsOf(peer).some((id) => own.includes(id))) return false;
    const fault =
      `the replica at ${addressText(peer)} also has the default name, but runs in ` +
      `${peer.confinedTo}, and this one in ${confinedTo}`;
    const remedy =
      'Give each application its own name, or all replicas of one the same, which is ' +
      `"${name}" for data that exists`;
    if (own.length === 0) onAmbiguity(new ClusterError('BAD_OPTIONS', `${fault}. ${remedy}`));
    else if (peer.cluster !== undefined) this.#warn('name', `${fault}, ${APART}. ${remedy}`);
    return true;
  }

  /**
   * Judges a peer that has another secret. Under one name and user, that is more likely a failed
   * rotation than a second application, and a second cluster would hold every lock again.
   */
  excludesDenying(peer: Announcement): boolean {
    const { name, user } = this.publicFields;
    if (peer.name !== name) return true;
    if (peer.user === undefined || peer.user === user) return false;
    this.#warn(
      'user',
      `the replica of "${name}" at ${addressText(peer)} belongs to user ${peer.user} and has ` +
        `another secret, ${APART}. If they are one application, give both the same \`secret\`. ` +
        'Otherwise give each its own `name`, or a `port` at least ' +
        `${2 * FORMATION_LIMITS.localReplicasMax} apart`,
    );
    return true;
  }

  #warn(subject: string, text: string): void {
    if (this.#reported.has(subject)) return;
    this.#reported.add(subject);
    this.#options.onWarning(text);
  }
}

const APART = 'so the two share no state and no locks';

const clusterIdsOf = ({ cluster }: Announcement): readonly string[] =>
  cluster === undefined ? [] : [cluster.id, ...cluster.replaces];

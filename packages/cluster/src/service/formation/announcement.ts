import { NODE_ID_MAX, type LogIndex, type NodeId } from '@bellwether/raft';
import { LIMITS } from '../../shared/limits.ts';
import { isCount } from '../../shared/membership/json.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';
import { FORMATION_LIMITS } from './limits.ts';

/** The address of a replica's discovery port. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A replica's id, and the address of its discovery port. */
export interface Located extends Address {
  readonly id: NodeId;
}

/** The cluster that a replica belongs to. */
export interface ClusterName {
  /** Random, and chosen by the replica that bootstrapped the cluster. */
  readonly id: string;
  /** The clusters that this one was restarted from, the latest first. */
  readonly replaces: readonly string[];
  /** The number of entries that had formed the state from which it was restarted. */
  readonly inherited?: number | undefined;
}

/** How two clusters of one application agree on which of them continues. */
export interface Contest {
  /** The length of this cluster's history; absent until it is known. */
  readonly entries?: number | undefined;
  readonly prevailsOver: readonly string[];
  readonly yieldsTo: readonly string[];
}

/**
 * What a replica says about itself. A probe sends one and receives one, each as a line of JSON.
 * Fields that a release does not know are ignored.
 */
export interface Announcement extends Located {
  /** Replicas with different names ignore each other. */
  readonly name: string;
  /** See `ReplicaOptions.confinedTo`. Only `DiscoveryPort` uses it. */
  readonly confinedTo?: string | undefined;
  /** The Unix user of a 'local' replica, in its answer to a caller without the secret. */
  readonly user?: number | undefined;
  /** Absent until the replica has bootstrapped or chosen a cluster. */
  readonly cluster?: ClusterName | undefined;
  /** Absent while the replica knows no leader. */
  readonly leader?: Located | undefined;
  /** The members of its cluster or, before it has one, the replicas that it has heard from. */
  readonly peers: readonly Located[];
  /** True while its node runs, so that it can be made a member. */
  readonly isRunning: boolean;
  readonly isLeaving: boolean;
  /** From a leader: the receiver may stop with its vote, because no replica is to take it. */
  readonly isClosing: boolean;
  readonly appliedIndex: LogIndex;
  readonly membersVersion?: LogIndex | undefined;
  /** `FencingTokens.highest` of its node. */
  readonly token?: number | undefined;
  /** The members whose processes it knows to have ended, while it waits for a leader or a cluster. */
  readonly gone?: readonly NodeId[] | undefined;
  /** Without a leader and a disk: true if it can never be elected. */
  readonly cannotLead?: boolean | undefined;
  /** True if it has no leader, and is waiting to replace the cluster that the witness names. */
  readonly isContending?: boolean | undefined;
  /** True if its latest request to the witness has succeeded. */
  readonly reachesWitness?: boolean | undefined;
  /** Present while it knows of another cluster. */
  readonly contest?: Contest | undefined;
  /** Its setting, which the survivors of a cluster follow too. */
  readonly recoverAfterMs?: number | undefined;
}

/**
 * The outcome of a probe.
 *
 * - vacant: the port is on this machine, and no process has it.
 * - foreign: it is not the address of a replica of this application.
 * - refused: nothing listens there, or a firewall rejects the connection.
 * - denied: the peer has another secret, or does not trust the certificate.
 * - silent: anything else. A replica may be running there.
 */
export type ProbeResult = Announcement | 'vacant' | 'foreign' | 'refused' | 'denied' | 'silent';

export const addressText = ({ host, port }: Address): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

export const isSameAddress = (one: Address, other: Address): boolean =>
  one.host === other.host && one.port === other.port;

/** The consensus listens on the port after the discovery port. Port 0 means no network at all. */
export const consensusAddress = ({ id, host, port }: Located): PeerAddress => ({
  id,
  host,
  port: port === 0 ? 0 : port + 1,
});

/** The inverse of `consensusAddress`. */
export const discoveryAddress = ({ id, host, port }: PeerAddress): Located => ({
  id,
  host,
  port: port === 0 ? 0 : port - 1,
});

/** Returns undefined unless `text` is a well-formed announcement. */
export function parseAnnouncement(text: string): Announcement | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  return isAnnouncement(value) ? value : undefined;
}

type Fields = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

const isBetween = (value: unknown, min: number, max: number): boolean =>
  typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;

const isText = (value: unknown): boolean =>
  typeof value === 'string' && value !== '' && value.length <= LIMITS.hostCharactersMax;

const isList = (value: unknown, max: number, isItem: (item: unknown) => boolean): boolean =>
  Array.isArray(value) && value.length <= max && value.every(isItem);

export const isNodeId = (value: unknown): value is NodeId => isBetween(value, 1, NODE_ID_MAX);

export function isLocated(value: unknown): boolean {
  if (!isObject(value)) return false;
  return isNodeId(value['id']) && isText(value['host']) && isBetween(value['port'], 0, 65_534);
}

export function isClusterName(value: unknown): value is ClusterName {
  if (!isObject(value)) return false;
  return (
    isText(value['id']) && isClusterList(value['replaces']) && isCount(value['inherited'] ?? 0)
  );
}

const isClusterList = (value: unknown): boolean =>
  isList(value, FORMATION_LIMITS.replacedMax, isText);

function isContest(value: unknown): boolean {
  if (!isObject(value)) return false;
  const { entries = 0, prevailsOver, yieldsTo } = value;
  return isCount(entries) && isClusterList(prevailsOver) && isClusterList(yieldsTo);
}

function isAnnouncement(value: unknown): value is Announcement {
  if (!isObject(value) || !isLocated(value)) return false;
  const { name, cluster, leader, peers, isRunning, isLeaving, isClosing, appliedIndex } = value;
  const {
    membersVersion = 0,
    token = 0,
    gone = [],
    cannotLead = false,
    isContending = false,
    reachesWitness = false,
    recoverAfterMs = 0,
  } = value;
  return (
    isText(name) &&
    typeof (value['confinedTo'] ?? '') === 'string' &&
    isCount(value['user'] ?? 0) &&
    (cluster === undefined || isClusterName(cluster)) &&
    (value['contest'] === undefined || isContest(value['contest'])) &&
    (leader === undefined || isLocated(leader)) &&
    isList(peers, FORMATION_LIMITS.addressesMax, isLocated) &&
    [isRunning, isLeaving, isClosing, cannotLead, isContending, reachesWitness].every(
      (flag) => typeof flag === 'boolean',
    ) &&
    isList(gone, FORMATION_LIMITS.addressesMax, isNodeId) &&
    [appliedIndex, membersVersion, token, recoverAfterMs].every((it) =>
      isBetween(it, 0, Number.MAX_SAFE_INTEGER),
    )
  );
}

import type { Given } from '@bellwether/basics';
import type { BackupsConfig, ConsensusTiming, GivenSettings } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import type { GroupId, HistoryBounds } from '@bellwether/storage';
import type { ListenConfig } from '../common/addresses.ts';
import type { LogSettings } from '../common/log/logger.ts';
import type { SecurityConfig } from '../tls/security-config.ts';

/** The settings of a node, whichever protocol it serves: complete, checked, with absolute paths. */
export interface NodeConfig extends GivenSettings {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly client: ClientListenConfig;
  /** TLS for clients, peers and the admin server. */
  readonly security?: SecurityConfig | undefined;
  /** Protects the peer port, unless that has certificates. See `withPeerSecret`. */
  readonly secret?: readonly string[] | undefined;
  readonly secretFile?: string | undefined;
  readonly allowPlaintext?: boolean | 'migrating' | undefined;
  /** Undefined when this node is the only member. */
  readonly peerListen: PeerListenConfig | undefined;
  /** The initial members, sorted by id, this node included. The log records later changes. */
  readonly members: readonly MemberConfig[];
  /** When set, `members` and `start` are discovered at startup. */
  readonly discovery?: DiscoveryConfig | undefined;
  /** founds: bootstrap a cluster. joins: wait to be added to an existing one. */
  readonly start: 'founds' | 'joins';
  /** Retention for point-in-time recovery. Defaults: HISTORY_DEFAULT. */
  readonly history?: Given<HistoryBounds> | undefined;
  readonly backups?: BackupsConfig | undefined;
  /** Named groups to create at startup unless they exist. */
  readonly groups?: readonly GroupConfig[] | undefined;
  /** Set only in the settings that a node derives for a named group. */
  readonly groupName?: string | undefined;
  readonly groupId?: GroupId | undefined;
  readonly admin: AdminConfig | undefined;
  readonly health?: ListenConfig | undefined;
  readonly metrics?: MetricsConfig | undefined;
  readonly timing: TimingConfig;
  readonly log: LogSettings;
}

/** The plaintext client listener. */
export interface ClientListenConfig extends Omit<ListenConfig, 'port'> {
  /** 0: any free port. undefined: clients connect over TLS only. */
  readonly port: number | undefined;
}

export interface PeerListenConfig extends ListenConfig {
  /** ifFree: a standalone node starts even if the port is in use. Default: 'always'. */
  readonly need?: 'always' | 'ifFree';
}

export interface AdminConfig extends ListenConfig {
  readonly address: string;
  /** The URL prefix of the commands, with a leading slash and no trailing one. */
  readonly commandPath: string;
  /** The callers that may request changes, such as a leadership transfer. */
  readonly changes: 'local' | 'anywhere' | 'nowhere';
  /** The callers that may download a backup. Default: 'local'. */
  readonly snapshot?: AdminConfig['changes'] | undefined;
  /** The callers that may restore a backup. Default: 'local', or 'nowhere' if `changes` is. */
  readonly restore?: AdminConfig['changes'] | undefined;
  /** Whether dashboard users may edit data, with their own permissions. Default: 'refused'. */
  readonly edits?: 'refused' | 'allowed' | undefined;
  /** Host names of the dashboard, in addition to those that the node knows as its own. */
  readonly names?: readonly string[] | undefined;
}

export interface MemberConfig {
  readonly id: NodeId;
  readonly role: 'voter' | 'learner';
  /** The name or address at which peers reach this member. */
  readonly host: string;
  /** The peer port; 0 for a standalone node. */
  readonly port: number;
  /** Used only in reports; undefined when not configured. */
  readonly clientPort: number | undefined;
  /** Used only in reports. Default: all interfaces. */
  readonly clientAddress?: string | undefined;
  /** ZooKeeper's election port. It is reported back as configured; nothing listens on it. */
  readonly electionPort?: number | undefined;
  /** Election priority: higher is preferred, and 0 never starts an election. Default: 1. */
  readonly priority?: number | undefined;
  /** Applies until the member runs and reports its own zone. */
  readonly zone?: string | undefined;
}

/** Member discovery through DNS. */
export interface DiscoveryConfig {
  /** A name with SRV records for the client ports, or with the addresses of all nodes. */
  readonly name: string;
  /** The number of initial members; undefined: this node never bootstraps a cluster. */
  readonly founders: number | undefined;
  /** The same on all nodes. */
  readonly peerPort: number;
  /** The behaviour of a voter that has lost its data while the others have no leader. */
  readonly emptyVoter: 'waits' | 'starts';
}

export type TimingConfig = ConsensusTiming;

/** The Prometheus listener. */
export interface MetricsConfig extends ListenConfig {
  /** A prefix for the protocol's metric names, which have none of their own. */
  readonly prefix: string;
  /** Whether the process's memory and CPU metrics are exported. */
  readonly process: 'included' | 'excluded';
  /** The number of named groups that have detailed series. */
  readonly groupsMax: number;
  /** basic: each further group still has four series. */
  readonly otherGroups: 'basic' | 'none';
}

/** A named group that the cluster should have. */
export interface GroupConfig {
  readonly name: string;
  /** Its client port. Default: a free one. */
  readonly port?: number | undefined;
  /** The nodes that hold its replicas. Default: all members. */
  readonly nodes?: readonly NodeId[] | undefined;
}

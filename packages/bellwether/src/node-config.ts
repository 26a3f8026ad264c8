import type { LogRetention, ScrubPace, Placement } from '@bellwether/cluster';
import type { NodeId } from '@bellwether/raft';
import type { GroupId, HistoryBounds } from '@bellwether/storage';
import type { LogSettings } from './logger.ts';
import type { SecurityConfig } from './security/security-config.ts';
import type { DigestConfig } from './server/connections/digest-scheme.ts';

/** Where to listen. `address` undefined: on every interface. */
export interface ListenConfig {
  readonly address: string | undefined;
  /** 0: any free port. */
  readonly port: number;
}

/** Where clients are accepted in clear. */
export interface ClientListenConfig extends Omit<ListenConfig, 'port'> {
  /** 0: any free port. undefined: nowhere; then they come by TLS. */
  readonly port: number | undefined;
}

/**
 * What a read shows. sequential: the node's own state, which may lag, as in ZooKeeper. linearizable: every
 * write that was acknowledged to anybody before the read was sent.
 */
export const READ_GUARANTEES = ['sequential', 'linearizable'] as const;
export type ReadGuarantee = (typeof READ_GUARANTEES)[number];

/** Where the other nodes are awaited. */
export interface PeerListenConfig extends ListenConfig {
  /** ifFree: a node that is alone goes on when this can't be had. 'always' when absent. */
  readonly need?: 'always' | 'ifFree';
}

/** Where operators ask by HTTP. */
export interface AdminConfig extends ListenConfig {
  readonly address: string;
  /** Path below which the commands are; starts with a slash and does not end with one. */
  readonly commandPath: string;
  /** From where the node may be told to do something: only from this machine, from anywhere, never. */
  readonly changes: 'local' | 'anywhere' | 'nowhere';
  /** From where a backup may be fetched; 'local' when absent. */
  readonly snapshot?: AdminConfig['changes'] | undefined;
  /** From where one may be restored; when absent 'local', or 'nowhere' where `changes` says so. */
  readonly restore?: AdminConfig['changes'] | undefined;
  /** Whether znodes can be changed in the dashboard, with the rights of whoever logged in; 'refused' when absent. */
  readonly edits?: 'refused' | 'allowed' | undefined;
  /** Names under which people reach the dashboard, besides those that the node knows of itself. */
  readonly names?: readonly string[] | undefined;
}

/** A member of the cluster as the settings name it; this node is among them. */
export interface MemberConfig {
  readonly id: NodeId;
  readonly role: 'voter' | 'learner';
  /** Name or address under which the other nodes reach it. */
  readonly host: string;
  /** Port for the other nodes; 0 when it is the only member. */
  readonly port: number;
  /** Only for reports (`stat`, `/zookeeper/config`); undefined when the settings don't say. */
  readonly clientPort: number | undefined;
  /** The same; every address when there is none. */
  readonly clientAddress?: string | undefined;
  /** ZooKeeper's second port, kept for those who wrote it; nothing listens there. */
  readonly electionPort?: number | undefined;
  /** Higher leads rather; 0 never of its own accord; 1 when absent. */
  readonly priority?: number | undefined;
  /** Its zone, until it runs and says so itself. */
  readonly zone?: string | undefined;
}

/** How a node finds the others in DNS. */
export interface DiscoveryConfig {
  /** The name of SRV records with the ports for clients, or with the addresses of all nodes. */
  readonly name: string;
  /** With so many nodes a new cluster begins; undefined: this node founds none. */
  readonly founders: number | undefined;
  /** The same on all nodes. */
  readonly peerPort: number;
  /** What a voter that has lost its data does while the others have no leader. */
  readonly emptyVoter: 'waits' | 'starts';
}

/** Session timeouts are negotiated into this range. timeoutMsMin <= timeoutMsMax. */
export interface SessionConfig {
  readonly timeoutMsMin: number;
  readonly timeoutMsMax: number;
}

export interface LimitsConfig {
  /** Client connections from one address; 0: no limit of its own. */
  readonly connectionsPerAddressMax: number;
  /** Client connections of this node. */
  readonly connectionsMax: number;
  /** The longest request and the longest reply, in bytes (ZooKeeper's jute.maxbuffer). */
  readonly frameBytesMax: number;
  /** Requests of all connections that may wait (ZooKeeper's globalOutstandingLimit). */
  readonly outstandingMax: number;
  /** Watches that one session may have on this node; 0: no limit. */
  readonly watchesPerSessionMax: number;
  /** Whether the hard limits of quotas stop requests through this node (enforceQuota). */
  readonly quotas: 'enforced' | 'reported';
  /** How often the leader looks for containers and TTL nodes that are to go. */
  readonly containerCheckMs: number;
  /** A container that never had children goes after this long; 0: never. */
  readonly containerNeverUsedMsMax: number;
}

/** The consensus core's clock. heartbeatTicks < electionTicksMin. */
export interface TimingConfig {
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  readonly electionTicksMin: number;
  /** Each election timeout is drawn from [electionTicksMin, electionTicksMin + electionTicksSpread). */
  readonly electionTicksSpread: number;
  /** A silent leader is suspected after a time within these bounds, in ms. silenceMsMin <= silenceMsMax. */
  readonly silenceMsMin: number;
  readonly silenceMsMax: number;
}

/** Where Prometheus asks. */
export interface MetricsConfig extends ListenConfig {
  /** In front of ZooKeeper's names, which have none. */
  readonly prefix: string;
  /** Whether memory and processor time of the process are told too. */
  readonly process: 'told' | 'leftOut';
}

/** What is written to the audit log beyond what ZooKeeper's has. */
export type AuditEvents = 'logins' | 'sessions' | 'admin';

/** Where it is written who changed what. */
export interface AuditConfig {
  /** Absolute. */
  readonly file: string;
  /** text: ZooKeeper's lines. json: one object a line. */
  readonly format: 'text' | 'json';
  /** A longer file is put aside as `file.1`. */
  readonly fileBytesMax: number;
  /** Files that are kept besides. */
  readonly filesKept: number;
  readonly events: readonly AuditEvents[];
}

/** Scheduled backups of the whole cluster. */
export interface BackupsConfig {
  /** Absolute; on the node that leads when a backup is due. */
  readonly directory: string;
  readonly everyMs: number;
  /** How many stay in the directory. */
  readonly keep: number;
}

/** A named group that the cluster is to have. */
export interface GroupConfig {
  readonly name: string;
  /** For its clients; a free one when undefined. */
  readonly port?: number | undefined;
  /** Where it lives; on all members when undefined. */
  readonly nodes?: readonly NodeId[] | undefined;
}

/** Everything that a server is started from: complete, checked, paths absolute. */
export interface NodeConfig {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** Absolute; created when it is not there. */
  readonly dataDir: string;
  /** For the log alone, absolute; it is in `dataDir` when undefined. */
  readonly dataLogDir?: string | undefined;
  readonly client: ClientListenConfig;
  /** TLS, for those with whom this node has it. */
  readonly security?: SecurityConfig | undefined;
  /** For the other nodes; undefined when this is the only member. */
  readonly peerListen: PeerListenConfig | undefined;
  /**
   * In order of their ids, at least this node itself: those with which the cluster begins. Later its log
   * says who they are.
   */
  readonly members: readonly MemberConfig[];
  /** With it, `members` and `start` are found out when the node starts. */
  readonly discovery?: DiscoveryConfig | undefined;
  /** 'joins': the cluster exists, and this node waits until it is made a member. */
  readonly start: 'founds' | 'joins';
  /** 'all': no empty founder is elected before all were heard, since one may have an import. */
  readonly firstElection?: 'majority' | 'all' | undefined;
  /** After this long a dead voter is removed by itself, where enough are left; undefined: never. */
  readonly removeDeadAfterMs: number | undefined;
  /** After so long a dead voter changes roles with a learner of its zone; undefined: never. */
  readonly replaceDeadAfterMs?: number | undefined;
  /** When snapshots are taken, and how much log is kept; DEFAULT_RETENTION for what is absent. */
  readonly retention?: { readonly [Key in keyof LogRetention]?: number | undefined } | undefined;
  /** False: the node stops, or refuses to start, instead of repairing itself. True when absent. */
  readonly selfRepair?: boolean | undefined;
  /** How much is kept for point-in-time recovery; HISTORY_DEFAULT for what is absent. */
  readonly history?: { readonly [Key in keyof HistoryBounds]?: number | undefined } | undefined;
  /** undefined: none are scheduled. */
  readonly backups?: BackupsConfig | undefined;
  /** The pace of the background check of the files; DEFAULT_SCRUB for what is absent. */
  readonly scrub?: { readonly [Key in keyof ScrubPace]?: number | undefined } | undefined;
  /** What this node fails together with; undefined: that of its entry in `members`, if any. */
  readonly zone?: string | undefined;
  /** Whether clients who may write /zookeeper/config can change the members by reconfig. */
  readonly reconfig: 'refused' | 'allowed';
  /** Whether clients that allow it are served while there is no quorum. */
  readonly readOnly: 'refused' | 'served';
  /** 'sequential' when absent. */
  readonly reads?: ReadGuarantee | undefined;
  /** One more port for clients, on which reads are linearizable; it has the address and TLS of the main one. */
  readonly linearizablePort?: number | undefined;
  /** Whom a crowded node sends to others: clients that offer to go (when absent), idle ones too, nobody. */
  readonly spread?: 'willing' | 'idle' | 'off' | undefined;
  /** Created at the start where the cluster has none of that name. */
  readonly groups?: readonly GroupConfig[] | undefined;
  /** Whether this node hands over groups to even out the load; 'spread' when absent. */
  readonly placement?: Placement | undefined;
  /** Only in the settings that a node derives for one of its groups. */
  readonly groupName?: string | undefined;
  readonly groupId?: GroupId | undefined;
  /** Passwords of scheme digest: the same on all nodes. */
  readonly digest: DigestConfig;
  /** By one of these a client has to prove who it is; it need not when there are none. */
  readonly requiredSchemes?: readonly string[] | undefined;
  /** Passwords by name of clients that prove themselves by SASL DIGEST-MD5. */
  readonly saslUsers: ReadonlyMap<string, string>;
  /** Those of them whom no ACL restricts. */
  readonly saslSuperUsers?: readonly string[] | undefined;
  /** Whether a client whose login by SASL failed may go on as nobody; it may not when absent. */
  readonly saslFailures?: 'end' | 'goOn' | undefined;
  /** The HTTP server for operators; undefined: there is none. */
  readonly admin: AdminConfig | undefined;
  /** Where machines ask by HTTP how the node is; undefined: nowhere. */
  readonly health?: ListenConfig | undefined;
  /** undefined: nowhere. */
  readonly metrics?: MetricsConfig | undefined;
  /** undefined: there is no audit log. */
  readonly audit?: AuditConfig | undefined;
  readonly session: SessionConfig;
  readonly limits: LimitsConfig;
  readonly timing: TimingConfig;
  /** Four-letter words that are answered, lower case; the wildcard is already spelled out. */
  readonly fourLetterWords: readonly string[];
  readonly log: LogSettings;
}

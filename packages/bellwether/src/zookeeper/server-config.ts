import type { NodeConfig } from '../node/node-config.ts';
import type { DigestConfig } from './connections/digest-scheme.ts';

/** The settings of a node that serves ZooKeeper's protocol. */
export interface ServerConfig extends NodeConfig {
  /** Whether clients that may write /zookeeper/config can change the membership. */
  readonly reconfig: 'refused' | 'allowed';
  /** Whether read-only clients are served while there is no quorum. */
  readonly readOnly: 'refused' | 'served';
  /** Default: 'sequential'. */
  readonly reads?: ReadGuarantee | undefined;
  /** An extra client port for linearizable reads, with the address and TLS of the main port. */
  readonly linearizablePort?: number | undefined;
  /** The clients that an overloaded node moves: those that opt in (default), idle ones too, none. */
  readonly spread?: 'willing' | 'idle' | 'off' | undefined;
  readonly digest: DigestConfig;
  /** A client must authenticate with one of these schemes, if there are any. */
  readonly requiredSchemes?: readonly string[] | undefined;
  /** SASL DIGEST-MD5 passwords by user name. */
  readonly saslUsers: ReadonlyMap<string, string>;
  /** The SASL users that bypass ACLs. */
  readonly saslSuperUsers?: readonly string[] | undefined;
  /** After a failed SASL login: disconnect (default), or continue unauthenticated. */
  readonly saslFailures?: 'end' | 'goOn' | undefined;
  readonly audit?: AuditConfig | undefined;
  readonly session: SessionConfig;
  readonly limits: LimitsConfig;
  /** The whitelist, in lower case and with the wildcard expanded. */
  readonly fourLetterWords: readonly string[];
}

/**
 * - sequential: a read shows the node's own state, which may lag, as in ZooKeeper.
 * - linearizable: a read shows every write that was acknowledged before it was sent.
 */
export const READ_GUARANTEES = ['sequential', 'linearizable'] as const;
export type ReadGuarantee = (typeof READ_GUARANTEES)[number];

/** Session timeouts are negotiated into this range. timeoutMsMin <= timeoutMsMax. */
export interface SessionConfig {
  readonly timeoutMsMin: number;
  readonly timeoutMsMax: number;
}

export interface LimitsConfig {
  /** Client connections from one address; 0: unlimited. */
  readonly connectionsPerAddressMax: number;
  /** Client connections of this node. */
  readonly connectionsMax: number;
  /** The size limit of a request and of a reply (ZooKeeper's jute.maxbuffer). */
  readonly frameBytesMax: number;
  /** Outstanding requests of all connections (ZooKeeper's globalOutstandingLimit). */
  readonly outstandingMax: number;
  /** Watches of one session on this node; 0: unlimited. */
  readonly watchesPerSessionMax: number;
  /** The memory for the trees of all groups; 0: unlimited. Default: a share of the node's memory. */
  readonly memoryQuotaBytes?: number | undefined;
  /** Whether hard quotas reject requests through this node (ZooKeeper's enforceQuota). */
  readonly quotas: 'enforced' | 'reported';
  /** The interval at which the leader deletes empty containers and expired TTL znodes. */
  readonly containerCheckMs: number;
  /** A container that never had children is deleted after this long; 0: never. */
  readonly containerNeverUsedMsMax: number;
}

/** Optional audit events that ZooKeeper does not have. */
export type AuditEvents = 'logins' | 'sessions' | 'admin';

export interface AuditConfig {
  readonly file: string;
  /** text: ZooKeeper's lines. json: one object per line. */
  readonly format: 'text' | 'json';
  /** A larger file is rotated to `file.1`. */
  readonly fileBytesMax: number;
  /** The number of rotated files to keep. */
  readonly filesKept: number;
  readonly events: readonly AuditEvents[];
}

/* The JSON that a node sends to the page. It is produced by the server's dashboard routes. */

/** A node's view of itself and the cluster. */
export interface NodeView {
  readonly node: number;
  readonly mode: 'leader' | 'follower' | 'observer' | 'standalone' | 'read-only' | null;
  readonly leader: number | null;
  readonly term: number;
  readonly leadingSinceMs: number | null;
  readonly voters: readonly number[];
  readonly applied: number;
  readonly peers: readonly PeerSeen[];
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number } | null;
  readonly certificateDaysLeft?: number | null;
}

export interface PeerSeen {
  readonly node: number;
  readonly connected: boolean;
  /** Null if nothing has ever been received from the peer. */
  readonly silentMs: number | null;
}

/** The `node` event, sent every second and on every change. */
export interface LiveNode {
  readonly atMs: number;
  readonly view: NodeView;
  readonly health: {
    readonly nodes: readonly { readonly node: number; readonly commit: number }[];
  } | null;
  readonly load: readonly number[];
  readonly failovers: number;
}

export interface NodeHealth {
  readonly node: number | null;
  readonly clients: string | null;
  readonly role: 'voter' | 'learner' | null;
  readonly phase: 'member' | 'joins' | 'leaves' | null;
  readonly state: 'serving' | 'waiting' | 'heard' | 'silent' | 'unknown';
  readonly mode: string | null;
  readonly behind: number | null;
  readonly reason: string | null;
}

export interface Problem {
  readonly what: string;
  readonly advice: string;
}

export interface ClusterHealth {
  readonly status: 'well' | 'impaired' | 'down';
  readonly leader: { readonly node: number | null; readonly sinceMs: number | null } | null;
  readonly nodes: readonly NodeHealth[];
  readonly voters: number;
  readonly votersAlive: number;
  readonly tolerance: number;
  readonly problems: readonly Problem[];
}

export interface NodeSeen {
  readonly node: number;
  readonly version: string | null;
  readonly answerMs: number | null;
  readonly view: NodeView;
  readonly pages: { readonly host: string; readonly port: number } | null;
}

/** The `cluster` event, which combines the reports of all nodes. */
export interface ClusterSeen {
  readonly health: ClusterHealth;
  readonly nodes: readonly NodeSeen[];
}

export const PHASES = ['suspect', 'confirm', 'elect', 'catchUp', 'serve'] as const;
export type Phase = (typeof PHASES)[number];
export type PhasesMs = Readonly<Record<Phase, number>>;

export interface Failover {
  readonly number: number;
  readonly beganAtMs: number;
  readonly cause:
    'start' | 'connection closed' | 'silence' | 'stall' | 'transfer' | 'lost quorum' | 'campaign';
  readonly oldLeaderId: number;
  readonly newLeaderId: number;
  readonly newTerm: number;
  readonly phasesMs: PhasesMs;
  readonly totalMs: number;
}

export interface Failovers {
  readonly node: number;
  readonly noLeader?: -1;
  readonly failovers: readonly Failover[];
}

export interface Outlook {
  readonly failovers: readonly {
    readonly kind: 'crash' | 'silence' | 'handover';
    readonly phasesMs: PhasesMs;
    readonly meanMs: number;
    readonly p99Ms: number;
  }[];
  readonly plannedAvailability: number;
  readonly measuredAvailability: number;
  readonly measuredMs: number;
  readonly downMs: number;
}

export interface LoadRows {
  readonly stepMs: number;
  readonly rows: readonly (readonly number[])[];
}

export interface LoadReport {
  readonly fields: readonly string[];
  readonly recent: LoadRows;
  readonly hour: LoadRows;
}

export interface ChildRow {
  readonly name: string;
  readonly children: number;
  readonly dataLength: number;
  readonly ephemeral: boolean;
}

export interface ChildrenPage {
  readonly path: string;
  readonly total: number;
  readonly children: readonly ChildRow[];
  readonly more: number;
}

export interface Acl {
  readonly perms: number;
  readonly scheme: string;
  readonly id: string;
}

export interface ZnodeShown {
  readonly path: string;
  /** Base64, or null if the znode has no data. */
  readonly data: string | null;
  readonly stat: {
    readonly czxid: number;
    readonly mzxid: number;
    readonly pzxid: number;
    readonly ctime: number;
    readonly mtime: number;
    readonly version: number;
    readonly cversion: number;
    readonly aversion: number;
    readonly dataLength: number;
    readonly numChildren: number;
  };
  readonly acls: readonly Acl[] | null;
  readonly owner: { readonly session: number; readonly node: number | null } | null;
}

export interface SearchResult {
  readonly paths: readonly string[];
  readonly looked: number;
  readonly complete: boolean;
}

export interface SessionRow {
  readonly id: number;
  readonly node: number;
  readonly timeoutMs: number;
  readonly ephemerals: number;
  readonly client: {
    readonly address: string;
    readonly sinceMs: number;
    readonly watches: number;
    readonly requests: number;
    readonly lastOperation: string;
    readonly latencyMsMean: number;
  } | null;
}

export interface SessionsPage {
  readonly total: number;
  readonly sessions: readonly SessionRow[];
  readonly more: number;
}

/** The user's identity at this node, and the changes that the node allows. */
export interface Who {
  readonly identities: readonly { readonly scheme: string; readonly id: string }[];
  readonly edits: boolean;
  /** The reason why administrative changes are denied, or null if they are allowed. */
  readonly changes: string | null;
}

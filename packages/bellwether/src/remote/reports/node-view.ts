import type { DatedCertificate } from '@bellwether/basics';
import type { DiskStatus, DivergenceStatus, LinkStatus, RepairStatus } from '@bellwether/cluster';
import type { AddressFault } from '@bellwether/cluster';
import type { BackupStatus, Stall } from '@bellwether/cluster/internal';
import type { Term } from '@bellwether/raft';
import type { DiskSpace } from '../../common/disk-space.ts';
import type { ZoneLayout } from '../cluster-check/zone-layout.ts';
import type { GroupReport } from './group-report.ts';
import type { QuotaView, ReachedLimit } from './quota-view.ts';

/**
 * A node's state and its view of the cluster: the answer to the four-letter word and the admin
 * command `view`. Cluster-wide reports combine the views of all nodes. Node ids are server ids.
 */
export interface NodeView {
  readonly node: number;
  /** null while the node is not serving. */
  readonly mode: ServerMode | null;
  /** Present while it is not serving because it lacks committed entries. */
  readonly isCatchingUp?: true;
  /** null while no leader is known. */
  readonly leader: number | null;
  readonly term: Term;
  /** When this node became the leader, in ms since 1970 by its own clock; null on a follower. */
  readonly leadingSinceMs: number | null;
  /** The members in the format of /zookeeper/config; empty for a standalone node. */
  readonly configuration: string;
  /** In a cluster of one: its member, in the same format. Absent in older releases. */
  readonly soleMember?: string;
  /** Removed members that still take part, in the same format. */
  readonly leaving: string;
  /** In a cluster that was moved or cloned: the members at their present addresses, likewise. */
  readonly present?: string;
  /** Its configured ports, which the members may not list. Absent in older releases. */
  readonly clientPorts?: { readonly plain: number | null; readonly tls: number | null };
  /** The current voters. A joining member votes only once it has caught up. */
  readonly voters: readonly number[];
  /** The index of the last applied entry. */
  readonly applied: number;
  /** The zxid of that entry, which exceeds the index after a restore. Absent in older releases. */
  readonly zxid?: number;
  readonly peers: readonly PeerView[];
  /** The peers connected in plaintext; null when this node has no TLS. */
  readonly peersInClear: readonly number[] | null;
  /** The reason why the node runs but makes no progress. */
  readonly stall: Stall | null;
  /** The data or the log file system, whichever has less free space; null when unknown. */
  readonly disk: DiskSpace | null;
  /** Its data or log directory, if it may not create files there. Its open files still work. */
  readonly unwritable?: string;
  /** Present if its peer port is not the one in the member list: both ports, and the remedy. */
  readonly portMismatch?: string;
  /** Present if its configuration lists nodes that were never added: the commands that add them. */
  readonly unaddedPeers?: string;
  /** Present while it waits for the cluster of a listed peer to add it: the remedy. */
  readonly howToAdd?: string;
  /** The limits that all groups of the node share. Absent in older releases. */
  readonly quotas?: readonly QuotaView[];
  /** Of all groups of the node. Absent when there are none. */
  readonly reachedLimits?: readonly ReachedLimit[];
  /** The resident memory of a server's two processes, and its limit. Absent in older releases. */
  readonly memory?: { readonly bytes: number; readonly bytesMax: number };
  readonly admin: AdminAddress | null;
  /** Days until its first certificate expires; null without TLS, absent in older releases. */
  readonly certificateDaysLeft?: number | null;
  /** Certificates that expire within 30 days. Absent when there are none. */
  readonly expiring?: readonly CertificateExpiry[];
  /** Why its changed key files would not work after a restart, as `file: fault: remedy`. */
  readonly keyFault?: string;
  /** The zones of the members. Absent in older releases. */
  readonly layout?: ZoneLayout;
  /** The number of named groups on this node that are not serving. Absent when 0. */
  readonly groupsWaiting?: number;
  /** The named group that this view describes. Absent for the default group. */
  readonly group?: string;
  /** Absent unless this node has a backup schedule. */
  readonly backups?: BackupStatus;
  /** A directory with ZooKeeper data that was never imported. */
  readonly unimportedData?: string;
  /** Absent in older releases. */
  readonly history?: HistoryView;
  /** Absent unless the node is repairing itself or needs a repair. */
  readonly repair?: RepairView;
  /** Present while the replicas of a database or state machine differ. */
  readonly divergence?: DivergenceStatus;
  /** Absent unless the node has a witness. */
  readonly witness?: WitnessReport;
  /** The repairs of up to 20 named groups. */
  readonly groupRepairs?: readonly (RepairView & { readonly group: string })[];
  /** The time since the node last had a serving leader. Absent while it has one. */
  readonly leaderlessMs?: number;
  /** True while the node's consensus has stopped reporting. The node then has no leader. */
  readonly isConsensusSilent?: boolean;
  /** Present only while the node waits in discovery, and so belongs to no cluster. */
  readonly waitsFor?: string;
}

/** Why a node has yet to start. */
export type StartingCode =
  'starting' | 'discovering' | 'diskFull' | 'noDescriptors' | 'unresolvedName';

/** The answer of a node that has no view yet. */
export interface Starting {
  readonly code: StartingCode;
  readonly text: string;
}

/** The view as it is sent. The default group adds all named groups, unless its release is older. */
export interface FullView extends NodeView {
  readonly groups?: readonly GroupReport[];
}

/** A peer of the queried node. It has neither groups nor a view if its service has not answered. */
export interface RelayedReport {
  readonly node: number;
  readonly groups?: readonly GroupReport[] | undefined;
  /** Absent in older releases. */
  readonly view?: NodeView | undefined;
}

/**
 * The four-letter word that returns `{ peers: RelayedReport[], unanswered: number[] }`. It is enabled
 * with `view`.
 */
export const PEER_GROUPS_WORD = 'grps';

/** read-only: there is no quorum, and read-only clients are served from the local state. */
export type ServerMode = 'leader' | 'follower' | 'observer' | 'standalone' | 'read-only';

/** One group's use of the witness. Fields that do not apply are left out. */
export interface PairReport {
  /** The group has two voters, and either could continue without the other. */
  readonly isArmed?: true;
  /** Why this node, which has lost the other of two voters, does not continue alone. */
  readonly refusal?: string;
}

export interface WitnessReport extends PairReport {
  readonly description: string;
  /** Why this node cannot use the witness. */
  readonly problem?: string;
}

export interface AdminAddress {
  readonly host: string;
  readonly port: number;
  /** The URL prefix of the commands. */
  readonly path: string;
}

export interface PeerView {
  readonly node: number;
  /** Also true while other nodes relay the messages. */
  readonly connected: boolean;
  /** The time since its last heartbeat; null if there was none. */
  readonly silentMs: number | null;
  /** Its commit index in that heartbeat. Absent in older releases. */
  readonly committed?: number | null;
  /** Present if its heartbeat reports a disk that is full or does not answer. */
  readonly hasStuckDisk?: boolean;
  /** Present on the leader if the peer runs, but does not answer at its address in the list. */
  readonly addressFault?: AddressFault;
  /** The other node that has answered at its peer address, if any. */
  readonly answeredBy?: number;
  /** Absent if either node's release does not report on its links. */
  readonly link?: LinkView;
}

export interface LinkView {
  readonly state: LinkStatus['state'];
  /** The nodes that relay the messages, nearest first. */
  readonly via: readonly number[];
  /** The lowest recent round trip of the direct connection; null if it is unknown. */
  readonly roundTripMs: number | null;
  /** Why the latest handshake with the peer failed, if this node has dialled it. */
  readonly refusal?: string;
  /** The peer's own relayed links, as it reports them. Absent if there are none. */
  readonly detours?: readonly { readonly to: number; readonly via: readonly number[] }[];
}

/** A certificate or revocation list that expires soon. */
export interface CertificateExpiry {
  readonly use: DatedCertificate['use'];
  readonly subject: string;
  readonly daysLeft: number;
  /** It should have been renewed by now. */
  readonly isOverdue: boolean;
}

/** The history that a node holds, and the members that it rejects for holding another. */
export interface HistoryView {
  readonly id: string | null;
  readonly description: string;
  readonly foreign: readonly { readonly node: number; readonly description: string }[];
  /** Absent in older releases. */
  readonly disk?: DiskStatus;
  /** Present if it would bootstrap alone on an empty disk, although the cluster has grown. */
  readonly mayStartAlone?: true;
}

export type RepairView = Pick<RepairStatus, 'cause' | 'finding' | 'phase' | 'message'>;

export type { BackupStatus };

import type { InstallSnapshot, LogIndex, Message, NodeId, Term } from '@bellwether/raft';
import type { Vitals } from '../detection/vitals.ts';

/** Commands on their way to the leader of `term`. */
export interface ForwardCommands {
  readonly type: 'ForwardCommands';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
  /** The sender has seen the committed log up to here: none of the commands is in it. */
  readonly seenIndex: LogIndex;
  readonly batch: Uint8Array;
}

/** From one service thread to another; best effort. */
export interface ServiceMessage {
  readonly type: 'ServiceMessage';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly bytes: Uint8Array;
}

/** Says who the members are, beside the log; best effort, said again (see members-message.ts). */
export interface MembersMessage {
  readonly type: 'MembersMessage';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly bytes: Uint8Array;
}

/** How the sender is. Best effort; only the newest counts. */
export interface VitalsMessage {
  readonly type: 'Vitals';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly vitals: Vitals;
  /** What time it is in the cluster, ms since 1970 (see LogTime); undefined when the sender does not know. */
  readonly timeMs?: number | undefined;
}

/** The sender's SelfReport, to the leader. Best effort; repeated until the log has it. */
export interface ZoneMessage {
  readonly type: 'Zone';
  readonly from: NodeId;
  readonly to: NodeId;
  /** Empty: in none. */
  readonly zone: string;
  /** Absent from older releases, and where the state machine declares none. */
  readonly stateMachineVersion?: number | undefined;
}

/** What the named groups of one node say to those of another (see groups/bundle.ts). */
export interface GroupsMessage {
  readonly type: 'Groups';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly bytes: Uint8Array;
}

/** An identity claim, inquiry or report (see history/history-message.ts). Older releases ignore it. */
export interface HistoryMessage {
  readonly type: 'History';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly bytes: Uint8Array;
}

/** Asks for a snapshot within these indexes, inclusive. Best effort; repeated until one comes. */
export interface SnapshotRequest {
  readonly type: 'SnapshotRequest';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly indexMin: LogIndex;
  readonly indexMax: LogIndex;
}

/** Opens the connection on which a snapshot travels. */
export interface SnapshotOffer extends InstallSnapshot {
  /** Absent for the group without a name. */
  readonly group?: number;
}

/** What travels between two nodes besides snapshots. */
export type PeerMessage =
  | Message
  | ForwardCommands
  | ServiceMessage
  | MembersMessage
  | VitalsMessage
  | ZoneMessage
  | GroupsMessage
  | HistoryMessage
  | SnapshotRequest;

import type { NodeId } from '@bellwether/raft';

/** What a line for the log is about. */
export type LogNoteEvent =
  | 'aloneWithoutPort'
  | 'damageFound'
  | 'deadNodeRemoved'
  | 'deadNodeReplaced'
  | 'diskFull'
  | 'diskHasSpace'
  | 'fileDamaged'
  | 'fileRepaired'
  | 'founderAwaited'
  | 'historyConflict'
  | 'identityStored'
  | 'leaderSuspected'
  | 'logRepaired'
  | 'logRestarted'
  | 'membersChanged'
  | 'peerConnected'
  | 'peerLost'
  | 'peerMisunderstood'
  | 'peerRefused'
  | 'peerTls'
  | 'peerUnreachable'
  | 'repairBlocked'
  | 'repairDone'
  | 'repairProgress'
  | 'rebuilding'
  | 'rebuilt'
  | 'slowFlush'
  | 'snapshotFailed'
  | 'snapshotMoved'
  | 'stalled'
  | 'waitingForLock'
  | 'waitingForName'
  | 'zoneRecorded';

/** The same in a form that a program can use, so that a server can write its own line. */
export interface LogNote {
  readonly event: LogNoteEvent;
  readonly peer?: NodeId;
  /** `host:port` */
  readonly address?: string;
  readonly reason?: string;
  /** How long it took. */
  readonly ms?: number;
  /** Size of the log. */
  readonly bytes?: number;
}

/** Takes a line for the log. */
export type OnEvent = (text: string, note: LogNote) => void;

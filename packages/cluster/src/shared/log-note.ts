import type { NodeId } from '@bellwether/raft';

export type LogNoteEvent =
  | 'aloneWithoutPort'
  | 'clusterMoved'
  | 'damageFound'
  | 'deadNodeRemoved'
  | 'deadNodeReplaced'
  | 'diskFull'
  | 'diskHasSpace'
  | 'diskOutdated'
  | 'fileDamaged'
  | 'fileRepaired'
  | 'filesLost'
  | 'filesWrittenBack'
  | 'founderAwaited'
  | 'historyConflict'
  | 'identityStored'
  | 'leaderSuspected'
  | 'linkRecovered'
  | 'linkRelayed'
  | 'logRepaired'
  | 'logRestarted'
  | 'mayStartAlone'
  | 'membersChanged'
  | 'notAdded'
  | 'peerConnected'
  | 'peerLost'
  | 'peerMisunderstood'
  | 'peerRefused'
  | 'peerTls'
  | 'peerUnreachable'
  | 'portOpened'
  | 'portUnavailable'
  | 'repairBlocked'
  | 'repairDone'
  | 'repairProgress'
  | 'rebuilding'
  | 'rebuilt'
  | 'slowFlush'
  | 'snapshotFailed'
  | 'snapshotMoved'
  | 'stalled'
  | 'betterLeader'
  | 'waitingForLock'
  | 'waitingForName'
  | 'consensusSilent'
  | 'consensusResumed'
  | 'continuedAlone'
  | 'witnessRefused'
  | 'witnessFailed'
  | 'witnessRecovered'
  | 'wrongAddress'
  | 'zoneRecorded';

/** The structured form of a log message, from which a server writes its own line. */
export interface LogNote {
  readonly event: LogNoteEvent;
  readonly peer?: NodeId;
  /** `host:port` */
  readonly address?: string;
  readonly reason?: string;
  /** The `finding` of a repair. */
  readonly finding?: string;
  /** Duration. */
  readonly ms?: number;
  /** Size of the log. */
  readonly bytes?: number;
}

/** Receives a log message. */
export type OnEvent = (text: string, note: LogNote) => void;

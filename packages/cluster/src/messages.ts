import type { Given, KeyMaterial } from '@bellwether/basics';
import type { LogIndex, NodeId, ReadBasis, RequestId } from '@bellwether/raft';
import type { Failover } from './failover/failover.ts';
import type { LogNote } from './log-note.ts';
import type { MembersChange, MembersOutcome } from './membership/members.ts';
import type { Leadership, NodeStatus, Outage, Recovered, TransferOutcome } from './service.ts';
import { isError, traitsOf, type ErrorTraits } from './traits.ts';

/*
 * What the service and the consensus say to each other, whatever lies between them: a process
 * boundary, a thread's, or the simulator's queue of events. Messages arrive in the order in which
 * they were posted.
 */

/** Asks the consensus to renew a SharedHold whenever this node leads. */
export interface HoldRequest {
  readonly memory: SharedArrayBuffer;
  /** How long a confirmation is valid, from the moment at which it was requested. */
  readonly holdMs: number;
  /** Between a confirmation and the next request. */
  readonly intervalMs: number;
}

/** What the service asks of a consensus that runs. */
export type ServiceRequest =
  /** Commands of this node, as a batch (see command.ts). */
  | { readonly type: 'commands'; readonly batch: Uint8Array }
  | {
      /** Everything up to `index` is applied. */
      readonly type: 'applied';
      readonly index: LogIndex;
      /** What had been delivered in them is applied: they come back. */
      readonly buffers: readonly ArrayBuffer[];
    }
  /** To `askForAnswer`. */
  | { readonly type: 'answer' }
  | { readonly type: 'readIndex'; readonly requestId: RequestId; readonly basis: ReadBasis }
  | {
      readonly type: 'serviceMessage';
      readonly to: 'leader' | 'peers' | NodeId;
      readonly bytes: Uint8Array;
    }
  | {
      readonly type: 'transferLeadership';
      readonly requestId: RequestId;
      /** Undefined: the best of the others. */
      readonly target: NodeId | undefined;
      readonly whenUnfit: 'answer' | 'wait';
    }
  | {
      readonly type: 'changeMembers';
      readonly requestId: RequestId;
      readonly change: MembersChange;
    }
  /** To `beginSnapshot`: the state is kept as it is at `index`. */
  | { readonly type: 'snapshotBegan'; readonly index: LogIndex }
  /** To `nextSnapshotChunk`; undefined at the end. */
  | { readonly type: 'snapshotChunk'; readonly chunk: Uint8Array | undefined }
  /** To `beginSnapshot` or `nextSnapshotChunk`. */
  | { readonly type: 'snapshotFailed'; readonly reason: string }
  | {
      readonly type: 'renewHold';
      /** Undefined ends the renewal. */
      readonly request: HoldRequest | undefined;
      /** Shared memory cannot travel in a bundle, so a named group sends this message by itself. */
      readonly group?: number;
    }
  /** See `Consensus.rebuild`. */
  | { readonly type: 'rebuild'; readonly reason: string; readonly donors: readonly NodeId[] }
  /** To `restoreChunk`. */
  | { readonly type: 'chunkRestored' };

/** From the named groups of one side to those of the other (see groups/bundle.ts). */
export interface ForGroups {
  readonly type: 'groups';
  readonly bytes: Uint8Array;
}

/** From the service to the consensus. */
export type ToConsensus =
  | ForGroups
  | ServiceRequest
  /** For new connections to the peers. */
  | { readonly type: 'renewCertificates'; readonly material: Given<KeyMaterial> }
  /** The service reads the snapshot at `index` by itself: see EarlyRestore. */
  | {
      readonly type: 'earlyRestore';
      readonly index: LogIndex;
      readonly state: EarlyState;
      readonly tookMs: number;
    }
  | { readonly type: 'stop' };

/** From the consensus to the service. */
export type ToService =
  | ForGroups
  | { readonly type: 'started'; readonly recovered: Recovered }
  /** The SharedHold has begun or ended. */
  | { readonly type: 'holdChanged' }
  /** Committed entries, without a gap, packed. */
  | { readonly type: 'committed'; readonly firstIndex: LogIndex; readonly bytes: Uint8Array }
  | { readonly type: 'leadership'; readonly leadership: Leadership }
  | { readonly type: 'readIndex'; readonly requestId: RequestId; readonly index: LogIndex }
  | {
      readonly type: 'membersOutcome';
      readonly requestId: RequestId;
      readonly outcome: MembersOutcome;
    }
  | {
      readonly type: 'transferOutcome';
      readonly requestId: RequestId;
      readonly outcome: TransferOutcome;
    }
  /** From the service of another node, or of this one. */
  | { readonly type: 'message'; readonly from: NodeId; readonly bytes: Uint8Array }
  | { readonly type: 'beginSnapshot' }
  | { readonly type: 'nextSnapshotChunk' }
  /**
   * Own commands up to `sequence` may or may not be part of the snapshot that is being restored.
   */
  | { readonly type: 'outcomesUnknown'; readonly sequence: number }
  | { readonly type: 'outage'; readonly outage: Outage | undefined }
  | { readonly type: 'restoreBegin' }
  | { readonly type: 'restoreChunk'; readonly chunk: Uint8Array }
  | { readonly type: 'restoreEnd'; readonly appliedIndex: LogIndex }
  /** To be answered once everything before it is done. */
  | { readonly type: 'askForAnswer' }
  | { readonly type: 'status'; readonly status: NodeStatus }
  | { readonly type: 'failover'; readonly failover: Failover }
  | { readonly type: 'event'; readonly text: string; readonly note: LogNote }
  | { readonly type: 'fatal'; readonly error: Error; readonly traits: ErrorTraits }
  | { readonly type: 'stopped' };

/** The node can't go on. */
export function fatalMessage(cause: unknown): ToService {
  const error = isError(cause) ? cause : new Error(String(cause));
  return { type: 'fatal', error, traits: traitsOf(error) };
}

export type EarlyOutcome = 'whole' | 'failed';
export type EarlyState = 'begun' | EarlyOutcome;

import type { Given, KeyMaterial } from '@bellwether/basics';
import type { LogIndex, NodeId, ReadBasis, RequestId, Term } from '@bellwether/raft';
import type { Departure, Failover } from './failover/failover.ts';
import type { LogNote } from './log-note.ts';
import type { MembersChange, MembersOutcome } from './membership/members.ts';
import type { Leadership, NodeStatus, Outage, Recovered } from './service.ts';
import type { StoredLog, TransferOutcome } from './service.ts';
import type { PeerAddress } from './transport/transport.ts';
import { isError, traitsOf, type ErrorTraits } from './traits.ts';
import type { ClaimRequest, WitnessView } from './witness/witness.ts';

/*
 * Messages between the service and the consensus. They cross a process boundary, a thread boundary
 * or the simulator's event queue, and arrive in the order in which they were posted.
 */

/** Asks the consensus to renew a lease with the voters. Each period is one token of a SharedHold. */
export interface LeaseRequest {
  readonly memory: SharedArrayBuffer;
  /** Identifies the lease in the cluster. */
  readonly key: number;
  readonly durationMs: number;
  /** As the leader, this node asks about another's lease after watching this much silence. */
  readonly silenceMs: number;
}

/** Asks the consensus to renew a SharedHold while this node is the leader. */
export interface HoldRequest {
  readonly memory: SharedArrayBuffer;
  /** Validity of a confirmation, counted from when it was requested. */
  readonly holdMs: number;
  /** Time between a confirmation and the next request. */
  readonly intervalMs: number;
}

/** Requests from the service to a running consensus. */
export type ServiceRequest =
  /** A batch of this node's commands (see command.ts). */
  | { readonly type: 'commands'; readonly batch: Uint8Array }
  | {
      /** Everything up to `index` is applied. */
      readonly type: 'applied';
      readonly index: LogIndex;
      /** The buffers of the applied batches, returned for reuse. */
      readonly buffers: readonly ArrayBuffer[];
    }
  /** Reply to `askForAnswer`. */
  | { readonly type: 'answer' }
  | { readonly type: 'readIndex'; readonly requestId: RequestId; readonly basis: ReadBasis }
  | {
      readonly type: 'serviceMessage';
      readonly to: 'leader' | 'peers' | 'neighbours' | NodeId;
      readonly bytes: Uint8Array;
    }
  | {
      readonly type: 'transferLeadership';
      readonly requestId: RequestId;
      /** If undefined, the best follower is chosen. */
      readonly target: NodeId | undefined;
      readonly whenUnfit: 'answer' | 'wait';
    }
  /** The node is about to stop, which explains the leader change that follows. */
  | { readonly type: 'stopping'; readonly departure: Departure }
  | {
      readonly type: 'changeMembers';
      readonly requestId: RequestId;
      readonly change: MembersChange;
    }
  /** Reply to `beginSnapshot`: the snapshot captures the state at `index`. */
  | { readonly type: 'snapshotBegan'; readonly id: number; readonly index: LogIndex }
  /** Reply to `nextSnapshotChunk`; undefined after the last chunk. */
  | { readonly type: 'snapshotChunk'; readonly chunk: Uint8Array | undefined }
  /** Reply to `beginSnapshot` or `nextSnapshotChunk`. */
  | {
      readonly type: 'snapshotFailed';
      readonly id: number;
      readonly reason: string;
      readonly storedIndex?: LogIndex | undefined;
    }
  | { readonly type: 'renewLease'; readonly request: LeaseRequest }
  | { readonly type: 'witness'; readonly view: WitnessView }
  /** A suspended node leads no group. */
  | { readonly type: 'suspend'; readonly isSuspended: boolean }
  /** Starts an election above this term. */
  | { readonly type: 'skipTerms'; readonly term: Term }
  | {
      readonly type: 'renewHold';
      /** Undefined ends the renewal. */
      readonly request: HoldRequest | undefined;
      /** A bundle cannot carry shared memory, so a named group sends this message separately. */
      readonly group?: number;
    }
  /** See `Consensus.deferDiskRecords`. */
  | { readonly type: 'deferDiskRecords'; readonly isDeferred: boolean }
  /** Makes a durable state's next snapshot a copy, and not a checkpoint. */
  | { readonly type: 'takeFullSnapshot' }
  /** See `Consensus.rebuild`. */
  | {
      readonly type: 'rebuild';
      /** True if the service keeps the old state itself. */
      readonly isKept?: boolean | undefined;
      readonly reason: string;
      readonly donors: readonly NodeId[] | undefined;
    }
  /** A durable service's reply to `openState` and `restoreEnd`. With a problem, it has no state. */
  | { readonly type: 'stateReport'; readonly problem: string | undefined }
  /** Reply to `restoreChunk`. */
  | { readonly type: 'chunkRestored' };

/** A bundle of messages of named groups, in either direction (see groups/bundle.ts). */
export interface ForGroups {
  readonly type: 'groups';
  readonly bytes: Uint8Array;
}

/** From the service to the consensus. */
export type ToConsensus =
  | ForGroups
  | ServiceRequest
  /** Applies to new peer connections. */
  | { readonly type: 'renewCertificates'; readonly material: Given<KeyMaterial> }
  /** See `ConsensusClient.setAddresses`. */
  | { readonly type: 'setAddresses'; readonly addresses: readonly PeerAddress[] }
  /** The service reads the snapshot at `index` directly: see EarlyRestore. */
  | {
      readonly type: 'earlyRestore';
      readonly index: LogIndex;
      readonly state: EarlyState;
      readonly tookMs: number;
    }
  | { readonly type: 'stop' };

/** Consecutive committed entries, packed. */
export interface Committed {
  readonly type: 'committed';
  readonly firstIndex: LogIndex;
  readonly bytes: Uint8Array;
}

/** Sent only to a service whose state is on disk: see DurableEvents. */
type ToDurableService =
  | { readonly type: 'openState'; readonly log: StoredLog }
  /** Answered like `beginSnapshot`. */
  | { readonly type: 'beginCheckpoint'; readonly id: number }
  | { readonly type: 'abandonSnapshot' };

/** From the consensus to the service. */
export type ToService =
  | ForGroups
  | { readonly type: 'started'; readonly recovered: Recovered }
  /** The SharedHold has begun or ended. */
  | { readonly type: 'holdChanged' }
  /** A period of this node's lease has begun. */
  | { readonly type: 'leaseBegan' }
  /** A member's lease has expired. This is valid only for an entry of `term`, which this node leads. */
  | { readonly type: 'leaseExpired'; readonly key: number; readonly term: Term }
  | { readonly type: 'claim'; readonly claim: ClaimRequest }
  | Committed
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
  /** The replies repeat `id`, so that those about an abandoned snapshot can be ignored. */
  | { readonly type: 'beginSnapshot'; readonly id: number }
  | { readonly type: 'nextSnapshotChunk' }
  | ToDurableService
  /** This node's commands up to `sequence` may or may not be in the snapshot being restored. */
  | { readonly type: 'outcomesUnknown'; readonly sequence: number }
  | { readonly type: 'outage'; readonly outage: Outage | undefined }
  | { readonly type: 'restoreBegin' }
  | { readonly type: 'restoreChunk'; readonly chunk: Uint8Array }
  | { readonly type: 'restoreEnd'; readonly appliedIndex: LogIndex }
  /** A responsiveness probe, answered once all earlier messages have been processed. */
  | { readonly type: 'askForAnswer' }
  | { readonly type: 'status'; readonly status: NodeStatus }
  /** Added at the service's end by SilenceWatch. 0 ends the silence. */
  | { readonly type: 'silence'; readonly silentMs: number }
  | { readonly type: 'failover'; readonly failover: Failover }
  | { readonly type: 'event'; readonly text: string; readonly note: LogNote }
  | { readonly type: 'fatal'; readonly error: Error; readonly traits: ErrorTraits }
  | { readonly type: 'stopped' };

/** Builds the message that reports a fatal error. */
export function fatalMessage(cause: unknown): ToService {
  const error = isError(cause) ? cause : new Error(String(cause));
  return { type: 'fatal', error, traits: traitsOf(error) };
}

export type EarlyOutcome = 'whole' | 'failed';
export type EarlyState = 'begun' | EarlyOutcome;

import type { PeerMessage } from '@bellwether/cluster/internal';
import type { ConsensusDriver } from '@bellwether/cluster/testing';
import type { EntryKind, LogIndex, NodeId, RequestId, Term } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { SimulatedService } from '../application.ts';

/** Identifies one incarnation of a node. */
export interface ProcessId {
  readonly nodeId: NodeId;
  readonly incarnation: number;
}

/** An entry as delivered to a service thread. */
export interface AppliedEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly origin: NodeId;
  readonly incarnation: number;
  /** Proposed through this process. */
  readonly isOwn: boolean;
  readonly sequence: number;
  readonly timeMs: number;
  readonly payload: Uint8Array;
}

/** Receives all events that the invariants need. */
export interface Observer {
  onStarted(process: ProcessId, log: Log): void;
  onEnded(process: ProcessId): void;
  /** Called after every event on a node. */
  onEvent(process: ProcessId, driver: ConsensusDriver): void;
  /** Called when a service requests a leadership transfer or membership change. */
  onChangeRequested(): void;
  onSend(process: ProcessId, driver: ConsensusDriver, message: PeerMessage): void;
  onProposed(process: ProcessId, sequence: number, payload: Uint8Array): void;
  /** The consensus thread abandons its commands up to `sequence`; the service is notified soon. */
  onGivenUp(process: ProcessId, sequence: number): void;
  /** The service is notified that its commands up to `sequence` have an unknown outcome. */
  onOutcomesUnknown(process: ProcessId, sequence: number): void;
  onApplied(process: ProcessId, entry: AppliedEntry): void;
  onRestored(process: ProcessId, appliedIndex: LogIndex): void;
  /** The service has applied everything up to `appliedIndex`. */
  onState(process: ProcessId, appliedIndex: LogIndex, service: SimulatedService): void;
  onReadAsked(process: ProcessId, requestId: RequestId): void;
  onReadAnswered(process: ProcessId, requestId: RequestId, index: LogIndex): void;
}

import { type LogIndex, NO_NODE, type NodeId, type RequestId, type Term } from '@bellwether/raft';
import { assert } from '../shared/assert.ts';
import { DurableReplica, type DurableOptions } from './durable/durable-replica.ts';
import { type Forget, forgotten, PendingRequests, type Waiter } from '../service/waiter.ts';
import { frameCommand } from './embedding/command-frame.ts';
import { CopyGate } from './embedding/copy-gate.ts';
import { Machine, type Applied } from './embedding/machine.ts';
import { Proposals, unknownOutcome } from './embedding/proposals.ts';
import { Reads } from './embedding/reads.ts';
import { Replica, type ReplicaOptions } from './embedding/replica.ts';
import { RestartBarrier } from './embedding/restart-barrier.ts';
import { VersionGate } from './embedding/version-gate.ts';
import { ClusterError } from '../shared/errors.ts';
import {
  participants,
  type MembersChange,
  type MembersOutcome,
} from '../shared/membership/members.ts';
import type { EmbeddingLimits } from './options.ts';
import type {
  CommittedBatch,
  CommittedEntry,
  Consensus,
  Leadership,
  NodeStatus,
  Outage,
  Recovered,
  Service,
  TransferOutcome,
} from '../shared/service.ts';
import { isDurable, type AnyStateMachine } from '../shared/state-machine.ts';
import { isError } from '../shared/traits.ts';
import type { RepairStatus } from '../shared/history/history-status.ts';
import { LIMITS } from '../shared/limits.ts';
import { REPAIR_LIMITS } from '../shared/repair/limits.ts';

/**
 * The freshness guarantee of a read.
 *
 * - linearizable: sees every write acknowledged before the call, on any node. Costs one quorum
 *   round, shared by all waiting reads.
 * - lease: the same, provided that clocks run at nearly the same rate. Contacts only the leader.
 *   Requires the `leaseReads` option.
 * - stale: sees what this node has applied, including in its previous run. Contacts no other node,
 *   but waits for a leader if a crash left the last log entries in doubt.
 */
export type ReadConsistency = 'linearizable' | 'lease' | 'stale';

export interface StateMachineServiceOptions<
  Command,
  Result,
  Query,
  Answer,
> extends ReplicaOptions<Query> {
  /** This node's consensus, which is started with the service. */
  readonly consensus: Consensus;
  readonly stateMachine: AnyStateMachine<Command, Result, Query, Answer>;
  /** Required for a durable state machine. */
  readonly durable?: DurableOptions | undefined;
  readonly limits: EmbeddingLimits;
  readonly leaseReads: boolean;
  readonly onHoldChanged?: () => void;
  readonly onRepair?: (repair: NodeStatus['repair']) => void;
  readonly onLeadership: (leadership: Leadership) => void;
  /** The node cannot continue. The callback must stop the consensus first. */
  readonly onFatal: (error: ClusterError) => void;
}

/** Runs a user's state machine as a node's service, and settles the pending calls. */
export class StateMachineService<Command, Result, Query, Answer> implements Service {
  /** Receives all peer messages, including those that compare replicas. */
  onOtherMessage: (from: NodeId, bytes: Uint8Array) => unknown = () => undefined;
  readonly durable: DurableReplica<Command, Result, Query, Answer> | undefined;
  readonly copies: CopyGate;
  readonly #options: StateMachineServiceOptions<Command, Result, Query, Answer>;
  readonly #machine: Machine<Command, Result, Query, Answer>;
  readonly #proposals: Proposals<Result>;
  readonly #replica: Replica<Command, Result, Query, Answer>;
  readonly #versions: VersionGate<Result>;
  readonly #reads: Reads;
  readonly #restart = new RestartBarrier();
  readonly #rebuild = new RebuildWait();
  readonly #changes = new PendingRequests<MembersOutcome>();
  readonly #transfers = new PendingRequests<TransferOutcome>();
  readonly #consensus: Consensus;
  #leadership: Leadership = { role: 'follower', term: 0, leaderId: NO_NODE, isServing: false };
  #appliedIndex: LogIndex = 0;
  #replayIndex: LogIndex = 0;
  #failure: ClusterError | undefined;

  constructor(options: StateMachineServiceOptions<Command, Result, Query, Answer>) {
    this.#options = options;
    this.#consensus = options.consensus;
    this.#machine = new Machine(options.stateMachine);
    this.#proposals = new Proposals(options.limits, options.consensus);
    const node = {
      id: options.consensus.nodeId,
      hasFailed: () => this.#hasFailed,
      fail: (error: ClusterError) => this.#fail(error),
    };
    this.#replica = new Replica(this.#machine, node, options);
    this.#versions = new VersionGate(this.#machine, options.consensus, this.#proposals);
    this.copies = new CopyGate(options.consensus, () => this.#versions.hold());
    this.#reads = new Reads(options.limits.readsMax, options.consensus);
    const { stateMachine, durable } = options;
    if (!isDurable(stateMachine)) return;
    assert(durable !== undefined, 'a durable state machine has a directory');
    const parts = { stateMachine, machine: this.#machine, replica: this.#replica };
    this.durable = new DurableReplica(parts, durable, {
      ...node,
      settle: (entry, applied) => this.#settle(entry, applied),
      onProgress: (index) => this.#onProgress(index),
      onRestored: (index) => {
        options.comparison?.onRestored();
        this.#onRestored(index);
      },
      rebuild: (reason) => this.#rebuildDamaged(reason),
    });
  }

  get leadership(): Leadership {
    return this.#leadership;
  }

  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }

  /** False unless the state is known to hold no data. */
  get isBlank(): boolean {
    return this.#machine.isBlank;
  }

  /** The error that stopped the node. */
  get failure(): ClusterError | undefined {
    return this.#failure;
  }

  get pendingProposals(): number {
    return this.#proposals.count;
  }

  get pendingReads(): number {
    return this.#reads.count;
  }

  // --- Calls from the program ---

  /** Resolves when all entries known locally to be committed have been applied. */
  awaitReplay(waiter: Waiter<void>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    if (this.durable?.isAhead === true) return resolved(waiter);
    this.#rebuild.onLong = () => waiter.resolve();
    return this.#awaitApplied(this.#replayIndex, waiter);
  }

  /**
   * @param onlyInTerm if set, the command fails with LEADERSHIP_LOST in any other term
   * @param waiter receives the state machine's result on this node
   */
  propose(command: Command, onlyInTerm: Term | undefined, waiter: Waiter<Result>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    let bytes: Uint8Array;
    let version: number;
    try {
      version = this.#machine.requiredVersion(command);
      bytes = frameCommand(this.#machine.encode(command), onlyInTerm, version);
    } catch (cause) {
      const message = `cannot encode the command: ${String(cause)}`;
      return rejected(waiter, new ClusterError('BAD_COMMAND', message, { cause }));
    }
    if (this.copies.isHolding) this.copies.onWrite();
    return this.#versions.propose(bytes, version, waiter);
  }

  /** Queries the state machine once it is as up to date as `consistency` requires. */
  read(query: Query, consistency: ReadConsistency, waiter: Waiter<Answer>): Forget {
    if (!this.#machine.answersQueries) {
      return rejected(waiter, new ClusterError('NO_QUERY', 'the state machine has no query()'));
    }
    return this.barrier(consistency, {
      resolve: () => this.#answer(query, waiter),
      reject: (error) => waiter.reject(error),
    });
  }

  /** Resolves the waiter synchronously once the state is as up to date as required. */
  barrier(consistency: ReadConsistency, waiter: Waiter<void>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    if (consistency === 'stale') return this.#awaitStale(waiter);
    if (consistency === 'lease' && !this.#options.leaseReads) {
      return rejected(waiter, new ClusterError('NO_LEASES', NO_LEASES));
    }
    const basis = consistency === 'lease' ? 'lease' : 'quorum';
    let forget = this.#reads.ask(basis, {
      resolve: (index) => (forget = this.#awaitApplied(index, waiter)),
      reject: (error) => waiter.reject(error),
    });
    return () => forget();
  }

  /** Queues new proposals until the returned function is called. */
  holdProposals(): () => void {
    return this.#versions.hold();
  }

  /** Resolves once there is room for many proposals. */
  awaitRoom(waiter: Waiter<void>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    return this.#proposals.addForRoom(waiter);
  }

  changeMembers(change: MembersChange, waiter: Waiter<MembersOutcome>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    return this.#changes.add(this.#consensus.changeMembers(change), waiter);
  }

  /** Transfers leadership to `target` as soon as possible, if this node is the leader. */
  transferLeadership(target: NodeId, waiter: Waiter<TransferOutcome>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    return this.#transfers.add(this.#consensus.transferLeadership(target, 'wait'), waiter);
  }

  /** Rejects all pending calls. Those already passed to the consensus are indeterminate. */
  end(failure: ClusterError): void {
    if (this.#failure !== undefined) return;
    this.#failure = failure;
    const { code, message, entry } = failure;
    const unknown = new ClusterError(code, message, { indeterminate: true, cause: failure, entry });
    this.#versions.end(failure);
    this.copies.end(failure);
    this.#restart.rejectAll(failure);
    this.#proposals.rejectAll(unknown, failure);
    this.#reads.rejectAll(failure);
    this.#changes.rejectAll(unknown);
    this.#transfers.rejectAll(unknown);
  }

  // --- Events from the consensus ---

  onStarted(recovered: Recovered): void {
    this.#replayIndex = recovered.replayIndex;
    if (recovered.lastIndex > 0) this.#options.snapshotCheck?.end();
    this.#restart.onStarted(recovered);
    this.#restart.onProgress(this.#appliedIndex, this.#leadership);
  }

  onStatus(): void {
    const { repair } = this.#consensus.status;
    this.copies.onStatus();
    this.#versions.onStatus();
    this.#rebuild.onStatus(repair);
    this.#options.onRepair?.(repair);
  }

  onOutage(outage: Outage | undefined): void {
    if (outage === 'rebuild') this.#rebuild.isActive = true;
  }

  onHoldChanged(): void {
    this.#options.onHoldChanged?.();
  }

  onCommitted(batch: CommittedBatch): void {
    while (batch.next()) {
      // The rest of the batch must be consumed even after the state machine has failed.
      if (this.#failure !== undefined) continue;
      if (batch.kind === 'command') this.#settle(batch, this.#replica.apply(batch));
      if (this.#hasFailed) continue;
      this.#appliedIndex = batch.index;
      this.#replica.afterEntry(batch.index);
    }
    this.#replica.afterBatch();
    this.#onProgress(this.#appliedIndex);
  }

  onLeadership(leadership: Leadership): void {
    this.#leadership = leadership;
    this.#restart.onProgress(this.#appliedIndex, leadership);
    if (leadership.isServing) this.#versions.onServing();
    this.#options.onLeadership(leadership);
  }

  onReadIndex(requestId: RequestId, index: LogIndex): void {
    this.#reads.onReadIndex(requestId, index);
  }

  onMembersOutcome(requestId: RequestId, outcome: MembersOutcome): void {
    this.#changes.onAnswer(requestId, outcome);
  }

  onTransferOutcome(requestId: RequestId, outcome: TransferOutcome): void {
    this.#transfers.onAnswer(requestId, outcome);
  }

  onMessage(from: NodeId, bytes: Uint8Array): void {
    this.#options.comparison?.onReport(from, bytes);
    this.onOtherMessage(from, bytes);
  }

  beginSnapshot(): Iterator<Uint8Array> {
    return this.#replica.beginSnapshot('log');
  }

  /** Like `beginSnapshot`, for either kind of state machine. The caller ends it with `return`. */
  beginBackup(): Iterator<Uint8Array> | AsyncIterator<Uint8Array> {
    return this.durable?.snapshot('backup') ?? this.#replica.beginSnapshot('backup');
  }

  onOutcomesUnknown(sequence: number): void {
    this.#proposals.giveUp(sequence, unknownOutcome('snapshot'));
  }

  onRestoreBegin(): void {
    this.#replica.beginRestore();
  }

  onRestoreChunk(chunk: Uint8Array): void {
    this.#replica.restoreChunk(chunk);
  }

  onRestoreEnd(appliedIndex: LogIndex): void {
    this.#replica.endRestore();
    this.#onRestored(appliedIndex);
  }

  onFatal(error: Error): void {
    const message = `node ${this.#consensus.nodeId} cannot continue: ${error.message}`;
    this.#fail(new ClusterError('CONSENSUS_FAILED', message, { cause: error }));
  }

  /** This node's state machine differs from the majority's. */
  onOutvoted(error: ClusterError): void {
    this.#fail(error);
  }

  // --- Internals ---

  get #hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  get #isReadable(): boolean {
    const hasState = this.durable?.isReadable ?? !this.#machine.isRestoring;
    return hasState && !this.#rebuild.isActive;
  }

  /** Answers the proposer, if it is on this node. */
  #settle(entry: CommittedEntry, applied: Applied<Result> | undefined): void {
    if (!entry.isOwn) return;
    const waiter = this.#proposals.take(entry.sequence);
    if (applied === undefined || this.#rebuild.isActive) waiter?.reject(unknownOutcome('rebuild'));
    else if (applied.outcome !== 'done') waiter?.reject(applied.error);
    else if (waiter === undefined || !this.copies.isHolding) waiter?.resolve(applied.result);
    else {
      this.copies.wait({
        resolve: () => waiter.resolve(applied.result),
        reject: (error) => waiter.reject(error),
      });
    }
  }

  #onProgress(appliedIndex: LogIndex): void {
    this.#appliedIndex = appliedIndex;
    this.#restart.onProgress(appliedIndex, this.#leadership);
    if (!this.#rebuild.isActive) this.#reads.onApplied(appliedIndex);
    this.#proposals.onSettled();
  }

  #onRestored(appliedIndex: LogIndex): void {
    this.#rebuild.isActive = false;
    if (this.#failure === undefined) this.#onProgress(appliedIndex);
  }

  #rebuildDamaged(reason: string): boolean {
    const hasPeers = participants(this.#consensus.status.raft.membership).size > 1;
    this.#rebuild.isActive = hasPeers && this.#consensus.rebuild?.(reason) === true;
    return this.#rebuild.isActive;
  }

  #fail(error: ClusterError): void {
    if (this.#failure !== undefined) return;
    this.end(error);
    this.#options.onFatal(error);
  }

  #awaitStale(waiter: Waiter<void>): Forget {
    if (this.#restart.isOpen) return this.#awaitApplied(0, waiter);
    let forget = this.#restart.wait({
      resolve: () => (forget = this.#awaitApplied(0, waiter)),
      reject: (error) => waiter.reject(error),
    });
    return () => forget();
  }

  #awaitApplied(index: LogIndex, waiter: Waiter<void>): Forget {
    if (index <= this.#appliedIndex && this.#isReadable) return resolved(waiter);
    return this.#reads.awaitApplied(index, waiter);
  }

  #answer(query: Query, waiter: Waiter<Answer>): void {
    this.#options.snapshotCheck?.onQuery(query);
    let answer: Answer;
    try {
      answer = this.#machine.query(query);
    } catch (error) {
      return waiter.reject(isError(error) ? error : new Error(String(error)));
    }
    waiter.resolve(answer);
  }
}

const NO_LEASES =
  'lease reads are disabled: start all nodes with leaseReads, or use a linearizable read';

function resolved(waiter: Waiter<void>): Forget {
  waiter.resolve();
  return forgotten;
}

function rejected<T>(waiter: Waiter<T>, error: Error): Forget {
  waiter.reject(error);
  return forgotten;
}

/**
 * Tracks the rebuild of a lost or wrong state. Startup waits for the rebuild, but not for peers
 * that are down: the program may be about to start them.
 */
class RebuildWait {
  /** True while the state must not be read. */
  isActive = false;
  /** Called to let startup proceed when no peer provides a snapshot in time. */
  onLong: (() => void) | undefined;
  #waitedMs = 0;

  onStatus(repair: RepairStatus | undefined): void {
    const isWaiting = this.isActive && repair?.phase !== 'copying';
    this.#waitedMs = isWaiting ? this.#waitedMs + LIMITS.statusIntervalMs : 0;
    if (this.#waitedMs < REPAIR_LIMITS.donorMs) return;
    this.onLong?.();
    this.onLong = undefined;
  }
}

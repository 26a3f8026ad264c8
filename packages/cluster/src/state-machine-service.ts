import type { LogIndex, NodeId, RequestId, Term } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import { Asked } from './embedding/asked.ts';
import { frameCommand } from './embedding/command-frame.ts';
import { Machine } from './embedding/machine.ts';
import { Proposals, unknownOutcome } from './embedding/proposals.ts';
import { Reads } from './embedding/reads.ts';
import { RebuildWait } from './embedding/rebuild-wait.ts';
import { Replica, type ReplicaOptions } from './embedding/replica.ts';
import { RestartBarrier } from './embedding/restart-barrier.ts';
import { VersionGate } from './embedding/version-gate.ts';
import { forgotten, type Forget, type Waiter } from './embedding/waiter.ts';
import { ClusterError } from './errors.ts';
import type { MembersChange, MembersOutcome } from './membership/members.ts';
import type { EmbeddingLimits } from './options.ts';
import type { CommittedBatch, Consensus, Leadership, Service, TransferOutcome } from './service.ts';
import type { NodeStatus, Outage, Recovered } from './service.ts';
import type { StateMachine } from './state-machine.ts';
import { isError } from './traits.ts';

/**
 * How new what is read is.
 *
 * - linearizable: as new as anything that was acknowledged to anybody before the call. A majority is
 *   asked, once for all reads that are waiting.
 * - lease: the same, as long as clocks run at nearly the same speed; nobody is asked but the leader. Only
 *   where the cluster has `leaseReads`.
 * - stale: what this node has applied, also in its previous run. It asks no other node, but waits
 *   for a leader after a crash that leaves the last entries of the log in doubt.
 */
export type ReadConsistency = 'linearizable' | 'lease' | 'stale';

export interface StateMachineServiceOptions<
  Command,
  Result,
  Query,
  Answer,
> extends ReplicaOptions<Query> {
  /** The consensus of this node; it is started with the service. */
  readonly consensus: Consensus;
  readonly stateMachine: StateMachine<Command, Result, Query, Answer>;
  readonly limits: EmbeddingLimits;
  readonly leaseReads: boolean;
  readonly onHoldChanged?: () => void;
  readonly onRepair?: (repair: NodeStatus['repair']) => void;
  readonly onLeadership: (leadership: Leadership) => void;
  /** The node can't go on. The consensus has to be stopped before anything else happens. */
  readonly onFatal: (error: ClusterError) => void;
}

/** Runs a user's state machine as the service of a node, and tells those who wait what became of it. */
export class StateMachineService<Command, Result, Query, Answer> implements Service {
  /** Gets the messages of peers on a node that does not compare replicas. */
  onOtherMessage: (from: NodeId, bytes: Uint8Array) => unknown = () => undefined;
  readonly #options: StateMachineServiceOptions<Command, Result, Query, Answer>;
  readonly #machine: Machine<Command, Result, Query, Answer>;
  readonly #proposals: Proposals<Result>;
  readonly #replica: Replica<Command, Result, Query, Answer>;
  readonly #versions: VersionGate<Result>;
  readonly #reads: Reads;
  readonly #restart = new RestartBarrier();
  readonly #rebuild = new RebuildWait();
  readonly #changes = new Asked<MembersOutcome>();
  readonly #transfers = new Asked<TransferOutcome>();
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
    this.#versions = new VersionGate(this.#machine.version, options.consensus, this.#proposals);
    this.#reads = new Reads(options.limits.readsMax, options.consensus);
  }

  get leadership(): Leadership {
    return this.#leadership;
  }

  /** Everything up to here is in the state. */
  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }

  /** Why the node does not go on. */
  get failure(): ClusterError | undefined {
    return this.#failure;
  }

  get pendingProposals(): number {
    return this.#proposals.count;
  }

  get pendingReads(): number {
    return this.#reads.count;
  }

  // --- what the program asks for ---

  /** Resolves when the state has all that the local log is known to have committed. */
  awaitReplay(waiter: Waiter<void>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    this.#rebuild.onLong = () => waiter.resolve();
    return this.#awaitApplied(this.#replayIndex, waiter);
  }

  /**
   * @param onlyInTerm refuses it (LEADERSHIP_LOST) unless it is ordered in this term; undefined: any
   * @param waiter gets what the state machine returns on this node
   */
  propose(command: Command, onlyInTerm: Term | undefined, waiter: Waiter<Result>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    let bytes: Uint8Array;
    let version: number;
    try {
      version = this.#machine.requiredVersion(command);
      bytes = frameCommand(this.#machine.encode(command), onlyInTerm, version);
    } catch (cause) {
      const message = `the command can't be encoded: ${String(cause)}`;
      return rejected(waiter, new ClusterError('BAD_COMMAND', message, { cause }));
    }
    return this.#versions.propose(bytes, version, waiter);
  }

  /** Asks the state machine, as soon as what it knows is as new as wanted. */
  read(query: Query, consistency: ReadConsistency, waiter: Waiter<Answer>): Forget {
    if (!this.#machine.answersQueries) {
      return rejected(waiter, new ClusterError('NO_QUERY', 'the state machine has no query()'));
    }
    return this.barrier(consistency, {
      resolve: () => this.#answer(query, waiter),
      reject: (error) => waiter.reject(error),
    });
  }

  /** Resolves, within the turn of the event loop, when the state is as new as wanted. */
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

  /** Resolves as soon as much can be proposed without being OVERLOADED. */
  awaitRoom(waiter: Waiter<void>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    return this.#proposals.addForRoom(waiter);
  }

  changeMembers(change: MembersChange, waiter: Waiter<MembersOutcome>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    return this.#changes.add(this.#consensus.changeMembers(change), waiter);
  }

  /** Has `target` lead, when it can, if this node leads. */
  transferLeadership(target: NodeId, waiter: Waiter<TransferOutcome>): Forget {
    if (this.#failure !== undefined) return rejected(waiter, this.#failure);
    return this.#transfers.add(this.#consensus.transferLeadership(target, 'wait'), waiter);
  }

  /** Nothing is done any more. What was proposed may have happened; nothing else has. */
  end(failure: ClusterError): void {
    if (this.#failure !== undefined) return;
    this.#failure = failure;
    const { code, message, entry } = failure;
    const unknown = new ClusterError(code, message, { indeterminate: true, cause: failure, entry });
    this.#versions.end(failure);
    this.#restart.rejectAll(failure);
    this.#proposals.rejectAll(unknown, failure);
    this.#reads.rejectAll(failure);
    this.#changes.rejectAll(unknown);
    this.#transfers.rejectAll(unknown);
  }

  // --- what the consensus thread says ---

  onStarted(recovered: Recovered): void {
    this.#replayIndex = recovered.replayIndex;
    if (recovered.lastIndex > 0) this.#options.snapshotCheck?.end();
    this.#restart.onStarted(recovered);
    this.#restart.onProgress(this.#appliedIndex, this.#leadership);
  }

  onStatus(): void {
    const { repair } = this.#consensus.status;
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
      // What is left of a batch has to be taken by a state machine that has failed, too.
      if (this.#failure !== undefined) continue;
      if (batch.kind === 'command') this.#apply(batch);
      if (this.#hasFailed) continue;
      this.#appliedIndex = batch.index;
      this.#replica.afterEntry(batch.index);
    }
    this.#replica.afterBatch();
    this.#onApplied();
    this.#proposals.onSettled();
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
    if (this.#options.comparison === undefined) this.onOtherMessage(from, bytes);
    else this.#options.comparison.onReport(from, bytes);
  }

  beginSnapshot(purpose: 'log' | 'backup' = 'log'): Iterator<Uint8Array> {
    return this.#replica.beginSnapshot(purpose);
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
    this.#rebuild.isActive = false;
    if (this.#failure !== undefined) return;
    this.#appliedIndex = appliedIndex;
    this.#onApplied();
  }

  onFatal(error: Error): void {
    const message = `node ${this.#consensus.nodeId} can't go on: ${error.message}`;
    this.#fail(new ClusterError('CONSENSUS_FAILED', message, { cause: error }));
  }

  /** A majority's state machines did something else. */
  onOutvoted(error: ClusterError): void {
    this.#fail(error);
  }

  // --- within ---

  get #hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  #apply(batch: CommittedBatch): void {
    const applied = this.#replica.apply(batch);
    if (applied === undefined || !batch.isOwn) return;
    const waiter = this.#proposals.take(batch.sequence);
    if (this.#rebuild.isActive) waiter?.reject(unknownOutcome('rebuild'));
    else if (applied.outcome === 'done') waiter?.resolve(applied.result);
    else waiter?.reject(applied.error);
  }

  #onApplied(): void {
    this.#restart.onProgress(this.#appliedIndex, this.#leadership);
    if (!this.#rebuild.isActive) this.#reads.onApplied(this.#appliedIndex);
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
    if (index <= this.#appliedIndex && !this.#machine.isRestoring && !this.#rebuild.isActive) {
      waiter.resolve();
      return forgotten;
    }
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
  'this cluster has no leases: start all of its nodes with leaseReads, or read linearizable';

function rejected<T>(waiter: Waiter<T>, error: Error): Forget {
  waiter.reject(error);
  return forgotten;
}

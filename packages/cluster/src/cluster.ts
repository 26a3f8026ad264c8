import { EventEmitter } from 'node:events';
import { NO_OPTIONS, type Given, type KeyMaterial } from '@bellwether/basics';
import type { LogIndex, NodeId } from '@bellwether/raft';
import type { BackupInfo } from './backup/backup-options.ts';
import { ReplicaBackups } from './backup/running-node.ts';
import { assemble, type ClusterParts } from './embedding/assembly.ts';
import type { ReadOptions } from './embedding/calls.ts';
import { lead } from './embedding/lead.ts';
import type { LeaderTerm } from './embedding/leader-term.ts';
import { Notifier, type ClusterEvents } from './embedding/notifier.ts';
import { checkCall, patiently, type CallOptions } from './embedding/patience.ts';
import { guardReplicas } from './embedding/replica-guard.ts';
import { asClusterOptions, reported } from './embedding/server-names.ts';
import type { NodeOptions, ReportedMembers } from './embedding/server-names.ts';
import { transferTo } from './embedding/transfer.ts';
import { lowestVersion } from './embedding/version-gate.ts';
import { ClusterError } from './errors.ts';
import type { FailoverReport } from './failover/failover-history.ts';
import { memberOf } from './membership/founding.ts';
import type { Member } from './membership/members.ts';
import type { ClusterOptions } from './options.ts';
import { checkId, checkMember, checkOptions } from './options-check.ts';
import type { Leadership, NodeStatus } from './service.ts';
import type { ConsensusMember } from './consensus-options.ts';
import { MaterialWatch } from './transport/material-watch.ts';

/** What has been asked for through this node and is not answered, reads that were given up included. */
export interface PendingWork {
  readonly proposals: number;
  readonly bytes: number;
  readonly reads: number;
}

/**
 * One member of a cluster, inside this process.
 *
 * A promise that resolves: done. One that rejects with a ClusterError: failed, nothing has happened;
 * unless the error is `indeterminate`: it may have happened, or may still.
 */
export class Cluster<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
> extends EventEmitter<ClusterEvents> {
  readonly #parts: ClusterParts<Command, Result, Query, Answer>;
  /** Aborts when this node stops; its reason is the error that says why. */
  readonly #stopped = new AbortController();
  readonly #expiry: MaterialWatch | undefined;
  readonly #notifier: Notifier;
  readonly #backups: ReplicaBackups;

  private constructor(options: ClusterOptions<Command, Result, Query, Answer>) {
    super();
    this.setMaxListeners(0);
    this.#notifier = new Notifier(this, options);
    this.#parts = assemble(options, {
      onLeadership: (leadership) => this.#onLeadership(leadership),
      onRepair: (repair) => this.#notifier.onRepair(repair),
      onFatal: (error) => this.#onFatal(error),
    });
    this.#backups = new ReplicaBackups(this, this.#parts, options.clusterId);
    this.#guard();
    const { tls, onEvent } = options;
    this.#expiry = tls && onEvent && new MaterialWatch(tls.material, onEvent);
  }

  /**
   * Starts this node: opens its data, restores the state machine, replays the log, and begins to
   * connect to the peers. It does not wait for them.
   *
   * @throws ClusterError BAD_OPTIONS; LISTEN_FAILED; DATA_DIR_FAILED or a code of the log (`locked`,
   *   `wrongCluster`, `corruptSegment`, ...) when the data can't be used; STATE_MACHINE_FAILED
   */
  static async start<Command = Uint8Array, Result = unknown, Query = never, Answer = unknown>(
    given:
      ClusterOptions<Command, Result, Query, Answer> | NodeOptions<Command, Result, Query, Answer>,
  ): Promise<Cluster<Command, Result, Query, Answer>> {
    const options = asClusterOptions(given);
    checkOptions(options);
    const cluster = new Cluster(options);
    try {
      await cluster.#start();
    } catch (error) {
      cluster.#end(error);
      throw error;
    }
    return cluster;
  }

  /** The id of this node. */
  get id(): NodeId {
    return this.#parts.consensus.nodeId;
  }

  /** Who leads, as this node sees it. */
  get leadership(): Leadership {
    return this.#parts.service.leadership;
  }

  /** What the consensus thread said last of itself, the members and the log. */
  get status(): NodeStatus {
    return this.#parts.consensus.status;
  }

  /** Every change of leadership that this node has seen since it started, and how long each took. */
  get failovers(): FailoverReport {
    return this.#parts.consensus.failovers;
  }

  /** Index of the newest command that the state machine here has executed. */
  get appliedIndex(): LogIndex {
    return this.#parts.service.appliedIndex;
  }

  /** The lowest `version` of the state machine among the members: commands up to it are accepted. */
  get lowestVersion(): number {
    return lowestVersion(this.status);
  }

  /** What was asked for through this node and is not answered. */
  get pending(): PendingWork {
    const { pendingProposals: proposals, pendingReads: reads } = this.#parts.service;
    return { proposals, reads, bytes: this.#parts.consensus.pendingBytes };
  }

  /** Why this node has stopped; undefined while it runs. */
  get failure(): ClusterError | undefined {
    return this.#parts.service.failure;
  }

  /**
   * Asks the cluster to execute `command`, through this node, whoever leads. It is executed exactly
   * once; while there is no leader it waits.
   *
   * @returns what the state machine returned on this node
   * @throws CommandRejected, or what extends it, when the state machine refused it
   * @throws ClusterError failed: OVERLOADED, PROPOSAL_TOO_LARGE, BAD_COMMAND, VERSION_NOT_SUPPORTED.
   *   Indeterminate: ABORTED, TIMED_OUT; STOPPED, STATE_MACHINE_FAILED, DIVERGED or
   *   CONSENSUS_FAILED when this node stops first; OUTCOME_UNKNOWN when it fell so far behind that a
   *   snapshot had to bring it up
   */
  propose(command: Command, options: CallOptions = NO_OPTIONS): Promise<Result> {
    return this.#propose(command, undefined, options);
  }

  /**
   * Asks the state machine here, which then is as new as `consistency` demands.
   *
   * @returns what `query` returned
   * @throws what `query` threw
   * @throws ClusterError NO_QUERY, NO_LEASES, OVERLOADED, ABORTED, TIMED_OUT, or why this node has stopped
   */
  read(query: Query, options: ReadOptions = NO_OPTIONS): Promise<Answer> {
    return patiently(this.#parts.calls.read, options, (waiter) =>
      this.#parts.service.read(query, options.consistency ?? 'linearizable', waiter),
    );
  }

  /**
   * Resolves once the state machine here is as new as `consistency` demands: what is read from it then
   * is linearizable unless 'stale' was asked for (Raft dissertation, section 6.4).
   *
   * @throws ClusterError as `read`
   */
  readBarrier(options: ReadOptions = NO_OPTIONS): Promise<void> {
    return patiently(this.#parts.calls.read, options, (waiter) =>
      this.#parts.service.barrier(options.consistency ?? 'linearizable', waiter),
    );
  }

  /**
   * Resolves when half of what may be under way through this node is free: at once, as a rule. Whoever
   * proposes without waiting for results awaits this instead.
   *
   * @throws ClusterError ABORTED, TIMED_OUT, or why this node has stopped
   */
  untilRoom(options: CallOptions = NO_OPTIONS): Promise<void> {
    return patiently(this.#parts.calls.room, options, (waiter) =>
      this.#parts.service.awaitRoom(waiter),
    );
  }

  /**
   * Runs `work` each time this node comes to lead, with a signal that aborts when that may be over. One
   * run begins when the last has ended. What it throws after its signal has aborted is of no interest.
   *
   * @returns resolves when the signal in the options aborts, or this node stops
   * @throws what `work` throws before
   */
  async lead(
    work: (term: LeaderTerm<Command, Result>) => unknown,
    options: Pick<CallOptions, 'signal'> = NO_OPTIONS,
  ): Promise<void> {
    checkCall(options, { signal: 'signal' });
    const { signal } = options;
    const stopped = this.#stopped.signal;
    return lead({
      keeper: this.#parts.terms,
      until: signal === undefined ? stopped : AbortSignal.any([signal, stopped]),
      work,
      propose: (command, term, options) => this.#propose(command, term, options),
    });
  }

  /**
   * Has this node, which must lead, hand its leadership to `target`. Clients notice nothing but a few ms.
   *
   * @returns resolves when `target` leads
   * @throws ClusterError NOT_LEADER, with who leads; TRANSFER_FAILED when it is no voter, or another one
   *   was elected. Indeterminate: TIMED_OUT after 5 s unless said otherwise; ABORTED; STOPPED, or why else
   *   this node has stopped
   */
  async transferLeadership(target: NodeId, options: CallOptions = NO_OPTIONS): Promise<void> {
    checkId(target);
    const asked = this.#parts.calls.transfer(target);
    return patiently(asked, options, (waiter) => transferTo(target, this.#parts, waiter));
  }

  /** The members as the newest entry of the log names them; undefined on a node that has yet to join. */
  get members(): ReportedMembers | undefined {
    const { current } = this.#parts.members;
    return current && reported(current);
  }

  /**
   * Makes a node a member, or gives a member another address, role, priority or note. A new voter
   * begins as a learner and votes once it has kept up for two seconds; start it with `start: 'joins'`,
   * before or after this call.
   *
   * @returns the members as decided, which may take a while to come about in full
   * @throws ClusterError MEMBERS_REFUSED with the reason; indeterminate: ABORTED, TIMED_OUT, or why this
   *   node has stopped
   */
  async addNode(
    node: ConsensusMember,
    options: CallOptions = NO_OPTIONS,
  ): Promise<ReportedMembers> {
    checkMember(node);
    const decided = await this.#parts.members.change(options, (members) => [
      ...members.filter(({ id }) => id !== node.id),
      memberOf(node),
    ]);
    return reported(decided);
  }

  /**
   * Takes a node out of the cluster, the leader and this node included. It should be stopped then.
   *
   * @returns the members as decided
   * @throws ClusterError as `addNode`
   */
  async removeNode(id: NodeId, options: CallOptions = NO_OPTIONS): Promise<ReportedMembers> {
    checkId(id);
    const without = (members: readonly Member[]) => members.filter((member) => member.id !== id);
    return reported(await this.#parts.members.change(options, without));
  }

  /**
   * Uses renewed certificates for new connections to the other nodes; those that stand keep theirs.
   *
   * @throws ClusterError BAD_OPTIONS for what can't be used, or has expired: the old ones stay
   */
  renewCertificates(material: Given<KeyMaterial>): void {
    this.#parts.consensus.renewCertificates(material);
    this.#expiry?.renew(material);
  }

  /**
   * Writes a verified backup with every write that was acknowledged before the call.
   *
   * @throws ClusterError BACKUP_FAILED, ABORTED, TIMED_OUT, or why this node has stopped
   */
  backup(file: string, options: CallOptions = NO_OPTIONS): Promise<BackupInfo> {
    return this.#backups.write(file, options);
  }

  /** Leaves the cluster as a process would that is stopped; the data stays. */
  async stop(): Promise<void> {
    const { consensus, service } = this.#parts;
    const stopped = new ClusterError('STOPPED', `node ${this.id} was stopped`);
    this.#end(stopped);
    await consensus.stop();
    service.end(stopped);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #start(): Promise<void> {
    const { consensus, service } = this.#parts;
    await consensus.start(service);
    try {
      await new Promise<void>((resolve, reject) => service.awaitReplay({ resolve, reject }));
      if (service.failure !== undefined) throw service.failure;
    } catch (error) {
      await consensus.stop();
      throw error;
    }
    this.#notifier.onStarted();
  }

  #propose(command: Command, onlyInTerm: number | undefined, options: CallOptions) {
    return patiently<Result>(this.#parts.calls.proposal, options, (waiter) =>
      this.#parts.service.propose(command, onlyInTerm, waiter),
    );
  }

  #guard(): void {
    const { comparison, consensus, service } = this.#parts;
    if (comparison === undefined) return;
    const end = guardReplicas({
      comparison,
      consensus,
      onDivergence: (divergence, message) => this.#notifier.onDivergence(divergence, message),
      onRebuild: () => service.onOutage('rebuild'),
      onOutvoted: (error) => service.onOutvoted(error),
    });
    this.#stopped.signal.addEventListener('abort', end);
  }

  #onLeadership(leadership: Leadership): void {
    const leads = leadership.role === 'leader' && leadership.isServing;
    this.#parts.terms.onLeadership(leads ? leadership.term : undefined);
    this.#notifier.onLeadership(leadership);
  }

  /** Nothing that is applied, answered or kept may come from a state machine that failed. */
  #onFatal(error: ClusterError): void {
    void this.#parts.consensus.stop();
    this.#end(error);
    this.#notifier.onFatal(error);
  }

  #end(why: unknown): void {
    this.#parts.terms.stop();
    this.#expiry?.close();
    this.#stopped.abort(why);
  }
}

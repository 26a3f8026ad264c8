import { EventEmitter } from 'node:events';
import {
  keepListenersContexts,
  NO_OPTIONS,
  rethrowLater,
  type Given,
  type KeyMaterial,
} from '@bellwether/basics';
import type { LogIndex, NodeId } from '@bellwether/raft';
import type { BackupInfo } from './backup/backup-options.ts';
import { ReplicaBackups } from './backup/running-node.ts';
import {
  assemble,
  ownConsensus,
  type Hooks,
  type NamedGroup,
  type ClusterParts,
} from './embedding/assembly.ts';
import type { MakeConsensus } from '../service/channel/consensus-client.ts';
import type { ReadOptions } from './embedding/calls.ts';
import { lead } from './embedding/lead.ts';
import type { LeaderTerm } from './embedding/leader-term.ts';
import { ADD_NODE_OPTIONS, type AddNodeOptions } from './embedding/member-changes.ts';
import { Notifier, type ClusterEvents } from './embedding/notifier.ts';
import {
  checkCall,
  withSteps,
  withTimeout,
  type CallKind,
  type CallOptions,
} from '../service/call-timeout.ts';
import type { Forget, Waiter } from '../service/waiter.ts';
import type { KeptReplica } from './divergence/replica-guard.ts';
import {
  asClusterOptions,
  type NodeOptions,
  reported,
  type ReportedMembers,
} from './embedding/server-names.ts';
import { transferTo } from './embedding/transfer.ts';
import type { CopyGate } from './embedding/copy-gate.ts';
import { lowestVersion } from './embedding/version-gate.ts';
import { ClusterError } from '../shared/errors.ts';
import type { FailoverReport } from '../shared/failover/failover-history.ts';
import type { DiscoveredNode } from '../service/formation/discovered-node.ts';
import {
  checkFixedStart,
  checkManualMembers,
  managedNodeOf,
  startDiscovered,
  usesDiscovery,
  type WithDiscovery,
} from './library-start.ts';
import { databaseFactsOf } from './database-facts.ts';
import { type Inspection, LeadershipTimes } from './inspection.ts';
import { memberOf } from '../shared/membership/initial-membership.ts';
import type { ClusterOptions } from './options.ts';
import { checkId, checkMember, checkOptions } from './options-check.ts';
import type { Leadership, NodeStatus } from '../shared/service.ts';
import type { ConsensusMember } from '../shared/consensus-options.ts';
import { MaterialWatch } from '../shared/transport/material-watch.ts';
import type { BackupSchedule } from '../service/backup/schedule/backup-schedule.ts';
import { keepHistoryBases } from './backup/history-bases.ts';
import { librarySchedule, type ScheduledState } from './backup/library-schedule.ts';

/** Unanswered requests made through this node, including abandoned reads. */
export interface PendingWork {
  readonly proposals: number;
  readonly bytes: number;
  readonly reads: number;
}

/**
 * A cluster member that runs inside this process.
 *
 * A promise that resolves means that the operation succeeded. A rejection with a ClusterError means
 * that it had no effect, unless the error is `indeterminate`: then it may have taken effect, or may
 * still do so.
 *
 * Most programs set only `stateMachine`, `dataDir`, `secret` and `requestTimeoutMs`, and either
 * `discovery`, or `id` and `peers`.
 *
 * @example
 * ```ts
 * import { Cluster, valueCodec, valueRestore, valueSnapshot } from 'bellwether';
 *
 * let total = 0;
 * const cluster = await Cluster.start({
 *   discovery: 'app1,app2,app3',
 *   secret: process.env['BELLWETHER_SECRET'],
 *   dataDir: 'data',
 *   requestTimeoutMs: 5000,
 *   stateMachine: {
 *     codec: valueCodec<number>(),
 *     apply: (amount: number) => (total += amount), // runs on every node, in the same order
 *     snapshot: () => valueSnapshot(total),
 *     restore: () => valueRestore((saved: number) => (total = saved)),
 *   },
 * });
 * console.log(await cluster.propose(5)); // the new total
 * await cluster.stop();
 * ```
 */
export class Cluster<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
> extends EventEmitter<ClusterEvents> {
  readonly #parts: ClusterParts<Command, Result, Query, Answer>;
  /** Aborts when this node stops, with the error as its reason. */
  readonly #stopped = new AbortController();
  readonly #expiry: MaterialWatch | undefined;
  readonly #notifier: Notifier;
  readonly #backups: ReplicaBackups;
  readonly #facts: Pick<Inspection, 'options' | 'times' | 'database' | 'isNamedGroup'>;
  #discovered: DiscoveredNode | undefined;
  #schedule: BackupSchedule | undefined;
  #isStopping = false;

  private constructor(
    options: ClusterOptions<Command, Result, Query, Answer>,
    makeConsensus: MakeConsensus,
    group: NamedGroup | undefined,
  ) {
    super();
    keepListenersContexts(this);
    this.setMaxListeners(0);
    const { tls, onEvent } = options;
    this.#facts = {
      options,
      times: new LeadershipTimes(),
      database: databaseFactsOf(options.stateMachine),
      isNamedGroup: group !== undefined,
    };
    this.#notifier = new Notifier(this, options);
    const hooks: Hooks = {
      onLeadership: (leadership) => this.#onLeadership(leadership),
      onRepair: (repair) => this.#notifier.onRepair(repair),
      onDivergence: (divergence, message) => this.#notifier.onDivergence(divergence, message),
      onFatal: (error) => this.#onFatal(error),
    };
    this.#parts = assemble(options, makeConsensus, hooks, group);
    this.#backups = new ReplicaBackups(this, this.#parts, options, group?.id);
    this.#expiry = tls && onEvent && new MaterialWatch(tls.material, onEvent);
  }

  /**
   * Starts this node: opens its data, restores the state machine, replays the log, and starts
   * connecting to the peers. With `peers`, it does not wait for them. With `discovery`, it waits
   * until this node is a member.
   *
   * @throws ClusterError BAD_OPTIONS; LISTEN_FAILED; DATA_DIR_FAILED or a storage code (`locked`,
   *   `wrongCluster`, `corruptSegment`, ...) if the data is unusable; STATE_MACHINE_FAILED; with
   *   `discovery` also WRONG_SECRET and ABORTED
   */
  static async start<Command = Uint8Array, Result = unknown, Query = never, Answer = unknown>(
    given:
      | ClusterOptions<Command, Result, Query, Answer>
      | NodeOptions<Command, Result, Query, Answer>
      | WithDiscovery<ClusterOptions<Command, Result, Query, Answer>>,
  ): Promise<Cluster<Command, Result, Query, Answer>> {
    type Options = ClusterOptions<Command, Result, Query, Answer>;
    const defaultName = 'bellwether';
    if (!usesDiscovery<Options>(given)) {
      const options = asClusterOptions(given);
      checkOptions(options);
      checkFixedStart(options, defaultName);
      const cluster = await Cluster.startWithConsensus(options, ownConsensus);
      const { consensus, service } = cluster.#parts;
      consensus.useWitness(options.witness);
      consensus.watchOtherClusters(() => service.isBlank);
      return cluster;
    }
    return startDiscovered<Options, Cluster<Command, Result, Query, Answer>>(given, {
      defaultName,
      check: checkOptions,
      start: async (options, discovered) => {
        const cluster = await Cluster.startWithConsensus(options, ownConsensus);
        cluster.#discovered = discovered;
        const { consensus, service } = cluster.#parts;
        return [cluster, managedNodeOf(consensus, { isBlank: () => service.isBlank })];
      },
    });
  }

  /**
   * Starts a node on a consensus that the caller provides, such as a group of a ClusterHost.
   *
   * @internal
   */
  static async startWithConsensus<Command, Result, Query, Answer>(
    options: ClusterOptions<Command, Result, Query, Answer>,
    makeConsensus: MakeConsensus,
    group?: NamedGroup,
  ): Promise<Cluster<Command, Result, Query, Answer>> {
    checkOptions(options);
    const cluster = new Cluster(options, makeConsensus, group);
    try {
      await cluster.#start();
      keepHistoryBases(options, group?.id, cluster.#parts.consensus, cluster.#stopped.signal);
      if (makeConsensus === ownConsensus) cluster.scheduleBackups(cluster.#backups);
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

  /** This node's view of the current leader. */
  get leadership(): Leadership {
    return this.#parts.service.leadership;
  }

  /** The consensus thread's latest report on this node, the members and the log. */
  get status(): NodeStatus {
    const { consensus, guard } = this.#parts;
    return guard?.status ? { ...consensus.status, divergence: guard.status } : consensus.status;
  }

  /** The leader changes that this node has seen since it started, with their durations. */
  get failovers(): FailoverReport {
    return this.#parts.consensus.failovers;
  }

  /** Index of the last command that the local state machine has applied. */
  get appliedIndex(): LogIndex {
    return this.#parts.service.appliedIndex;
  }

  /** The lowest state machine `version` among the members. Commands up to it are accepted. */
  get lowestVersion(): number {
    return lowestVersion(this.status);
  }

  /** Unanswered requests made through this node. */
  get pending(): PendingWork {
    const { pendingProposals: proposals, pendingReads: reads } = this.#parts.service;
    return { proposals, reads, bytes: this.#parts.consensus.pendingBytes };
  }

  /** The error that stopped this node; undefined while it runs. */
  get failure(): ClusterError | undefined {
    return this.#parts.service.failure;
  }

  /** @internal A command that is proposed from now on gets at least this `timeMs`. */
  get logTimeMsMin(): number {
    return this.#parts.consensus.logTimeMsMin;
  }

  /** @internal */
  get copies(): CopyGate {
    return this.#parts.service.copies;
  }

  /** @internal */
  get inspection(): Inspection {
    const { consensus, service } = this.#parts;
    return {
      ...this.#facts,
      isStopping: this.#isStopping,
      backups: this.#schedule?.status,
      discovered: this.#discovered,
      sendTo: (node, bytes) => consensus.sendTo(node, bytes),
      listen: (onMessage) => {
        const earlier = service.onOtherMessage;
        service.onOtherMessage = (from, bytes) =>
          earlier(from, bytes) === true || onMessage(from, bytes);
      },
    };
  }

  /**
   * Proposes `command` to the cluster. Works on any node: followers forward it to the leader. The
   * command is executed exactly once. While there is no leader, the call waits.
   *
   * @returns the result of the state machine on this node
   * @throws CommandRejected, or a subclass, if the state machine rejected the command
   * @throws ClusterError Failed: OVERLOADED, PROPOSAL_TOO_LARGE, BAD_COMMAND,
   *   VERSION_NOT_SUPPORTED. Indeterminate: ABORTED, TIMED_OUT; STOPPED, STATE_MACHINE_FAILED,
   *   DIVERGED or CONSENSUS_FAILED if this node stops first; OUTCOME_UNKNOWN if it fell so far
   *   behind that it had to catch up from a snapshot
   */
  propose(command: Command, options: CallOptions = NO_OPTIONS): Promise<Result> {
    return this.#propose(command, undefined, options);
  }

  /**
   * Queries the local state machine, once it is as up to date as `consistency` requires.
   *
   * @returns the result of the state machine's `query`
   * @throws any error that `query` throws
   * @throws ClusterError NO_QUERY, NO_LEASES, OVERLOADED, ABORTED, TIMED_OUT, or the error that
   *   stopped this node
   */
  read(query: Query, options: ReadOptions = NO_OPTIONS): Promise<Answer> {
    return this.#call(this.#parts.calls.read, options, (waiter) =>
      this.#parts.service.read(query, options.consistency ?? 'linearizable', waiter),
    );
  }

  /**
   * Resolves once the local state machine is as up to date as `consistency` requires. Reading it
   * directly is then linearizable, unless `consistency` is 'stale' (Raft dissertation, section
   * 6.4).
   *
   * @throws ClusterError as `read`
   */
  readBarrier(options: ReadOptions = NO_OPTIONS): Promise<void> {
    return this.#call(this.#parts.calls.read, options, (waiter) =>
      this.#parts.service.barrier(options.consistency ?? 'linearizable', waiter),
    );
  }

  /**
   * Resolves when at most half of this node's limit on pending proposals is in use, usually at
   * once. Await it for backpressure when proposing without awaiting the results.
   *
   * @throws ClusterError ABORTED, TIMED_OUT, or the error that stopped this node
   */
  untilRoom(options: CallOptions = NO_OPTIONS): Promise<void> {
    return this.#call(this.#parts.calls.room, options, (waiter) =>
      this.#parts.service.awaitRoom(waiter),
    );
  }

  /**
   * Runs `work` each time this node becomes the leader, with a signal that aborts when leadership
   * may have been lost. Runs never overlap. Errors that `work` throws after its signal has aborted
   * are ignored.
   *
   * @returns a promise that resolves when `options.signal` aborts or this node stops
   * @throws any error that `work` throws before its signal aborts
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
   * Transfers leadership from this node, which must be the leader, to `target`. Clients see a delay
   * of a few ms.
   *
   * @returns a promise that resolves when `target` is the leader
   * @throws ClusterError NOT_LEADER, naming the leader; TRANSFER_FAILED if `target` is not a voter
   *   or another node was elected. Indeterminate: TIMED_OUT (after 5 s by default), ABORTED, or the
   *   error that stopped this node
   */
  async transferLeadership(target: NodeId, options: CallOptions = NO_OPTIONS): Promise<void> {
    checkId(target);
    const asked = this.#parts.calls.transfer(target);
    return this.#call(asked, options, (waiter) => transferTo(target, this.#parts, waiter));
  }

  /** The members according to the latest membership entry; undefined until this node has joined. */
  get members(): ReportedMembers | undefined {
    const { current } = this.#parts.members;
    return current && reported(current);
  }

  /**
   * Adds a member, or changes a member's address, role, priority or note. A new voter starts as a
   * learner and is promoted once it has kept up for two seconds and answers at that address.
   * Start the new node with `start: 'joins'`, before or after this call.
   *
   * @returns the committed target membership, which may take a while to be reached
   * @throws ClusterError MEMBERS_REFUSED, with the reason. Indeterminate: ABORTED, TIMED_OUT, or
   *   the error that stopped this node
   */
  async addNode(
    node: ConsensusMember,
    options: AddNodeOptions = NO_OPTIONS,
  ): Promise<ReportedMembers> {
    checkManualMembers(this.#discovered, 'addNode');
    checkMember(node);
    checkCall(options, ADD_NODE_OPTIONS);
    const { replace, ...call } = options;
    if (replace !== undefined) checkId(replace);
    const edit = { joining: [memberOf(node)], leaving: replace === undefined ? [] : [replace] };
    return reported(await this.#parts.members.change(call, edit));
  }

  /**
   * Removes a member, which may be the leader or this node. Stop the removed node afterwards.
   * Removing a node that was added with `replace`, before it votes, cancels the replacement.
   *
   * @returns the committed target membership
   * @throws ClusterError as `addNode`
   */
  async removeNode(id: NodeId, options: CallOptions = NO_OPTIONS): Promise<ReportedMembers> {
    checkManualMembers(this.#discovered, 'removeNode');
    checkId(id);
    return reported(await this.#parts.members.change(options, { leaving: [id] }));
  }

  /**
   * Ends a `status.divergence`: the other replicas set their states aside in `damaged/`, and copy
   * that of node `id`, one at a time. Call it on any node. `requestTimeoutMs` does not apply.
   *
   * @throws ClusterError BAD_OPTIONS if the replicas are not known to differ, or that node is down.
   *   Indeterminate: ABORTED, TIMED_OUT, or the error that stopped this node
   */
  async keepReplica(id: NodeId, options: CallOptions = NO_OPTIONS): Promise<KeptReplica> {
    checkId(id);
    const { guard } = this.#parts;
    if (guard === undefined) {
      throw new ClusterError('BAD_OPTIONS', 'the replicas are not compared: set compareReplicas');
    }
    const kind = { what: `copying the state of node ${id}`, afterwards: 'mayHappen' } as const;
    return withSteps(kind, options, async (signal) => {
      await this.readBarrier({ signal, timeoutMs: Infinity });
      return guard.keep(id, AbortSignal.any([signal, this.#stopped.signal]));
    });
  }

  /**
   * Uses renewed certificates for new peer connections. Existing connections are unaffected. A
   * certificate that is not valid yet takes effect once it is.
   *
   * @throws ClusterError BAD_OPTIONS if the material is unusable, expired, untrusted or for another
   *   host; the old certificates stay in use
   */
  renewCertificates(material: Given<KeyMaterial>): void {
    this.#parts.consensus.renewCertificates(material);
    this.#discovered?.renewCertificates(material);
    this.#expiry?.renew(material);
  }

  /**
   * Writes a verified backup that contains every write acknowledged before the call.
   *
   * @throws ClusterError BACKUP_FAILED, ABORTED, TIMED_OUT, or the error that stopped this node
   */
  backup(file: string, options: CallOptions = NO_OPTIONS): Promise<BackupInfo> {
    return this.#backups.write(file, options);
  }

  /** Acts on the option `backups`. A host passes the source of all its groups. @internal */
  scheduleBackups(source: ScheduledState): void {
    this.#schedule = librarySchedule(this.inspection, this.#parts.consensus, source);
  }

  /**
   * Stops this node. It remains a member and keeps its data. With `discovery`, it first hands its
   * vote to another node, if there is one.
   */
  async stop(): Promise<void> {
    this.#isStopping = true;
    if (this.#discovered !== undefined) await this.#discovered.leave();
    const { consensus, service } = this.#parts;
    const stopped = new ClusterError('STOPPED', `node ${this.id} was stopped`);
    this.#end(stopped);
    consensus.announceStop('shutdown');
    await this.#stopConsensus();
    service.end(stopped);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #start(): Promise<void> {
    const { consensus, service } = this.#parts;
    await consensus.start(service).catch(async (error: unknown) => {
      await service.durable?.close();
      throw service.failure ?? error;
    });
    try {
      await new Promise<void>((resolve, reject) => service.awaitReplay({ resolve, reject }));
      if (service.failure !== undefined) throw service.failure;
      this.#parts.guard?.start();
    } catch (error) {
      await this.#stopConsensus();
      throw error;
    }
    this.#notifier.onStarted();
  }

  /** A durable state is closed first, while this node has the lock of the data directory. */
  async #stopConsensus(): Promise<void> {
    const { consensus, service } = this.#parts;
    const saved = this.#schedule?.stop();
    if (service.durable !== undefined) await service.durable.close();
    this.#parts.guard?.stop();
    await Promise.all([saved, consensus.stop()]);
    this.#discovered?.releaseDirectory();
  }

  #call<T>(kind: CallKind, options: CallOptions, ask: (waiter: Waiter<T>) => Forget): Promise<T> {
    const result = withTimeout(kind, options, ask);
    return this.#stopped.signal.aborted ? result.catch(rethrowLater) : result;
  }

  #propose(command: Command, onlyInTerm: number | undefined, options: CallOptions) {
    return this.#call<Result>(this.#parts.calls.proposal, options, (waiter) =>
      this.#parts.service.propose(command, onlyInTerm, waiter),
    );
  }

  #onLeadership(leadership: Leadership): void {
    const leads = leadership.role === 'leader' && leadership.isServing;
    const { consensus, terms } = this.#parts;
    // A hold expires by its own timer. Ended sooner, it could resume with the same fencing token.
    if (!consensus.isSilent) terms.onLeadership(leads ? leadership.term : undefined);
    this.#facts.times.onLeadership(leadership);
    this.#notifier.onLeadership(leadership);
  }

  /** Stops everything: no result or snapshot may come from a failed state machine. */
  #onFatal(error: ClusterError): void {
    this.#discovered?.fail(error);
    this.#parts.consensus.announceStop('crash');
    void this.#stopConsensus();
    this.#end(error);
    this.#notifier.onFatal(error);
  }

  #end(why: unknown): void {
    this.#parts.terms.stop();
    this.#parts.guard?.stop();
    this.#expiry?.close();
    this.#stopped.abort(why);
  }
}

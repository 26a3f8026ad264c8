import {
  campaign,
  type HandOver,
  hastenHeartbeats,
  type InstallSnapshot,
  type Message,
  NO_NODE,
  type NodeId,
  RaftNode,
  type Ready,
  setUnflushedBytesMax,
} from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { Clock } from '../../shared/clock.ts';
import type { FailoverTimeline } from '../../shared/failover/failover-timeline.ts';
import type { Departure, HandOverReason } from '../../shared/failover/failover.ts';
import { PendingCommands } from '../forwarding/pending-commands.ts';
import { History, withBootstrapIdentity } from '../history/history.ts';
import { Leases } from '../leases/leases.ts';
import { LIMITS } from '../../shared/limits.ts';
import { participants } from '../../shared/membership/members.ts';
import { Repairs } from '../repair/repairs.ts';
import type { Leadership, Recovered } from '../../shared/service.ts';
import { fatalMessage, type ServiceRequest } from '../../shared/messages.ts';
import type {
  SnapshotSink,
  Transport,
  TransportHandler,
} from '../../shared/transport/transport.ts';
import type { ForwardCommands, PeerMessage } from '../../shared/wire/peer-message.ts';
import type { WorkListener } from '../../shared/work/no-counts.ts';
import { WorkCounts } from '../../shared/work/work-counts.ts';
import { AdmissionQueue } from './admission-queue.ts';
import { BatchingPort } from './batching-port.ts';
import type { SuspicionCause } from './campaign-plan.ts';
import { Delivery } from './delivery.ts';
import type { DriverOptions } from './driver-options.ts';
import { membershipDutiesOf, waitsOf, type Waits } from './driver-parts.ts';
import { observeEntry } from './entry-observers.ts';
import { FailureDetector, type DriverFailureDetector } from './failure-detector.ts';
import { isRemoved, timelineOf, watchLeadership, type LeadershipWatch } from './leadership.ts';
import type { MembershipDuties } from './membership-duties.ts';
import { Persister } from './persister.ts';
import { Restorer } from './restorer.ts';
import type { ServicePort } from './service-port.ts';
import { ServiceRequests } from './service-requests.ts';
import { receiveSnapshot, streamSnapshot } from './snapshot-transfer.ts';
import { SnapshotTaker } from './snapshot-taker.ts';
import { DEFAULT_RETENTION } from '../../shared/retention.ts';
import { takeMessage } from './take-message.ts';
import { NodeWitness } from '../witness/node-witness.ts';
import { Takeovers } from '../witness/takeovers.ts';

/**
 * Drives one node's Raft core. Inputs come from the peers, the service and the clock; the core's
 * work is done through the log, the transport and the service port. Inputs only schedule the work,
 * which runs after all pending input has been read, so that it is batched. The same class runs in
 * production and in the simulator.
 */
export class ConsensusDriver implements TransportHandler {
  readonly core: RaftNode;
  readonly log: Log;
  readonly transport: Transport;
  readonly membership: MembershipDuties;
  readonly health: DriverFailureDetector;
  readonly history: History;
  readonly work: WorkListener;
  readonly #options: DriverOptions;
  readonly #service: ServicePort;
  readonly #batching: BatchingPort | undefined;
  readonly #clock: Clock;
  readonly #commands: PendingCommands;
  readonly #admission: AdmissionQueue;
  readonly delivery: Delivery;
  readonly persister: Persister;
  readonly #waits: Waits;
  readonly #leadership: LeadershipWatch;
  readonly #timeline: FailoverTimeline;
  readonly #requests: ServiceRequests;
  readonly snapshots: SnapshotTaker;
  readonly restorer: Restorer;
  readonly repairs: Repairs;
  readonly leases: Leases;
  readonly witness: NodeWitness;
  readonly takeovers: Takeovers;
  readonly mayBeMember = (peer: NodeId): boolean => this.membership.mayBeMember(peer);
  #departure: Departure | undefined;
  /** The reason for the latest transfer that this node started. */
  #handOverReason: HandOverReason | undefined;
  #isWorkScheduled = false;
  /** Before the start, inputs only accumulate: nothing is written, sent, delivered or ticked. */
  #isStarted = false;
  /** If true, no new work is started. */
  isStopped = false;

  constructor(given: DriverOptions) {
    if (given.isDurable === true)
      this.#batching = new BatchingPort(given.service, given.clock, given.config.id);
    const options = this.#batching === undefined ? given : { ...given, service: this.#batching };
    this.#options = options;
    this.#service = options.service;
    this.#clock = options.clock;
    this.log = options.log;
    const priorities = new Map(options.config.priorities);
    const config = withBootstrapIdentity({ ...options.config, priorities }, options);
    this.core = new RaftNode(config, options.log, options.random);
    this.history = new History(this, options);
    this.witness = options.nodeWitness ?? new NodeWitness(this, options);
    this.takeovers = new Takeovers(
      this,
      options.nodeWitness ? 'named' : 'default',
      options.onEvent,
    );
    this.membership = membershipDutiesOf(this, options, priorities);
    this.#admission = new AdmissionQueue(this.core, this.log, (ms) => this.health.logTimeMs(ms));
    const start = this.log.snapshot();
    this.work =
      options.work ?? new WorkCounts(this, this.#clock, start.index, this.log.lastIndex());
    this.#commands = new PendingCommands(start, (to, term, seenIndex, batch) => {
      this.#forward({ type: 'ForwardCommands', from: this.id, to, term, seenIndex, batch });
    });
    this.health = options.healthOf?.(this) ?? new FailureDetector(this, options);
    this.delivery = new Delivery(this, this.#service, start.index, (entry) => {
      observeEntry(entry, options.incarnation, this, parts);
      if (entry.kind === 'noop') this.#schedule();
    });
    this.persister = new Persister(this, options.clock, {
      onFailed: (error) => this.fail(error),
      onEvent: options.onEvent,
    });
    const retention = { ...(options.retention ?? DEFAULT_RETENTION), isDurable: options.isDurable };
    this.snapshots = new SnapshotTaker(this, retention, this.#service, (error) => {
      options.onEvent?.(`snapshot failed: ${error.message}`, { event: 'snapshotFailed' });
    });
    this.repairs = new Repairs(this, options);
    this.leases = new Leases(this, this.#service, options.processNowMs);
    this.restorer = new Restorer(this, this.#service, this.#onRestored);
    this.#timeline = timelineOf(this, options);
    this.#waits = waitsOf(this, options);
    const parts = {
      ...this.#waits,
      service: this.#service,
      timeline: this.#timeline,
      admission: this.#admission,
      delivery: this.delivery,
      commands: this.#commands,
    };
    this.#requests = new ServiceRequests(this, parts);
    this.#leadership = watchLeadership(this, parts);
    this.transport = options.connect(this);
    this.membership.poll();
  }

  get id(): NodeId {
    return this.#options.config.id;
  }

  /** False if this node is the only member. */
  get hasPeers(): boolean {
    const members = participants(this.core.membership);
    return members.size !== 1 || !members.has(this.id);
  }

  /** True if this node is about to stop. */
  get isDeparting(): boolean {
    return this.#departure !== undefined;
  }

  get leadership(): Leadership {
    return this.#leadership.current;
  }

  /** Leader changes seen since the start. */
  get elections(): number {
    return this.#leadership.changes;
  }

  get loadBytes(): number {
    return this.#commands.bytes;
  }

  /** True while work is planned or a snapshot is being taken. Either may change `waitsFor`. */
  get isWorking(): boolean {
    return this.#isWorkScheduled || this.snapshots.isUnderWay;
  }

  /** The event that pending requests and notifications are waiting for. */
  get waitsFor(): 'time' | 'peers' | 'nothing' {
    if (this.#waits.transfers.isWaiting || this.#leadership.isUnreported) return 'time';
    if (this.#timeline.isWaiting || this.takeovers.needsTicks) return 'time';
    const { membership, history, repairs } = this;
    if (membership.isReporting || history.needsTicks || repairs.needsTicks) return 'time';
    const isAsking = this.#waits.reads.isWaiting || membership.isWaiting;
    return isAsking || this.#commands.bytes > 0 ? 'peers' : 'nothing';
  }

  /** Restores the newest snapshot and starts working. */
  start(): Recovered {
    const lastIndex = this.log.lastIndex();
    const leadsAtOnce = this.membership.isOnlyVoter && !this.witness.isBarred;
    const replayIndex = leadsAtOnce ? lastIndex : this.delivery.recoveredIndex;
    this.#isStarted = true;
    this.#adaptToDisk();
    if (this.log.snapshot().index > 0) this.#restore();
    else this.restorer.beginEmpty();
    if (leadsAtOnce) campaign(this.core);
    this.#schedule();
    return { replayIndex, lastIndex, lastTerm: this.log.term(lastIndex) };
  }

  /** Ends all work. A flush in progress may still complete. */
  stop(): void {
    if (!this.isStopped && this.#isStarted) this.#sayFarewell();
    this.isStopped = true;
    this.#batching?.flush();
    this.history.stop();
    this.#waits.holds.stop();
    this.leases.own.onRequest(undefined);
    this.transport.close();
  }

  // --- inputs: the clock ---

  tick(): void {
    if (this.isStopped || !this.#isStarted) return;
    this.history.tick();
    this.core.tick();
    this.health.tick();
    this.persister.tick();
    this.#adaptToDisk();
    this.#waits.reads.tick();
    this.#leadership.tick();
    this.#timeline.tick();
    this.membership.tick();
    this.#waits.transfers.tick();
    this.repairs.tick();
    this.leases.tick();
    this.takeovers.onChange();
    this.#schedule();
  }

  /** A durable state must not be ahead of its log after a crash, so it always waits for the disk. */
  #adaptToDisk(): void {
    const { config, isDurable } = this.#options;
    const bytes = this.health.standings.isDiskSlow
      ? LIMITS.unflushedBytesMax
      : config.unflushedBytesMax;
    setUnflushedBytesMax(this.core, isDurable === true ? 0 : (bytes ?? 0));
  }

  // --- inputs: the service ---

  onRequest(request: ServiceRequest): void {
    this.#requests.take(request);
    this.#schedule();
  }

  /** This node is about to stop, which is the reason for any leader change from now on. */
  onDeparture(departure: Departure): void {
    this.#departure ??= departure;
  }

  /** The service is gone or stopping. Calls `onDone` once another node leads, or none can. */
  leave(departure: Departure, onDone: () => void): void {
    this.onDeparture(departure);
    this.health.leave();
    this.#waits.transfers.add({ target: undefined, whenUnfit: 'answer', onOutcome: onDone });
    this.#schedule();
  }

  /** Transfers leadership, if this node leads. `Succession` chooses the successor. */
  handOverTo(successor: NodeId, reason: HandOverReason): void {
    this.core.transferLeadership(successor);
    if (this.core.transferTarget !== NO_NODE) {
      this.#handOverReason = this.#departure ?? reason;
      this.#timeline.onHandOver(this.core.term, this.#handOverReason);
    }
    this.#schedule();
  }

  // --- inputs: the peers ---

  onMessage(message: PeerMessage): void {
    if (this.isStopped) return;
    const isAdmitted = this.history.onMessage(message);
    if (!isAdmitted && message.type === 'ForwardCommands') this.#admission.onDropped(message);
    if (!isAdmitted) return this.#schedule();
    this.#timeline.onMessage(message);
    this.health.beforeMessage(message);
    this.work.onMessage(message);
    if (message.type === 'ForwardCommands') this.#forward(message);
    else takeMessage(this, this.#service, message);
    this.health.afterMessage(message);
    this.#schedule();
  }

  onConnected(peer: NodeId): void {
    this.history.onConnected(peer);
    this.health.onConnected(peer);
    this.work.onConnected(peer);
    this.#commands.onConnected(peer);
    this.#schedule();
  }

  /** Repeats what may have been lost. The peer has not failed, so it is not suspected. */
  onRerouted(peer: NodeId): void {
    if (this.isStopped) return;
    this.core.reportUnreachable(peer);
    hastenHeartbeats(this.core);
    this.history.onRerouted(peer);
    this.#waits.reads.onRerouted(peer);
    this.leases.own.onRerouted(peer);
    this.health.onConnected(peer);
    this.#commands.onConnected(peer);
    this.#schedule();
  }

  onDisconnected(peer: NodeId): void {
    if (this.isStopped) return;
    this.core.reportUnreachable(peer);
    this.history.onDisconnected(peer);
    this.#waits.holds.onDisconnected(peer);
    this.leases.onDisconnected(peer);
    this.takeovers.onChange();
    this.health.onDisconnected(peer);
    this.work.onDisconnected(peer);
    this.#schedule();
  }

  // --- inputs: the failure detector ---

  onSuspected(cause: SuspicionCause): void {
    this.#timeline.onSuspected(cause);
    this.#schedule();
  }

  onCampaign(): void {
    this.#timeline.onCampaign();
    this.#schedule();
  }

  onSnapshot(offer: InstallSnapshot): SnapshotSink | undefined {
    if (!this.history.onSnapshot(offer)) return undefined;
    return this.repairs.onOffer(offer, () => receiveSnapshot(this, offer, () => this.#schedule()));
  }

  /** A flush has completed, which may enable more work. */
  onPersisted(): void {
    if (!this.isStopped) this.snapshots.onPersisted();
    this.#schedule();
  }

  /** Sends a message of the core. Pending commands are piggybacked on a granted vote. */
  send(message: Message): void {
    this.transport.send(message.type === 'HandOver' ? this.#explain(message) : message);
    this.health.onSend(message);
    if (message.type === 'Heartbeat' || message.type === 'HeartbeatResponse')
      this.leases.own.onBeat();
    if (message.type !== 'RequestVoteResponse' || !message.granted) return;
    this.#commands.onVoted(message.to, message.term);
  }

  /** The core hands over by itself only when it has been removed from the voters. */
  #explain(message: HandOver): PeerMessage {
    const reason = isRemoved(this.core, this.id) ? 'removal' : this.#handOverReason;
    this.#timeline.onHandOver(message.lastTerm, reason);
    return { ...message, reason };
  }

  #sayFarewell(): void {
    const reason = this.#departure;
    if (reason === undefined) return;
    for (const { id: to } of this.membership.peers) {
      this.transport.send({ type: 'Farewell', from: this.id, to, reason });
    }
    this.transport.flush();
  }

  #schedule(): void {
    if (this.#isWorkScheduled || this.isStopped || !this.#isStarted) return;
    this.#isWorkScheduled = true;
    if (this.#options.planWork === undefined) this.#clock.soon(this.#work);
    else this.#options.planWork(this.#work);
  }

  /**
   * Ordered by urgency. The flush starts first, which takes no time. Then messages go to the peers,
   * so that their disks work in parallel. The service comes last, because clients of other nodes
   * are further away. With few CPUs, a process that a message wakes may preempt this one.
   */
  readonly #work = (): void => {
    this.#isWorkScheduled = false;
    if (this.isStopped) return;
    this.#admission.retry();
    this.history.poll();
    this.takeovers.poll();
    if (!this.repairs.forEachReady(this.#handle)) return;
    // A delivery or a restore may have made this node ready to serve.
    this.#leadership.poll();
    this.#timeline.afterWork(this.core);
    this.persister.flush();
    this.transport.flush();
    this.#leadership.notify();
    this.delivery.deliver();
    this.transport.flush();
    this.log.release(Math.min(this.delivery.deliveredIndex, this.core.sentIndex));
  };

  /** Handles one Ready, in the order that its contract requires. */
  readonly #handle = (ready: Ready): void => {
    this.#waits.holds.checkRole();
    this.leases.checkMembership();
    if (ready.snapshot !== undefined) {
      this.log.installSnapshot(ready.snapshot);
      this.replaceState();
    }
    if (ready.entries.length > 0) this.log.append(ready.entries);
    if (ready.hardState !== undefined) this.log.setHardState(ready.hardState);
    for (const message of ready.messages) {
      if (message.type === 'InstallSnapshot') streamSnapshot(this, message, () => this.#schedule());
      else this.send(message);
    }
    this.persister.add(ready);
    this.work.onReady(ready);
    this.delivery.onCommitted(ready.committedEntries);
    for (const state of ready.readStates) this.#waits.reads.onReadState(state);
    this.membership.poll();
    this.#leadership.poll();
  };

  #forward(commands: ForwardCommands): void {
    if (commands.to !== this.id) return this.transport.send(commands);
    this.work.onAdmissionBegin();
    if (this.#admission.add(commands)) this.#schedule();
    this.work.onAdmissionEnd(this.#admission.waiting);
  }

  /** Restores the service from the log's newest snapshot, which came from a peer. */
  replaceState(): void {
    const sequence = this.#commands.onStateReplaced(this.log.snapshot());
    // Posted first, because later commands may be delivered during the restore.
    if (sequence !== undefined) this.#service.post({ type: 'outcomesUnknown', sequence });
    this.snapshots.checkpoints?.onStateReplaced();
    this.#restore();
  }

  #restore(): void {
    this.snapshots.abandon();
    this.delivery.pause();
    this.work.onRestoreBegin();
    this.restorer.begin();
  }

  readonly #onRestored = (index: number, timeMs: number, tookMs?: number): void => {
    this.work.onRestoreEnd(tookMs);
    this.#admission.onCommittedTime(timeMs);
    this.#admission.onTermOpened(this.log.snapshot().term);
    this.repairs.onRestored(index);
    this.delivery.resume(index);
    this.#schedule();
  };

  /** The log cannot be read or written. */
  fail(error: Error): void {
    if (this.isStopped) return;
    this.onDeparture('disk failure');
    this.stop();
    this.#service.post(fatalMessage(error));
  }
}

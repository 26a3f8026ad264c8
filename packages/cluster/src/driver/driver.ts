import type { InstallSnapshot, Message, NodeId, Ready } from '@bellwether/raft';
import { campaign, NO_NODE, RaftNode } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { Clock } from '../clock.ts';
import type { FailoverTimeline } from '../failover/failover-timeline.ts';
import { PendingCommands } from '../forwarding/pending-commands.ts';
import { History, withFoundingIdentity } from '../history/history.ts';
import { Repairs } from '../repair/repairs.ts';
import type { Leadership, Recovered } from '../service.ts';
import { fatalMessage, type ServiceRequest } from '../messages.ts';
import type { SnapshotSink, Transport, TransportHandler } from '../transport/transport.ts';
import type { ForwardCommands, PeerMessage } from '../wire/peer-message.ts';
import type { WorkListener } from '../work/no-counts.ts';
import { WorkCounts } from '../work/work-counts.ts';
import { AdmissionQueue } from './admission-queue.ts';
import type { SuspicionCause } from './campaign-plan.ts';
import { Delivery } from './delivery.ts';
import type { DriverOptions } from './driver-options.ts';
import { membershipDutiesOf, waitsOf, type Waits } from './driver-parts.ts';
import { observeEntry } from './entry-observers.ts';
import { Health, type DriverHealth } from './health.ts';
import { timelineOf, watchLeadership, type LeadershipWatch } from './leadership.ts';
import type { MembershipDuties } from './membership-duties.ts';
import { Persister } from './persister.ts';
import { Restorer } from './restorer.ts';
import type { ServicePort } from './service-port.ts';
import { ServiceRequests } from './service-requests.ts';
import { receiveSnapshot, streamSnapshot } from './snapshot-transfer.ts';
import { DEFAULT_RETENTION, SnapshotTaker } from './snapshot-taker.ts';
import { takeMessage } from './take-message.ts';

/**
 * Drives one node's core: inputs from the peers, the service and the clock go in, and the
 * core's work is done through the log, the transport and the service port. Inputs only mark that
 * there is work; it is done once all inputs that are already waiting have been taken, so whatever
 * comes together goes out together. The same class runs in production and in the simulator.
 */
export class ConsensusDriver implements TransportHandler {
  readonly core: RaftNode;
  readonly log: Log;
  readonly transport: Transport;
  readonly membership: MembershipDuties;
  readonly health: DriverHealth;
  readonly history: History;
  readonly work: WorkListener;
  readonly #options: DriverOptions;
  readonly #service: ServicePort;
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
  readonly mayBeMember = (stranger: NodeId): boolean => this.membership.mayBeMember(stranger);
  #isWorkScheduled = false;
  /** Until then inputs only accumulate: nothing is written, sent or delivered, and no time passes. */
  #isStarted = false;
  /** Nothing is begun any more. */
  isStopped = false;

  constructor(options: DriverOptions) {
    this.#options = options;
    this.#service = options.service;
    this.#clock = options.clock;
    this.log = options.log;
    const priorities = new Map(options.config.priorities);
    const config = withFoundingIdentity({ ...options.config, priorities }, options);
    this.core = new RaftNode(config, options.log, options.random);
    this.history = new History(this, options);
    this.membership = membershipDutiesOf(this, options, priorities);
    this.#admission = new AdmissionQueue(this.core, this.log, (ms) => this.health.logTimeMs(ms));
    const start = this.log.snapshot();
    this.work =
      options.work ?? new WorkCounts(this, this.#clock, start.index, this.log.lastIndex());
    this.#commands = new PendingCommands(start, (to, term, seenIndex, batch) => {
      this.#forward({ type: 'ForwardCommands', from: this.id, to, term, seenIndex, batch });
    });
    this.health = options.healthOf?.(this) ?? new Health(this, options);
    this.delivery = new Delivery(this, this.#service, start.index, (entry) => {
      observeEntry(entry, options.incarnation, this, parts);
      if (entry.kind === 'noop') this.#schedule();
    });
    this.persister = new Persister(this, options.clock, {
      onFailed: (error) => this.fail(error),
      onEvent: options.onEvent,
    });
    const retention = options.retention ?? DEFAULT_RETENTION;
    this.snapshots = new SnapshotTaker(this, retention, this.#service, (error) => {
      options.onEvent?.(`no snapshot: ${error.message}`, { event: 'snapshotFailed' });
    });
    this.repairs = new Repairs(this, options);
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
    this.membership.look();
  }

  get id(): NodeId {
    return this.#options.config.id;
  }

  get leadership(): Leadership {
    return this.#leadership.current;
  }

  /** Changes of leadership seen since the start. */
  get elections(): number {
    return this.#leadership.changes;
  }

  get loadBytes(): number {
    return this.#commands.bytes;
  }

  /** What the service's requests, and what it is yet to be told, depend on. */
  get waitsFor(): 'time' | 'peers' | 'nothing' {
    if (this.#waits.transfers.isWaiting || this.#leadership.isUntold) return 'time';
    const { membership, history, repairs } = this;
    if (membership.isReporting || history.needsTicks || repairs.needsTicks) return 'time';
    const isAsking = this.#waits.reads.isWaiting || membership.isWaiting;
    return isAsking || this.#commands.bytes > 0 ? 'peers' : 'nothing';
  }

  /** Brings the service to the newest snapshot, and begins. */
  start(): Recovered {
    const lastIndex = this.log.lastIndex();
    const { isOnlyVoter } = this.membership;
    const replayIndex = isOnlyVoter ? lastIndex : this.delivery.recoveredIndex;
    this.#isStarted = true;
    if (this.log.snapshot().index > 0) this.#restore();
    else this.restorer.beginEmpty();
    if (isOnlyVoter) campaign(this.core);
    this.#schedule();
    return { replayIndex, lastIndex, lastTerm: this.log.term(lastIndex) };
  }

  /** Ends all work; what is being flushed may still be flushed. */
  stop(): void {
    this.isStopped = true;
    this.#waits.holds.stop();
    this.transport.close();
  }

  // --- inputs: the clock ---

  tick(): void {
    if (this.isStopped || !this.#isStarted) return;
    this.history.tick();
    this.core.tick();
    this.health.tick();
    this.persister.tick();
    this.#waits.reads.tick();
    this.#leadership.tick();
    this.membership.tick();
    this.#waits.transfers.tick();
    this.repairs.tick();
    this.#schedule();
  }

  // --- inputs: the service ---

  onRequest(request: ServiceRequest): void {
    this.#requests.take(request);
    this.#schedule();
  }

  /** The service is gone, and this node goes as soon as another one leads, or none can. */
  leave(onDone: () => void): void {
    this.health.leave();
    this.#waits.transfers.add({ target: undefined, whenUnfit: 'answer', onOutcome: onDone });
    this.#schedule();
  }

  /** Has `successor` lead next, if this node leads now; who that is to be is decided by `Succession`. */
  handOverTo(successor: NodeId): void {
    this.core.transferLeadership(successor);
    if (this.core.transferTarget !== NO_NODE) this.#timeline.onSuspected('transfer');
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

  onDisconnected(peer: NodeId): void {
    if (this.isStopped) return;
    this.core.reportUnreachable(peer);
    this.history.onDisconnected(peer);
    this.#waits.holds.onDisconnected(peer);
    this.health.onDisconnected(peer);
    this.work.onDisconnected(peer);
    this.#schedule();
  }

  // --- inputs: the failure detector ---

  /** The leader is suspected from now on. */
  onSuspected(cause: SuspicionCause): void {
    this.#timeline.onSuspected(cause);
    this.#schedule();
  }

  /** This node has begun a campaign. */
  onCampaign(): void {
    this.#timeline.onCampaign();
    this.#schedule();
  }

  onSnapshot(offer: InstallSnapshot): SnapshotSink | undefined {
    if (!this.history.onSnapshot(offer.from)) return undefined;
    return this.repairs.onOffer(offer, () => receiveSnapshot(this, offer, () => this.#schedule()));
  }

  /** The persister's flush is done: there may be work again. */
  onPersisted(): void {
    this.#schedule();
  }

  /** A message of the core, as soon as it may leave. What waits here goes along with a vote. */
  send(message: Message): void {
    this.transport.send(message);
    this.health.onSend(message);
    if (message.type !== 'RequestVoteResponse' || !message.granted) return;
    this.#commands.onVoted(message.to, message.term);
  }

  #schedule(): void {
    if (this.#isWorkScheduled || this.isStopped || !this.#isStarted) return;
    this.#isWorkScheduled = true;
    if (this.#options.planWork === undefined) this.#clock.soon(this.#work);
    else this.#options.planWork(this.#work);
  }

  /**
   * In the order of what is waited for: the disk begins, which takes no time; the peers' messages leave, so that their
   * disks work beside this one's; the service comes last, because whoever waits on another node is further away.
   * Where there are few processors, whom a message wakes may go on in this one's place.
   */
  readonly #work = (): void => {
    this.#isWorkScheduled = false;
    if (this.isStopped) return;
    this.#admission.retry();
    this.history.look();
    if (!this.repairs.forEachReady(this.#handle)) return;
    // A delivery or a restore may have made this node ready to serve.
    this.#leadership.look();
    this.#timeline.afterWork(this.core);
    this.persister.flush();
    this.transport.flush();
    this.#leadership.tell();
    this.delivery.deliver();
    this.transport.flush();
    this.log.release(Math.min(this.delivery.deliveredIndex, this.core.sentIndex));
  };

  /** Does the work of one Ready, in the order that its contract demands. */
  readonly #handle = (ready: Ready): void => {
    this.#waits.holds.checkRole();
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
    this.membership.look();
    this.#leadership.look();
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
    // First, since later commands may be delivered within the restore.
    if (sequence !== undefined) this.#service.post({ type: 'outcomesUnknown', sequence });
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

  fail(error: Error): void {
    if (this.isStopped) return;
    this.stop();
    this.#service.post(fatalMessage(error));
  }
}

import type { LogIndex, NodeId, ReadBasis, RequestId, Term } from '@bellwether/raft';
import { realTime, type Given, type KeyMaterial } from '@bellwether/basics';
import { assert } from '../../shared/assert.ts';
import {
  BATCH_ITEM_HEADER_BYTES,
  COMMAND_HEADER_BYTES,
  writeItemHeader,
} from '../../shared/command.ts';
import { ClusterError } from '../../shared/errors.ts';
import {
  type FailoverReport,
  NO_FAILOVERS,
  withFailover,
} from '../../shared/failover/failover-history.ts';
import type { Departure } from '../../shared/failover/failover.ts';
import { LEASE_LIMITS } from '../../shared/leases/lease-rules.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { MembersChange } from '../../shared/membership/members.ts';
import type {
  Consensus,
  DurableEvents,
  Leadership,
  NodeStatus,
  Service,
} from '../../shared/service.ts';
import { PackedBatch } from '../../shared/channel/committed-batch.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import type {
  Committed,
  HoldRequest,
  LeaseRequest,
  ToConsensus,
  ToService,
} from '../../shared/messages.ts';
import type { ChannelHandlers, ConsensusChannel } from './consensus-channel.ts';
import { startError, withTraits } from '../../shared/traits.ts';
import { checkRenewal } from '../../shared/transport/key-material.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';
import { DurableInbox } from './durable-inbox.ts';
import { SILENCE_TEXT, silentStatus, withoutLeader } from './silence-watch.ts';
import { SnapshotSteps } from './snapshot-steps.ts';
import { isPooled } from '../../shared/channel/buffer-pool.ts';
import { WorkerChannel } from './worker-channel.ts';
import { REPAIR_LIMITS } from '../../shared/repair/limits.ts';
import type { ClaimRequest, WitnessView } from '../../shared/witness/witness.ts';
import { FormerClusterWatch } from '../former-cluster.ts';
import { keeperOfFixedMembers } from '../witness/fixed-members.ts';
import type { RecordKeeper } from '../witness/record-keeper.ts';
import { witnessOf, type WitnessOption } from '../witness/witness-option.ts';
import { portOf } from '../witness/witness-port.ts';

const ITEM_OVERHEAD_BYTES = BATCH_ITEM_HEADER_BYTES + COMMAND_HEADER_BYTES;

/**
 * The service's proxy for the consensus: sends requests over a channel and dispatches the events.
 */
export class ConsensusClient implements Consensus {
  readonly nodeId: NodeId;
  /** Called after each new `status`, besides the service. */
  onStatus: (() => void) | undefined;
  onLeaseBegan: (() => void) | undefined;
  onLeaseExpired: ((key: number, term: Term) => void) | undefined;
  /** The last leadership event, which may be newer than the status. */
  protected reportedLeadership: Leadership | undefined;
  protected readonly failoversKept: number = LIMITS.failoversKept;
  readonly #options: ConsensusOptions;
  readonly #onEvent: OnEvent;
  readonly #channel: ConsensusChannel;
  readonly #stopped: Promise<void>;
  #settleStarted: { resolve: () => void; reject: (error: Error) => void } | undefined;
  #settleStopped: (() => void) | undefined;
  #outgoing = new Uint8Array(0);
  #outgoingBytes = 0;
  #sequence = 0;
  /** The newest command that was proposed while another one was pending. */
  #concurrentSequence = 0;
  #requestId: RequestId = 0;
  readonly #unseen = new UnseenBatches();
  #appliedIndex: LogIndex = 0;
  #unreportedBytes = 0;
  /** Buffers of applied batches, returned with the next report. */
  #emptied: ArrayBuffer[] = [];
  /** Set while there are batches to report: an idle node has no timer. */
  #stopReporting: (() => void) | undefined;
  readonly #snapshot = new SnapshotSteps((message) => this.#post(message));
  readonly #rebuilds = new RebuildBudget();
  #status: NodeStatus | undefined;
  #statusAtMs = 0;
  /** 0 while the consensus reports. */
  #silentMs = 0;
  #failovers = NO_FAILOVERS;
  /** Addresses that wait for `start`; undefined once it was called. */
  #earlyAddresses: readonly PeerAddress[] | undefined = [];
  #isStopping = false;
  #isAlone = false;
  readonly #openChanges = new Set<RequestId>();
  /** The transfer that `transferAtExit` waits for. */
  #exitTransfer: RequestId | undefined;
  #onClaim: ((claim: ClaimRequest) => void) | undefined;
  #witness: { readonly keeper: RecordKeeper; readonly stop: AbortController } | undefined;
  #formerCluster: FormerClusterWatch | undefined;
  #service: Service | undefined;
  readonly #flush = (): void => this.#flushCommands();

  /**
   * Nothing runs before `start`, so the service can be constructed with this object first.
   *
   * @param onEvent receives log messages
   * @param channel defaults to a worker thread of this process
   */
  constructor(
    options: ConsensusOptions,
    onEvent: OnEvent,
    channel: ConsensusChannel = new WorkerChannel(options),
  ) {
    this.#options = options;
    this.nodeId = options.id;
    this.#onEvent = onEvent;
    this.#stopped = new Promise((resolve) => (this.#settleStopped = resolve));
    this.#channel = channel;
  }

  /**
   * Starts the consensus. Call it once, before any request.
   *
   * @param service may be called before the promise resolves, but not in the current event loop
   *   turn
   * @throws ClusterError LISTEN_FAILED, DATA_DIR_FAILED, or a storage code if the log is corrupt or
   *   belongs to another node
   */
  start(service: Service): Promise<void> {
    this.#service = service;
    return new Promise((resolve, reject) => {
      this.#settleStarted = { resolve, reject };
      const dispatch = (message: ToService): void => this.#onMessage(service, message);
      const inbox = service.durable && this.#inboxOf(service.durable, dispatch);
      this.#open({
        onMessage: inbox === undefined ? dispatch : (message) => inbox.take(message),
        onMessageAtExit: (message) => this.#onMessageAtExit(message),
        onError: (error) => this.#onFatal(service, error),
        onExit: () => this.#onExit(),
      });
      const addresses = this.#earlyAddresses ?? [];
      this.#earlyAddresses = undefined;
      if (addresses.length > 0) this.setAddresses(addresses);
    });
  }

  get pendingBytes(): number {
    return this.#outgoingBytes + this.#unseen.bytes;
  }

  get status(): NodeStatus {
    assert(this.#status !== undefined, 'a started node has reported');
    if (!this.isSilent) return this.#status;
    const { term } = this.reportedLeadership ?? this.#status.leadership;
    return silentStatus(this.#status, term, this.#silentMs);
  }

  /** True while the consensus has stopped reporting, and so is presumed to have no leader. */
  get isSilent(): boolean {
    return this.#silentMs > 0;
  }

  /** True if this node is the only member, and stays so until this thread requests a change. */
  get isAlone(): boolean {
    return this.#isAlone && !this.#isStopping;
  }

  get failovers(): FailoverReport {
    return this.#failovers;
  }

  propose(payload: Uint8Array): number {
    if (payload.length > LIMITS.proposalBytesMax) {
      const message = `a proposal of ${payload.length} bytes exceeds ${LIMITS.proposalBytesMax}`;
      throw new ClusterError('PROPOSAL_TOO_LARGE', message);
    }
    const size = ITEM_OVERHEAD_BYTES + payload.length;
    if (this.#outgoingBytes + size > LIMITS.commandBatchBytesMax) this.#flushCommands();
    this.#reserve(size);
    if (this.#outgoingBytes === 0) this.#planFlush();
    this.#sequence += 1;
    if (this.pendingBytes > 0) this.#concurrentSequence = this.#sequence;
    const at = writeItemHeader(this.#outgoing, this.#outgoingBytes, {
      origin: this.nodeId,
      incarnation: this.#options.incarnation,
      sequence: this.#sequence,
      payloadBytes: payload.length,
    });
    this.#outgoing.set(payload, at);
    this.#outgoingBytes += size;
    return this.#sequence;
  }

  readIndex(basis: ReadBasis = 'lease'): RequestId {
    this.#requestId += 1;
    this.#post({ type: 'readIndex', requestId: this.#requestId, basis });
    return this.#requestId;
  }

  sendToLeader(bytes: Uint8Array): void {
    this.#post({ type: 'serviceMessage', to: 'leader', bytes });
  }

  sendToPeers(bytes: Uint8Array, kind?: 'news' | 'routine'): void {
    const to = kind === 'routine' ? 'neighbours' : 'peers';
    this.#post({ type: 'serviceMessage', to, bytes });
  }

  sendTo(node: NodeId, bytes: Uint8Array): void {
    this.#post({ type: 'serviceMessage', to: node, bytes });
  }

  transferLeadership(target?: NodeId, whenUnfit: 'answer' | 'wait' = 'answer'): RequestId {
    this.#requestId += 1;
    const requestId = this.#requestId;
    this.#post({ type: 'transferLeadership', requestId, target, whenUnfit });
    return requestId;
  }

  /** Gives the other nodes' failover reports the reason for the handover or stop that follows. */
  announceStop(departure: Departure): void {
    this.#post({ type: 'stopping', departure });
  }

  changeMembers(change: MembersChange): RequestId {
    this.#requestId += 1;
    this.#isAlone = false;
    this.#openChanges.add(this.#requestId);
    this.#post({ type: 'changeMembers', requestId: this.#requestId, change });
    return this.#requestId;
  }

  deferDiskRecords(isDeferred: boolean): void {
    this.#post({ type: 'deferDiskRecords', isDeferred });
  }

  rebuild(reason: string, donors?: readonly NodeId[]): boolean {
    const isAllowed = this.#options.selfRepair !== false && this.#rebuilds.take(realTime.nowMs());
    if (isAllowed) this.#post({ type: 'rebuild', reason, donors });
    return isAllowed;
  }

  takeFullSnapshot(): void {
    this.#post({ type: 'takeFullSnapshot' });
  }

  /** A rebuild that was decided once, and so needs no limit. A durable state keeps its own files. */
  copyState(reason: string, donors: readonly NodeId[]): void {
    this.#post({ type: 'rebuild', reason, donors, isKept: this.#options.isDurable });
  }

  /**
   * Uses these certificates for new peer connections. Existing connections are unaffected.
   *
   * @throws ClusterError BAD_OPTIONS if they are unusable or expired; the old ones stay in use
   */
  renewCertificates(material: Given<KeyMaterial>): void {
    const { tls, members, id } = this.#options;
    const own = members.length > 1 ? members.find((member) => member.id === id) : undefined;
    checkRenewal(tls, material, own?.host);
    this.#post({ type: 'renewCertificates', material });
  }

  /**
   * Dials these nodes at these addresses, instead of those in the membership, which stays as it is.
   * Each call replaces the previous list, and applies to all groups. A node that is not connected
   * and has moved is dialled at once. May be called before `start`.
   */
  setAddresses(given: readonly PeerAddress[]): void {
    const addresses = given.map(({ id, host, port }) => ({ id, host, port }));
    if (this.#earlyAddresses === undefined) this.#post({ type: 'setAddresses', addresses });
    else this.#earlyAddresses = addresses;
  }

  /** Asks the consensus to renew a hold while this node leads; undefined stops the renewal. */
  renewHold(request: HoldRequest | undefined): void {
    this.#post({ type: 'renewHold', request });
  }

  /** Replaces the lease that the consensus renews with the voters. */
  renewLease(request: LeaseRequest): void {
    this.#post({ type: 'renewLease', request });
  }

  /** For a started node with `id` and `peers`. Under discovery, the formation has the witness. */
  useWitness(option: WitnessOption | undefined): void {
    if (option === undefined || this.#isStopping) return;
    const { clusterId: name } = this.#options;
    const stop = new AbortController();
    const port = portOf(witnessOf(option, { name }), stop.signal);
    this.#witness = { keeper: keeperOfFixedMembers(this, port, name, this.#onEvent), stop };
  }

  /** For a started node with `id` and `peers`. Under discovery, the formation resolves conflicts. */
  watchOtherClusters(isBlank: () => boolean): void {
    const service = this.#service;
    assert(service !== undefined, 'the node has started');
    this.#formerCluster = new FormerClusterWatch({
      isBlank,
      setSuspended: (isSuspended) => this.setSuspended(isSuspended),
      onEvent: this.#onEvent,
      options: this.#options,
      appliedIndex: () => this.#appliedIndex,
      stop: async () => {
        await service.durable?.close();
        await this.#stopConsensus();
      },
      onFatal: (error) => service.onFatal(error),
    });
  }

  setWitness(view: WitnessView): void {
    this.#post({ type: 'witness', view });
  }

  setSuspended(isSuspended: boolean): void {
    this.#post({ type: 'suspend', isSuspended });
  }

  watchClaims(listener: (claim: ClaimRequest) => void): void {
    this.#onClaim = listener;
  }

  /** Makes the term of the next leader, and with it the fencing tokens, exceed `term`. */
  skipTerms(term: Term): void {
    this.#post({ type: 'skipTerms', term });
  }

  /** See ConsensusChannel.every. */
  every(intervalMs: number, action: () => void): () => void {
    return this.#channel.every(intervalMs, action);
  }

  /** The log's clock shows at least this time. */
  get logTimeMsMin(): number {
    const ageMs = realTime.nowMs() - this.#statusAtMs;
    return (this.#status?.timeMs ?? 0) + ageMs / LEASE_LIMITS.driftFactor;
  }

  /** Keeps `status` current while the process exits. Nothing is applied from then on. */
  pollAtExit(): void {
    this.#flushCommands();
    this.#channel.pollAtExit?.();
  }

  /** Yields until another node leads, or none can. Call `pollAtExit` in between. */
  *transferAtExit(): Generator<void> {
    this.#exitTransfer = this.transferLeadership();
    while (this.#exitTransfer !== undefined) yield;
  }

  /** Likewise, until the latest proposal is committed. */
  *commitAtExit(): Generator<void> {
    while (this.pendingBytes > 0) yield;
  }

  async stop(): Promise<void> {
    await this.#stopConsensus();
    await this.#formerCluster?.abandoned;
  }

  async #stopConsensus(): Promise<void> {
    this.#witness?.stop.abort();
    if (!this.#isStopping) this.#post({ type: 'stop' });
    this.#isStopping = true;
    await this.#stopped;
  }

  /** Starting a thread can throw, as without `--allow-worker`. There is then nothing to stop. */
  #open(handlers: ChannelHandlers): void {
    try {
      this.#channel.open(handlers);
    } catch (error) {
      this.#isStopping = true;
      this.#onExit();
      throw error;
    }
  }

  #post(message: ToConsensus, transfer?: readonly ArrayBuffer[]): void {
    if (!this.#isStopping) this.#channel.post(message, transfer);
  }

  #reserve(size: number): void {
    const needed = this.#outgoingBytes + size;
    if (needed <= this.#outgoing.length) return;
    const grown = new Uint8Array(Math.max(needed, this.#outgoing.length * 2));
    grown.set(this.#outgoing.subarray(0, this.#outgoingBytes));
    this.#outgoing = grown;
  }

  /** If commands arrive one at a time, each is sent without waiting for the turn's other input. */
  #planFlush(): void {
    const isAlone = this.#unseen.bytes === 0 && this.#concurrentSequence < this.#sequence;
    if (isAlone && this.#channel.afterInput !== undefined) this.#channel.afterInput(this.#flush);
    else this.#channel.soon(this.#flush);
  }

  /** Sends everything that was proposed in this event loop turn as one batch. */
  #flushCommands(): void {
    if (this.#outgoingBytes === 0 || this.#isStopping) return;
    const commands = this.#outgoing.subarray(0, this.#outgoingBytes);
    this.#unseen.add(this.#sequence, this.#outgoingBytes);
    this.#outgoingBytes = 0;
    if (this.#channel.isCopying === true) return this.#post({ type: 'commands', batch: commands });
    const batch: Uint8Array = Buffer.allocUnsafeSlow(commands.length);
    batch.set(commands);
    const message: ToConsensus = { type: 'commands', batch };
    this.#channel.post(message, [batch.buffer as ArrayBuffer]);
  }

  #onMessage(service: Service, message: ToService): void {
    switch (message.type) {
      case 'started':
        service.onStarted?.(message.recovered);
        return this.#onStarted();
      case 'holdChanged':
        return service.onHoldChanged?.();
      case 'leaseBegan':
        return this.onLeaseBegan?.();
      case 'leaseExpired':
        return this.onLeaseExpired?.(message.key, message.term);
      case 'claim':
        return this.#onClaim?.(message.claim);
      case 'committed':
        return this.#onCommitted(service, message);
      case 'leadership':
        this.reportedLeadership = message.leadership;
        if (this.isSilent) return this.#onSilence(service, 0);
        return service.onLeadership(message.leadership);
      case 'silence':
        return this.#onSilence(service, message.silentMs);
      case 'readIndex':
        return service.onReadIndex(message.requestId, message.index);
      case 'membersOutcome':
        this.#openChanges.delete(message.requestId);
        return service.onMembersOutcome(message.requestId, message.outcome);
      case 'transferOutcome':
        return service.onTransferOutcome?.(message.requestId, message.outcome);
      case 'message':
        return service.onMessage(message.from, message.bytes);
      case 'beginSnapshot':
        return this.#snapshot.begin(service, message.id, this.#appliedIndex);
      case 'nextSnapshotChunk':
        return this.#snapshot.next();
      case 'outcomesUnknown':
        this.#unseen.onSeen(message.sequence);
        return service.onOutcomesUnknown(message.sequence);
      case 'outage':
        return service.onOutage?.(message.outage);
      case 'restoreBegin':
        this.#snapshot.abandon();
        return service.onRestoreBegin();
      case 'restoreChunk':
        service.onRestoreChunk(message.chunk);
        return this.#post({ type: 'chunkRestored' });
      case 'restoreEnd':
        this.#appliedIndex = message.appliedIndex;
        return service.onRestoreEnd(message.appliedIndex);
      case 'askForAnswer':
        return this.#post({ type: 'answer' });
      case 'status':
        return this.#onNewStatus(service, message.status);
      case 'failover':
        this.#failovers = withFailover(this.#failovers, message.failover, this.failoversKept);
        return service.onFailover?.(message.failover);
      case 'event':
        return this.#onEvent(message.text, message.note);
      case 'fatal':
        return this.#onFatal(service, withTraits(message.error, message.traits));
      case 'groups':
      case 'openState':
      case 'beginCheckpoint':
      case 'abandonSnapshot':
        return assert(false, 'GroupChannels and DurableInbox consume their messages');
      case 'stopped':
        return this.#onExit();
      default:
        return message satisfies never;
    }
  }

  #onNewStatus(service: Service, status: NodeStatus): void {
    const { role, membership } = status.raft;
    const { voters, votersOutgoing, learners } = membership;
    const isOnly = [...voters, ...votersOutgoing, ...learners].every((id) => id === this.nodeId);
    this.#isAlone = role === 'leader' && isOnly && this.#openChanges.size === 0;
    this.#status = status;
    this.#statusAtMs = realTime.nowMs();
    this.#witness?.keeper.tick();
    if (!this.#isStopping) this.#formerCluster?.onStatus(status);
    service.onStatus?.();
    this.onStatus?.();
  }

  /** The peers replace a silent leader, and a silent follower learns of no writes. */
  #onSilence(service: Service, silentMs: number): void {
    // A group that is opening has yet to report, and a stopping consensus no longer does.
    if (this.#status === undefined || (this.#isStopping && silentMs > 0)) return;
    const wasSilent = this.isSilent;
    this.#silentMs = silentMs;
    if (this.isSilent === wasSilent) return;
    this.logSilence();
    const last = this.reportedLeadership ?? this.#status.leadership;
    service.onLeadership(this.isSilent ? withoutLeader(last.term) : last);
  }

  protected logSilence(): void {
    if (this.isSilent) this.#onEvent(SILENCE_TEXT, { event: 'consensusSilent' });
    else this.#onEvent("the node's consensus responds again", { event: 'consensusResumed' });
  }

  #onMessageAtExit(message: ToService): void {
    if (message.type === 'status') this.#status = message.status;
    else if (message.type === 'leadership') this.reportedLeadership = message.leadership;
    else if (message.type === 'askForAnswer') this.#post({ type: 'answer' });
    else if (message.type === 'transferOutcome' && message.requestId === this.#exitTransfer) {
      this.#exitTransfer = undefined;
    } else if (message.type === 'committed') {
      const batch = this.#batchOf(message);
      while (batch.next()) this.#unseen.onSeen(batch.ownSequenceMax);
    }
  }

  #onStarted(): void {
    this.#settleStarted?.resolve();
    this.#settleStarted = undefined;
  }

  #onFatal(service: Service, error: Error): void {
    const starting = this.#settleStarted;
    this.#settleStarted = undefined;
    if (starting === undefined) return service.onFatal(error);
    starting.reject(startError(error));
    this.#channel.terminate();
  }

  #inboxOf(state: DurableEvents, dispatch: (message: ToService) => void): DurableInbox {
    return new DurableInbox(state, {
      dispatch,
      post: (message) => this.#post(message),
      appliedIndex: () => this.#appliedIndex,
      setAppliedIndex: (index) => (this.#appliedIndex = index),
      onCommitted: async (message) => {
        const batch = this.#batchOf(message);
        await state.apply(batch);
        this.#onApplied(batch, message.bytes);
      },
    });
  }

  #onCommitted(service: Service, message: Committed): void {
    const batch = this.#batchOf(message);
    service.onCommitted(batch);
    this.#onApplied(batch, message.bytes);
  }

  #batchOf({ firstIndex, bytes }: Committed): PackedBatch {
    const node = { nodeId: this.nodeId, incarnation: this.#options.incarnation };
    return new PackedBatch(node, firstIndex, bytes);
  }

  #onApplied(batch: PackedBatch, bytes: Uint8Array): void {
    this.#unseen.onSeen(batch.ownSequenceMax);
    assert(!batch.next(), 'the service takes all of a batch');
    this.#appliedIndex = batch.index;
    this.#unreportedBytes += bytes.length;
    this.#stopReporting ??= this.#channel.every(LIMITS.statusIntervalMs, () => {
      this.#endReports();
      this.#reportApplied();
    });
    if (isPooled(bytes.buffer)) this.#emptied.push(bytes.buffer);
    if (this.#unreportedBytes >= LIMITS.appliedReportBytes) this.#reportApplied();
  }

  #endReports(): void {
    this.#stopReporting?.();
    this.#stopReporting = undefined;
  }

  /**
   * Reported lazily, to spare the consensus a wake-up per batch. It needs this only for flow
   * control.
   */
  #reportApplied(): void {
    if (this.#unreportedBytes === 0) return;
    const buffers = this.#emptied;
    this.#unreportedBytes = 0;
    this.#emptied = [];
    this.#post({ type: 'applied', index: this.#appliedIndex, buffers }, buffers);
  }

  #onExit(): void {
    this.#witness?.stop.abort();
    this.#endReports();
    this.#settleStopped?.();
  }
}

interface Batch {
  readonly lastSequence: number;
  readonly bytes: number;
}

/** Counts the bytes of command batches that were sent but not yet completely applied. */
class UnseenBatches {
  readonly #batches: Batch[] = [];
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** Records a sent batch whose last command is `lastSequence`. */
  add(lastSequence: number, bytes: number): void {
    this.#batches.push({ lastSequence, bytes });
    this.#bytes += bytes;
  }

  /** All commands up to `sequence` are accounted for. */
  onSeen(sequence: number): void {
    for (let batch = this.#batches[0]; batch !== undefined; batch = this.#batches[0]) {
      if (batch.lastSequence > sequence) return;
      this.#bytes -= batch.bytes;
      this.#batches.shift();
    }
  }
}

/**
 * Limits rebuilds, which a non-deterministic state machine or a failing disk would repeat forever.
 */
class RebuildBudget {
  #recentMs: readonly number[] = [];

  /** @returns false if the node has been rebuilt too often recently */
  take(nowMs: number): boolean {
    const { divergencesMax, divergenceWindowMs } = REPAIR_LIMITS;
    this.#recentMs = this.#recentMs.filter((ms) => nowMs - ms < divergenceWindowMs);
    if (this.#recentMs.length >= divergencesMax) return false;
    this.#recentMs = [...this.#recentMs, nowMs];
    return true;
  }
}

/** Returns a consensus that has not been started. */
export type MakeConsensus = (options: ConsensusOptions, onEvent: OnEvent) => ConsensusClient;

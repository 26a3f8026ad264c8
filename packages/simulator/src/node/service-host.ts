import type { Leadership } from '@bellwether/cluster';
import type { MembersChange } from '@bellwether/cluster/internal';
import type { ServicePort } from '@bellwether/cluster/testing';
import { DEFAULT_TIMING } from '@bellwether/cluster';
import { commandIncarnation, ConsensusClient, PackedBatch } from '@bellwether/cluster/internal';
import type { ConsensusDriver } from '@bellwether/cluster/testing';
import { committedMessage, BufferPool } from '@bellwether/cluster/testing';
import type { ToConsensus, ToService } from '@bellwether/cluster/testing';
import type { Entry, LogIndex, NodeId, ReadBasis, RequestId } from '@bellwether/raft';
import type { Application, ServicePlace, SimulatedService } from '../application.ts';
import { assert } from '../assert.ts';
import type { ThreadHop } from '../thread.ts';
import type { Observer, ProcessId } from './observer.ts';
import { SimulatedChannel } from './simulated-channel.ts';

export interface HostOptions {
  readonly process: ProcessId;
  readonly place: ServicePlace;
  readonly toConsensus: ThreadHop;
  readonly toService: ThreadHop;
  readonly observer: Observer;
  readonly application: Pick<Application, 'createService'>;
  /** Without it, the service is told that its consensus has failed. */
  readonly onFatal: ((error: Error) => void) | undefined;
}

/**
 * The service thread of a simulated node: the service, and the production consensus client over a
 * simulated channel. Reports the traffic to the invariants.
 */
export class ServiceHost extends ConsensusClient {
  readonly service: SimulatedService;
  readonly #options: HostOptions;
  readonly #channel: SimulatedChannel;
  #driver: ConsensusDriver | undefined;
  #isClosed = false;
  #sequence = 0;
  /** Local commands up to here have been applied or abandoned. */
  #ownSeen = 0;
  #readsWaiting = 0;
  #appliedIndex: LogIndex = 0;
  #leadership: Leadership | undefined;
  /** The incarnations of the entries in flight to the service, per batch. */
  readonly #incarnations: (readonly number[])[] = [];
  readonly #buffers = new BufferPool();

  constructor(options: HostOptions) {
    const { process, place, application } = options;
    const channel = new SimulatedChannel({
      ...options,
      thread: place.thread,
      onAsked: (message) => this.#onAsked(message),
      onDelivered: (message, handle) => this.#onDelivered(message, handle),
      every: (intervalMs, action) => place.every(intervalMs, action),
    });
    const { nodeId, incarnation } = process;
    super(
      {
        id: nodeId,
        incarnation,
        timing: DEFAULT_TIMING,
        clusterId: 'simulated',
        members: [],
        start: 'founds',
        listenOn: undefined,
        dataDirectory: '/data',
      },
      (text) => place.note(text),
      channel,
    );
    this.#options = options;
    this.#channel = channel;
    this.service = application.createService(place, this);
    this.service.attach?.(this);
    void this.start(this.service);
  }

  /** Number of local commands without an outcome. */
  get pendingCommands(): number {
    return this.#sequence - this.#ownSeen;
  }

  get pendingReads(): number {
    return this.#readsWaiting;
  }

  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }

  get leadership(): Leadership | undefined {
    return this.#leadership;
  }

  connect(driver: ConsensusDriver): void {
    this.#driver = driver;
  }

  /** Drops the messages that are still under way, when a group closes in a running process. */
  close(): void {
    this.#isClosed = true;
  }

  // --- called by the service ---

  override propose(payload: Uint8Array): number {
    const { process, observer } = this.#options;
    this.#sequence = super.propose(payload);
    observer.onProposed(process, this.#sequence, payload);
    return this.#sequence;
  }

  override readIndex(basis?: ReadBasis): RequestId {
    const requestId = super.readIndex(basis);
    this.#readsWaiting += 1;
    this.#options.observer.onReadAsked(this.#options.process, requestId);
    return requestId;
  }

  override changeMembers(change: MembersChange): RequestId {
    this.#options.observer.onChangeRequested();
    return super.changeMembers(change);
  }

  override transferLeadership(target?: NodeId, whenUnfit?: 'answer' | 'wait'): RequestId {
    this.#options.observer.onChangeRequested();
    return super.transferLeadership(target, whenUnfit);
  }

  override async stop(): Promise<void> {
    return Promise.reject(new Error('a simulated node is stopped by its world'));
  }

  // --- called by the driver ---

  /** The driver's port: every call crosses to the service thread. */
  port(): ServicePort {
    return {
      deliver: (entries: readonly Entry[]) => {
        this.#incarnations.push(entries.map(incarnationOf));
        this.#channel.tell(committedMessage(entries, this.#buffers));
      },
      post: (message) => this.#post(message),
    };
  }

  #post(message: ToService): void {
    const { process, observer, onFatal } = this.#options;
    if (message.type === 'fatal' && onFatal) return onFatal(message.error);
    if (message.type === 'outcomesUnknown') observer.onGivenUp(process, message.sequence);
    this.#channel.tell(message);
  }

  #onAsked(message: ToConsensus): void {
    if (this.#isClosed) return;
    assert(this.#driver !== undefined, 'the driver is there before the service asks');
    assert(message.type !== 'stop', 'a simulated node is stopped by its world');
    assert(message.type !== 'renewCertificates', 'a simulated network has no TLS');
    // The simulated network connects nodes by id.
    if (message.type === 'setAddresses') return;
    assert(message.type !== 'earlyRestore', 'a simulated service has no files');
    assert(message.type !== 'groups', 'each simulated group has a channel of its own');
    if (message.type === 'applied') this.#buffers.giveBack(message.buffers);
    this.#driver.onRequest(message);
  }

  #onDelivered(message: ToService, handle: () => void): void {
    if (this.#isClosed) return;
    const { process, observer } = this.#options;
    switch (message.type) {
      case 'committed':
        return this.#onCommitted(message.firstIndex, message.bytes, handle);
      case 'leadership':
        this.#leadership = message.leadership;
        return handle();
      case 'readIndex':
        this.#readsWaiting -= 1;
        observer.onReadAnswered(process, message.requestId, message.index);
        return handle();
      case 'outcomesUnknown':
        this.#ownSeen = Math.max(this.#ownSeen, message.sequence);
        observer.onOutcomesUnknown(process, message.sequence);
        return handle();
      case 'restoreEnd':
        this.#appliedIndex = message.appliedIndex;
        handle();
        return observer.onRestored(process, message.appliedIndex);
      default:
        return handle();
    }
  }

  #onCommitted(firstIndex: LogIndex, bytes: Uint8Array, handle: () => void): void {
    const { process, observer } = this.#options;
    const batch = new PackedBatch(process, firstIndex, bytes);
    for (const incarnation of this.#incarnations.shift() ?? []) {
      assert(batch.next(), 'a batch holds every entry that was delivered');
      const { index, term, kind, origin, isOwn, sequence, timeMs, payload } = batch;
      if (isOwn) this.#ownSeen = Math.max(this.#ownSeen, sequence);
      const whose = { origin, incarnation, isOwn, sequence };
      observer.onApplied(process, { index, term, kind, timeMs, payload, ...whose });
    }
    this.#appliedIndex = batch.index;
    handle();
    if (this.service.durable !== undefined) return;
    // Poison the buffer, which is reused, to expose code that kept a view of it.
    bytes.fill(0xdb);
    observer.onState(process, this.#appliedIndex, this.service);
  }
}

const incarnationOf = (entry: Entry): number =>
  entry.kind === 'command' ? commandIncarnation(entry.data) : 0;

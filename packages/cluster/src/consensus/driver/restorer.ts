import type { LogIndex } from '@bellwether/raft';
import {
  isFileDamage,
  type Log,
  type SnapshotReader,
  type StorageError,
} from '@bellwether/storage';
import { LIMITS } from '../../shared/limits.ts';
import type { ToConsensus } from '../../shared/messages.ts';
import { decodePreamble } from '../../shared/snapshot-preamble.ts';
import type { ServicePort } from './service-port.ts';
import type { SnapshotTaker } from './snapshot-taker.ts';

type Early = Omit<Extract<ToConsensus, { type: 'earlyRestore' }>, 'type'>;

/** `tookMs` is set if the service read the snapshot directly. */
type OnDone = (appliedIndex: LogIndex, timeMs: number, tookMs?: number) => void;

const NOT_DURABLE = 'a durable state machine wrote this log, but this state machine is not durable';

interface Owner {
  readonly log: Log;
  readonly repairs: {
    onStateLost(error: StorageError): void;
    onStateMissing(reason: string): void;
  };
  readonly snapshots: Pick<SnapshotTaker, 'checkpoints'>;
  readonly hasPeers: boolean;
}

/**
 * Feeds the newest snapshot to the service, a few chunks ahead of it. A durable service is asked
 * first whether it needs that, and confirms the end of each restore.
 */
export class Restorer {
  readonly #owner: Owner;
  readonly #service: ServicePort;
  readonly #onDone: OnDone;
  #reader: SnapshotReader | undefined;
  /** True while the service has no usable state and there is no snapshot to restore. */
  #isSuspended = false;
  #preamble = decodePreamble(undefined);
  /** The index at which a durable service is expected to report its state. */
  #unconfirmedIndex: LogIndex | undefined;
  /** Reports still to come, including those on abandoned restores. */
  #reportsOwed = 0;
  /** Chunks sent to the service but not yet restored, including those of an abandoned restore. */
  #inFlight = 0;
  /** The service's direct read of a snapshot at startup. It can replace only the first restore. */
  #early: Early | undefined;
  #hasBegun = false;

  /** `onDone` receives the snapshot's index, and an upper bound of its commands' timestamps. */
  constructor(owner: Owner, service: ServicePort, onDone: OnDone) {
    this.#owner = owner;
    this.#service = service;
    this.#onDone = onDone;
  }

  get isRestoring(): boolean {
    return this.#reader !== undefined || this.#isSuspended || this.#unconfirmedIndex !== undefined;
  }

  /** Starts a restore from the log's newest snapshot, abandoning any earlier one. */
  begin(): void {
    this.abandon();
    this.#isSuspended = false;
    const isFirst = !this.#hasBegun;
    if (!isFirst) this.#early = undefined;
    this.#hasBegun = true;
    this.#read(() => {
      this.#reader = this.#owner.log.openSnapshot();
      this.#preamble = decodePreamble(this.#reader?.readChunk());
    });
    if (this.#isSuspended) return;
    if (isFirst && this.#isDurable) this.#openState();
    else if (this.#preamble.isCheckpoint) this.#owner.repairs.onStateMissing(NOT_DURABLE);
    else this.#proceed();
  }

  /** A durable service has opened or restored its state, or has failed to. */
  onStateReport(problem: string | undefined): void {
    const index = this.#unconfirmedIndex;
    this.#reportsOwed -= 1;
    if (this.#reportsOwed > 0 || index === undefined) return;
    this.#unconfirmedIndex = undefined;
    if (problem === undefined) {
      this.#owner.snapshots.checkpoints?.onCopyUsed();
      this.#onDone(index, this.#preamble.timeMs);
    } else if (this.#preamble.isCheckpoint) this.#owner.repairs.onStateMissing(problem);
    else this.begin();
  }

  get #isDurable(): boolean {
    return this.#owner.snapshots.checkpoints !== undefined;
  }

  /** Without a snapshot, the log is delivered from its start whatever the service reports. */
  #openState(): void {
    const { log, hasPeers, snapshots } = this.#owner;
    const { index: snapshotIndex } = log.snapshot();
    const { isCheckpoint } = this.#preamble;
    if (isCheckpoint) snapshots.checkpoints?.onCheckpoint(snapshotIndex);
    const header = this.#read(() => this.#reader?.readChunk());
    if (this.#isSuspended) return;
    this.abandon();
    if (snapshotIndex > 0) this.#unconfirmedIndex = snapshotIndex;
    this.#reportsOwed += 1;
    const stored = { snapshotIndex, isCheckpoint, header, lastIndex: log.lastIndex(), hasPeers };
    this.#service.post({ type: 'openState', log: stored });
  }

  /** Counts as restoring until the next `begin` has ended. */
  suspend(): void {
    this.abandon();
    this.#isSuspended = true;
  }

  /**
   * Starts without a snapshot. Anything that the service read early came from a damaged directory.
   */
  beginEmpty(): void {
    this.#hasBegun = true;
    if (this.#isDurable) this.#openState();
    if (this.#early === undefined) return;
    this.#early = undefined;
    this.#service.post({ type: 'restoreBegin' });
    this.#service.post({ type: 'restoreEnd', appliedIndex: 0 });
  }

  /** The service has started or finished reading a snapshot directly. */
  onEarly(early: Early): void {
    if (this.#hasBegun && this.#early === undefined) return;
    this.#early = early;
    if (this.#reader !== undefined) this.#proceed();
  }

  #proceed(): void {
    const reader = this.#reader;
    const early = this.#early?.index === reader?.metadata.index ? this.#early : undefined;
    if (early?.state === 'begun') return;
    this.#early = undefined;
    if (reader !== undefined && early?.state === 'whole') return this.#end(reader, early.tookMs);
    this.#service.post({ type: 'restoreBegin' });
    this.#feed();
  }

  /** Stops feeding the service. */
  abandon(): void {
    this.#unconfirmedIndex = undefined;
    this.#reader?.close();
    this.#reader = undefined;
  }

  onChunkRestored(): void {
    this.#inFlight -= 1;
    this.#feed();
  }

  #feed(): void {
    while (this.#reader !== undefined && this.#inFlight < LIMITS.restoreChunksInFlightMax) {
      const chunk = this.#read(() => this.#reader?.readChunk());
      if (this.#isSuspended) return;
      if (chunk === undefined) return this.#end(this.#reader);
      this.#inFlight += 1;
      this.#service.post({ type: 'restoreChunk', chunk });
    }
  }

  /** Chunks are checked as they are read, so damage may show in the middle of a restore. */
  #read<Result>(read: () => Result): Result | undefined {
    try {
      return read();
    } catch (error) {
      if (!isFileDamage(error)) throw error;
      this.suspend();
      this.#owner.repairs.onStateLost(error);
      return undefined;
    }
  }

  #end(reader: SnapshotReader, tookMs?: number): void {
    reader.close();
    this.#reader = undefined;
    const { index: appliedIndex } = reader.metadata;
    this.#service.post({ type: 'restoreEnd', appliedIndex });
    if (!this.#isDurable) return this.#onDone(appliedIndex, this.#preamble.timeMs, tookMs);
    this.#unconfirmedIndex = appliedIndex;
    this.#reportsOwed += 1;
  }
}

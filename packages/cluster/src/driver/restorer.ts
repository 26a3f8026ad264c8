import type { LogIndex } from '@bellwether/raft';
import {
  isFileDamage,
  type Log,
  type SnapshotReader,
  type StorageError,
} from '@bellwether/storage';
import { LIMITS } from '../limits.ts';
import type { ToConsensus } from '../messages.ts';
import { decodePreamble } from './snapshot-preamble.ts';
import type { ServicePort } from './service-port.ts';

type Early = Omit<Extract<ToConsensus, { type: 'earlyRestore' }>, 'type'>;

/** `tookMs` is set if the service read the snapshot directly. */
type OnDone = (appliedIndex: LogIndex, timeMs: number, tookMs?: number) => void;

interface Owner {
  readonly log: Log;
  readonly repairs: { onStateLost(error: StorageError): void };
}

/** Feeds the newest snapshot to the service, a few chunks ahead of it. */
export class Restorer {
  readonly #owner: Owner;
  readonly #service: ServicePort;
  readonly #onDone: OnDone;
  #reader: SnapshotReader | undefined;
  /** True while the service has no usable state and there is no snapshot to restore. */
  #isSuspended = false;
  #timeMs = 0;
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
    return this.#reader !== undefined || this.#isSuspended;
  }

  /** Starts a restore from the log's newest snapshot, abandoning any earlier one. */
  begin(): void {
    this.abandon();
    this.#isSuspended = false;
    if (this.#hasBegun) this.#early = undefined;
    this.#hasBegun = true;
    this.#read(() => {
      this.#reader = this.#owner.log.openSnapshot();
      this.#timeMs = decodePreamble(this.#reader?.readChunk()).timeMs;
    });
    if (!this.#isSuspended) this.#proceed();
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
    this.#onDone(appliedIndex, this.#timeMs, tookMs);
  }
}

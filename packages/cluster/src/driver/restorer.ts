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

/** `tookMs` is given where the service has read the snapshot by itself. */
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
  /** The service has no usable state, and there is no snapshot to give it one yet. */
  #isSuspended = false;
  #timeMs = 0;
  /** Chunks given to the service and not yet restored, also those of a run that was cut short. */
  #inFlight = 0;
  /** What the service reads by itself at a start. It can stand in for the first restore only. */
  #early: Early | undefined;
  #hasBegun = false;

  /**
   * `onDone` gets the snapshot's index, and a time that is not before any command's up to there.
   */
  constructor(owner: Owner, service: ServicePort, onDone: OnDone) {
    this.#owner = owner;
    this.#service = service;
    this.#onDone = onDone;
  }

  get isRestoring(): boolean {
    return this.#reader !== undefined || this.#isSuspended;
  }

  /** Starts anew with the log's newest snapshot. */
  begin(): void {
    this.abandon();
    this.#isSuspended = false;
    if (this.#hasBegun) this.#early = undefined;
    this.#hasBegun = true;
    this.#read(() => {
      this.#reader = this.#owner.log.openSnapshot();
      this.#timeMs = decodePreamble(this.#reader?.readChunk()).timeMs;
    });
    if (!this.#isSuspended) this.#goOn();
  }

  /** Counts as restoring until the next `begin` has ended. */
  suspend(): void {
    this.abandon();
    this.#isSuspended = true;
  }

  /** At a start without a snapshot. What the service has read by itself is from a damaged directory. */
  beginEmpty(): void {
    this.#hasBegun = true;
    if (this.#early === undefined) return;
    this.#early = undefined;
    this.#service.post({ type: 'restoreBegin' });
    this.#service.post({ type: 'restoreEnd', appliedIndex: 0 });
  }

  /** The service has begun to read a snapshot by itself, or has come to an end. */
  onEarly(early: Early): void {
    if (this.#hasBegun && this.#early === undefined) return;
    this.#early = early;
    if (this.#reader !== undefined) this.#goOn();
  }

  #goOn(): void {
    const reader = this.#reader;
    const early = this.#early?.index === reader?.metadata.index ? this.#early : undefined;
    if (early?.state === 'begun') return;
    this.#early = undefined;
    if (reader !== undefined && early?.state === 'whole') return this.#end(reader, early.tookMs);
    this.#service.post({ type: 'restoreBegin' });
    this.#feed();
  }

  /** The service is gone. */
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

import type { LogIndex, RaftNode, SnapshotMetadata } from '@bellwether/raft';
import type { Log, SnapshotWriter } from '@bellwether/storage';
import { STORAGE_LIMITS } from '@bellwether/storage';
import { assert } from '../assert.ts';
import { LIMITS } from '../limits.ts';
import { isError } from '../traits.ts';
import { encodePreamble } from './snapshot-preamble.ts';
import type { ServicePort } from './service-port.ts';
import type { WorkCounts } from '../work/work-counts.ts';

/** When a snapshot is taken, and how much of the log is kept behind it. */
export interface LogRetention {
  /** Bytes of entries since the last snapshot after which the next is taken. */
  readonly snapshotAfterBytes: number;
  /** Entries kept behind a snapshot, so that a node that was away briefly needs no snapshot. */
  readonly entriesKept: number;
  /** Size of a segment of the log; the log is let go of by whole segments. */
  readonly segmentBytes: number;
}

export const DEFAULT_RETENTION: LogRetention = {
  snapshotAfterBytes: LIMITS.snapshotAfterBytes,
  entriesKept: LIMITS.entriesKeptBehindSnapshot,
  segmentBytes: STORAGE_LIMITS.segmentBytes,
};

type MakeWriter = (metadata: SnapshotMetadata) => SnapshotWriter;

interface Owner {
  readonly core: RaftNode;
  readonly log: Log;
  readonly restorer: { readonly isRestoring: boolean };
  readonly work: Pick<WorkCounts, 'onSnapshotBegin' | 'onSnapshotEnd'>;
}

/**
 * Takes a snapshot when the log has grown enough since the last one: asks the service for
 * chunk after chunk (so never more than one is in memory), makes it durable, and lets go of the log
 * behind it, but for a tail that saves a node that was away briefly from needing the snapshot.
 */
export class SnapshotTaker {
  readonly #owner: Owner;
  readonly #core: RaftNode;
  readonly #log: Log;
  readonly #retention: LogRetention;
  readonly #service: ServicePort;
  readonly #onFailed: (error: Error) => void;
  #isAsked = false;
  #writer: SnapshotWriter | undefined;
  /** Set while the snapshot under way is not for the log. */
  #elsewhere: MakeWriter | undefined;
  #bytes = 0;

  constructor(
    owner: Owner,
    retention: LogRetention,
    service: ServicePort,
    onFailed: (error: Error) => void,
  ) {
    this.#owner = owner;
    this.#core = owner.core;
    this.#log = owner.log;
    this.#retention = retention;
    this.#service = service;
    this.#onFailed = onFailed;
  }

  get isUnderWay(): boolean {
    return this.#isAsked;
  }

  /** Of the entries that were delivered since the last snapshot was begun. */
  get bytesBehind(): number {
    return this.#bytes;
  }

  onDelivered(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Called as entries are applied. */
  onProgress(): void {
    if (!this.#isAsked && this.#bytes >= this.#retention.snapshotAfterBytes) this.begin();
  }

  /**
   * Asks for a snapshot now; nothing happens when one is under way, or while the service is being
   * restored: what it says of what it had applied before may come late.
   */
  begin(): void {
    if (this.#isAsked || this.#owner.restorer.isRestoring) return;
    this.#isAsked = true;
    this.#bytes = 0;
    this.#owner.work.onSnapshotBegin();
    this.#service.post({ type: 'beginSnapshot' });
  }

  /** Takes a snapshot that the log never sees. None may be under way. */
  beginElsewhere(makeWriter: MakeWriter): void {
    this.#isAsked = true;
    this.#elsewhere = makeWriter;
    this.#service.post({ type: 'beginSnapshot' });
  }

  /**
   * The service's state is kept as it is at `index`; no command up to there is later than `timeMs`.
   */
  onBegan(index: LogIndex, timeMs: number): void {
    const mayRepeat = this.#elsewhere !== undefined || this.#log.upkeep.damage?.isOfSnapshot;
    const indexMin = Math.max(1, this.#log.snapshot().index + (mayRepeat === true ? 0 : 1));
    if (!this.#isAsked || index < indexMin) return this.#giveUp();
    const metadata = {
      index,
      term: this.#log.term(index),
      membership: this.#core.membershipAt(index),
    };
    this.#attempt(() => {
      this.#writer = this.#elsewhere?.(metadata) ?? this.#log.beginSnapshot(metadata);
      this.#writer.write(encodePreamble({ timeMs }));
    });
  }

  onChunk(chunk: Uint8Array | undefined): void {
    const writer = this.#writer;
    if (writer === undefined) return;
    if (chunk !== undefined) return this.#attempt(() => writer.write(chunk));
    writer.commit((error) => {
      if (this.#writer !== writer) return;
      if (error === undefined) return this.#onDurable(writer.metadata.index);
      this.#giveUp();
      this.#onFailed(error);
    });
  }

  /**
   * The log goes on without a snapshot that can't be written, say on a full disk; the next one may.
   */
  #attempt(write: () => void): void {
    try {
      write();
      this.#service.post({ type: 'nextSnapshotChunk' });
    } catch (error) {
      this.fail(isError(error) ? error : new Error(String(error)));
    }
  }

  /** The log is kept, and the next attempt follows after another `snapshotAfterBytes`. */
  fail(error: Error): void {
    this.abandon();
    this.#onFailed(error);
  }

  /** The service is being restored from elsewhere: what was under way is void. */
  abandon(): void {
    this.#writer?.abort();
    this.#giveUp();
  }

  #giveUp(): void {
    this.#writer = undefined;
    this.#elsewhere = undefined;
    this.#isAsked = false;
  }

  /** A newer snapshot may have come from a peer meanwhile; it is not installed yet. */
  #onDurable(snapshotIndex: LogIndex): void {
    const isForLog = this.#elsewhere === undefined;
    this.#giveUp();
    if (!isForLog) return;
    this.#owner.work.onSnapshotEnd();
    assert(snapshotIndex <= this.#log.lastIndex(), 'a snapshot lies within the log');
    const index = snapshotIndex - this.#retention.entriesKept;
    if (index >= this.#log.firstIndex()) this.#log.truncatePrefix(index);
  }
}

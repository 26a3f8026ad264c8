import type { LogIndex } from '@bellwether/raft';
import type { Committed, ToConsensus, ToService } from '../../shared/messages.ts';
import { SnapshotFailure, type DurableEvents } from '../../shared/service.ts';

/** The service's end of the channel. */
interface Owner {
  readonly post: (message: ToConsensus) => void;
  /** Handles a message that does not concern the state. */
  readonly dispatch: (message: ToService) => void;
  /** Resolves when the entries are applied. */
  readonly onCommitted: (message: Committed) => Promise<void>;
  readonly appliedIndex: () => LogIndex;
  readonly setAppliedIndex: (index: LogIndex) => void;
}

/** These do not depend on the entries before them, and must not wait for a slow disk. */
const URGENT: ReadonlySet<ToService['type']> = new Set([
  'status',
  'event',
  'fatal',
  'stopped',
  'holdChanged',
  'readIndex',
  'message',
  'nextSnapshotChunk',
] as const);

/**
 * Passes the consensus's messages to a durable state machine, each after the previous one has been
 * handled. The consensus's flow control bounds the entries and chunks that wait here.
 */
export class DurableInbox {
  readonly #state: DurableEvents;
  readonly #owner: Owner;
  #waiting: ToService[] = [];
  #isBusy = false;
  #snapshotId = 0;
  #snapshot: AsyncIterator<Uint8Array> | undefined;
  /** The consensus requests several chunks ahead, and they are read one at a time. */
  #lastChunk: Promise<void> = Promise.resolve();

  constructor(state: DurableEvents, owner: Owner) {
    this.#state = state;
    this.#owner = owner;
  }

  take(message: ToService): void {
    if (this.#isBusy && !URGENT.has(message.type)) return void this.#waiting.push(message);
    const work = this.#handle(message);
    if (work !== undefined) void this.#drainAfter(work);
  }

  async #drainAfter(work: Promise<void>): Promise<void> {
    this.#isBusy = true;
    await work;
    while (this.#waiting.length > 0) {
      const messages = this.#waiting;
      this.#waiting = [];
      for (const message of messages) await this.#handle(message);
    }
    this.#isBusy = false;
  }

  #handle(message: ToService): Promise<void> | undefined {
    const state = this.#state;
    const owner = this.#owner;
    switch (message.type) {
      case 'openState':
        return this.#reportState(state.open(message.log), message.log.snapshotIndex);
      case 'committed':
        return owner.onCommitted(message);
      case 'restoreBegin':
        this.#abandonSnapshot();
        return state.beginRestore();
      case 'restoreChunk':
        return state.restoreChunk(message.chunk).then(() => owner.post({ type: 'chunkRestored' }));
      case 'restoreEnd':
        return this.#reportState(state.endRestore(message.appliedIndex), message.appliedIndex);
      default:
        this.#handleAtOnce(message);
        return undefined;
    }
  }

  #handleAtOnce(message: ToService): void {
    switch (message.type) {
      case 'beginSnapshot':
        return this.#beginSnapshot(message.id, () => this.#state.snapshot());
      case 'beginCheckpoint':
        return this.#beginSnapshot(message.id, () => this.#state.checkpoint());
      case 'nextSnapshotChunk':
        return this.#requestChunk();
      case 'abandonSnapshot':
        return this.#abandonSnapshot();
      default:
        return this.#owner.dispatch(message);
    }
  }

  async #reportState(work: Promise<string | undefined>, index: LogIndex): Promise<void> {
    const problem = await work;
    this.#owner.setAppliedIndex(index);
    this.#owner.post({ type: 'stateReport', problem });
  }

  #beginSnapshot(id: number, begin: () => AsyncIterator<Uint8Array>): void {
    this.#abandonSnapshot();
    this.#snapshotId = id;
    try {
      this.#snapshot = begin();
      this.#owner.post({ type: 'snapshotBegan', id, index: this.#owner.appliedIndex() });
    } catch (error) {
      this.#onSnapshotFailed(error);
    }
  }

  #requestChunk(): void {
    const snapshot = this.#snapshot;
    if (snapshot !== undefined) this.#lastChunk = this.#lastChunk.then(() => this.#send(snapshot));
  }

  /** A chunk of an abandoned snapshot would end up in the next one. */
  async #send(snapshot: AsyncIterator<Uint8Array>): Promise<void> {
    try {
      const next = snapshot === this.#snapshot ? await snapshot.next() : undefined;
      if (next === undefined || snapshot !== this.#snapshot) return;
      if (next.done === true) this.#snapshot = undefined;
      this.#owner.post({
        type: 'snapshotChunk',
        chunk: next.done === true ? undefined : next.value,
      });
    } catch (error) {
      if (snapshot === this.#snapshot) this.#onSnapshotFailed(error);
    }
  }

  #onSnapshotFailed(error: unknown): void {
    if (!(error instanceof SnapshotFailure)) throw error;
    this.#snapshot = undefined;
    if (this.#state.isStopped) return;
    const { message: reason, storedIndex } = error;
    this.#owner.post({ type: 'snapshotFailed', id: this.#snapshotId, reason, storedIndex });
  }

  #abandonSnapshot(): void {
    void this.#snapshot?.return?.();
    this.#snapshot = undefined;
    this.#lastChunk = Promise.resolve();
  }
}

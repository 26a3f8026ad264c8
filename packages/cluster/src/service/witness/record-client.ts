import { WITNESS_LIMITS } from '../../shared/witness/limits.ts';
import { encodeRecord, parseRecord, type WitnessRecord } from './record.ts';

/** A `Witness`, with a clock. The simulator supplies its own. */
export interface WitnessPort {
  readonly description: string;
  /** Monotonic, and the clock of the consensus's `processNowMs`. */
  nowMs(): number;
  /** Returns a text that no node has ever had. */
  newId(): string;
  /**
   * Both call back once, never synchronously, and within `WITNESS_LIMITS.requestTimeoutMs`, unless
   * the returned function cancels that. A cancelled write may still take effect.
   */
  read(done: (result: string | undefined | Error) => void): () => void;
  compareAndSet(
    expected: string | undefined,
    next: string,
    done: (result: boolean | Error) => void,
  ): () => void;
}

/** One process's requests to the witness, one at a time, and what their answers have shown. */
export class RecordClient {
  readonly port: WitnessPort;
  /** Called after each answer. */
  onAnswer: () => void = () => {};
  /** As last seen. */
  record: WitnessRecord | undefined;
  requests = 0;
  failedRequests = 0;
  /** Those that have shown the record. */
  answers = 0;
  /** When the latest request was sent. */
  askedMs = -Infinity;
  /** The witness had `record` at some time after this. */
  confirmedMs = -Infinity;
  /** `record` was written at some time after this. */
  writtenMs = -Infinity;
  /** When the latest request that failed was sent. */
  failedMs = -Infinity;
  isBusy = false;
  hasWritten = false;
  #value: string | undefined;
  #malformation: string | undefined;
  #failure: { readonly kind: 'read' | 'write'; readonly message: string } | undefined;
  /** Since when all answers have had this value. */
  #sinceMs = Infinity;
  /** Until when a compare-and-set is likely to succeed without a read before it. */
  #freshUntilMs = -Infinity;
  #conflicts = 0;
  #cancel: (() => void) | undefined;

  constructor(port: WitnessPort) {
    this.port = port;
  }

  get hasAnswered(): boolean {
    return this.answers > 0;
  }

  /** True until the first request has ended. */
  get isAwaited(): boolean {
    return this.answers + this.failedRequests === 0;
  }

  get isMissing(): boolean {
    return this.hasAnswered && this.#value === undefined;
  }

  get isFailing(): boolean {
    return this.#failure !== undefined;
  }

  /** True if the next attempt takes two requests, because reads still succeed. */
  get hasFailedWrite(): boolean {
    return this.#failure?.kind === 'write';
  }

  get problem(): string | undefined {
    const failure = this.#failure && `cannot be used: ${this.#failure.message}`;
    const fault = failure ?? this.#malformation;
    return fault && this.describe(fault);
  }

  /** For how long the record has surely been unchanged, while this process could reach it. */
  get unchangedMs(): number {
    return Math.max(0, this.confirmedMs - this.#sinceMs);
  }

  get isFresh(): boolean {
    return this.port.nowMs() < this.#freshUntilMs;
  }

  describe(fact: string): string {
    return `the witness (${this.port.description}) ${fact}`;
  }

  /** Reads the record, unless a request was sent in the last `intervalMs`. */
  poll(intervalMs: number): void {
    if (!this.#begin(intervalMs)) return;
    this.#cancel = this.port.read((result) => {
      if (typeof result === 'object') return this.#fail('read', result);
      const hasChanged = result !== this.#value;
      // Another node's write does not show that this one has the permission.
      if ((hasChanged && this.hasWritten) || this.#failure?.kind === 'read')
        this.#failure = undefined;
      if (hasChanged) this.writtenMs = this.confirmedMs;
      this.#see(result, this.port.nowMs() + WITNESS_LIMITS.pollMs);
    });
  }

  /**
   * Takes one step towards replacing `record`: a read if that may be outdated, and otherwise the
   * write. The caller decides again after each answer.
   */
  replace(next: () => WitnessRecord): void {
    if (!this.isFresh) return this.poll(this.isFailing ? WITNESS_LIMITS.pollMs : 0);
    if (!this.#begin(0)) return;
    const value = encodeRecord(next(), this.port.newId());
    this.#freshUntilMs = -Infinity;
    this.#cancel = this.port.compareAndSet(this.#value, value, (result) => {
      if (typeof result === 'object') return this.#fail('write', result);
      this.#conflicts = result ? 0 : this.#conflicts + 1;
      if (!result) return this.#onConflict();
      this.#failure = undefined;
      this.writtenMs = this.askedMs;
      this.hasWritten = true;
      this.#see(value, this.port.nowMs() + 2 * WITNESS_LIMITS.renewMs);
    });
  }

  /**
   * Cancels a slow request, whose connection may lead to a lost machine. True if it has. Earlier
   * answers do not extend the wait: a follower asks so rarely that all may be from a slow period.
   */
  hurry(): boolean {
    if (!this.isBusy || this.port.nowMs() - this.askedMs < WITNESS_LIMITS.hurryMs) return false;
    this.#cancel?.();
    this.isBusy = false;
    return true;
  }

  /** A store that refuses every write must not be asked in a tight loop. */
  #onConflict(): void {
    if (this.#conflicts <= WITNESS_LIMITS.conflictsMax) return this.#end();
    this.#fail('write', new Error('it keeps refusing to replace the value that it has returned'));
  }

  #begin(intervalMs: number): boolean {
    const nowMs = this.port.nowMs();
    if (this.isBusy || nowMs - this.askedMs < intervalMs) return false;
    this.isBusy = true;
    this.askedMs = nowMs;
    this.requests += 1;
    return true;
  }

  #see(value: string | undefined, freshUntilMs: number): void {
    if (value !== this.#value) {
      const parsed = value === undefined ? undefined : parseRecord(value);
      this.record = typeof parsed === 'string' ? undefined : parsed;
      this.#malformation = typeof parsed === 'string' ? parsed : undefined;
      this.#value = value;
      this.#sinceMs = Infinity;
    }
    this.#sinceMs = Math.min(this.#sinceMs, this.port.nowMs());
    this.confirmedMs = this.askedMs;
    this.answers += 1;
    this.#freshUntilMs = freshUntilMs;
    this.#end();
  }

  #fail(kind: 'read' | 'write', { message }: Error): void {
    this.#failure = { kind, message };
    this.failedRequests += 1;
    this.failedMs = this.askedMs;
    this.#sinceMs = Infinity;
    this.#freshUntilMs = -Infinity;
    this.#end();
  }

  #end(): void {
    this.isBusy = false;
    this.onAnswer();
  }
}

import { isUint8Array } from 'node:util/types';
import { kindOf } from '@bellwether/basics';
import { piecesOfChunk, snapshotHeader } from '../embedding/snapshot-frames.ts';
import { SnapshotFailure } from '../../shared/service.ts';
import type { DurableStateMachine } from '../../shared/state-machine.ts';

type Source = AsyncIterator<unknown> | Iterator<unknown>;

/**
 * A durable state machine's snapshot, framed like any other. Holds one chunk in memory. Each `next`
 * must have settled before the following call.
 */
export class StreamedSnapshot implements AsyncIterableIterator<Uint8Array> {
  readonly #source: Source;
  readonly #open: Set<StreamedSnapshot>;
  #first: Promise<IteratorResult<unknown>> | undefined;
  #pieces: Iterator<Uint8Array>;

  /**
   * Requests the first chunk at once, which pins the state.
   *
   * @param open holds this snapshot until it has ended
   * @throws SnapshotFailure
   */
  constructor(
    machine: Pick<DurableStateMachine, 'snapshot'>,
    version: number,
    open: Set<StreamedSnapshot>,
  ) {
    try {
      this.#source = iteratorOf(machine.snapshot());
      this.#first = Promise.resolve(this.#source.next());
    } catch (cause) {
      throw failureOf(cause);
    }
    // `next` reports the error.
    this.#first.catch(() => undefined);
    this.#pieces = [snapshotHeader(version)].values();
    this.#open = open.add(this);
  }

  /** @throws SnapshotFailure, also after `return`: a partial snapshot must not look complete */
  async next(): Promise<IteratorResult<Uint8Array>> {
    try {
      const piece = this.#pieces.next();
      const next = piece.done === true ? await this.#nextChunk() : piece;
      if (!this.#open.has(this)) throw new SnapshotFailure('the state machine was closed');
      if (next.done === true) this.#open.delete(this);
      return next;
    } catch (cause) {
      await this.return();
      throw cause instanceof SnapshotFailure ? cause : failureOf(cause);
    }
  }

  /** Does not wait for the state machine, which may be busy with a chunk. */
  return(): Promise<IteratorResult<Uint8Array>> {
    const close = async (): Promise<unknown> => await this.#source.return?.();
    if (this.#open.delete(this)) close().catch(() => undefined);
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async #nextChunk(): Promise<IteratorResult<Uint8Array>> {
    const first = this.#first;
    this.#first = undefined;
    const next = await (first ?? this.#source.next());
    if (next.done === true) return { done: true, value: undefined };
    const chunk = next.value;
    if (!isUint8Array(chunk)) throw new TypeError(`it yielded ${kindOf(chunk)}: ${RULE}`);
    this.#pieces = piecesOfChunk(chunk);
    return this.#pieces.next();
  }
}

const RULE = 'it must return a stream or a generator of Uint8Arrays, without a promise around it';

function iteratorOf(chunks: unknown): Source {
  const iterable = Object(chunks) as Partial<AsyncIterable<unknown> & Iterable<unknown>>;
  const source = iterable[Symbol.asyncIterator]?.() ?? iterable[Symbol.iterator]?.();
  if (source === undefined) throw new TypeError(`it returned ${kindOf(chunks)}: ${RULE}`);
  return source;
}

const failureOf = (cause: unknown): SnapshotFailure =>
  new SnapshotFailure(`the state machine threw in snapshot(): ${String(cause)}`, { cause });

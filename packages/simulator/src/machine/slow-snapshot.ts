import { Violation } from '../invariants/violation.ts';
import { isSame } from './values.ts';

/** Reads a snapshot one chunk at a time, and compares it with a complete one of the same moment. */
export class SlowSnapshot {
  readonly #chunks: Iterator<Uint8Array>;
  readonly #expected: readonly Uint8Array[];
  #pulled = 0;
  #isOver = false;

  constructor(chunks: Iterable<Uint8Array>, expected: readonly Uint8Array[]) {
    this.#chunks = chunks[Symbol.iterator]();
    this.#expected = expected;
    this.pull();
  }

  /** Reads and checks the next chunk. Call it after the state may have changed. */
  pull(): void {
    if (this.#isOver) return;
    const next = this.#chunks.next();
    this.#isOver = next.done === true;
    const chunk = next.done === true ? undefined : next.value;
    const expected = this.#expected[this.#pulled];
    this.#pulled += 1;
    if (isSame(toBuffer(chunk), toBuffer(expected))) return;
    const what =
      `chunk ${this.#pulled} of a snapshot differs from the state when the snapshot began: ` +
      'it includes commands that were applied later';
    throw new Violation('stateMachine.snapshot', what);
  }
}

const toBuffer = (chunk: Uint8Array | undefined): Buffer | undefined =>
  chunk === undefined ? undefined : Buffer.from(chunk);

import { Socket } from 'node:net';
import { FORWARD_LIMITS } from '../limits.ts';

/** Each wait may compare all that an upload has written, so its steps grow with it. */
const PACED_STEPS = 32;
const PACED_BYTES_MAX = 64 * 2 ** 20;

type OnWritten = (error?: Error | null) => void;

/** Resolves when the output that the program has sent before the call may go to its clients. */
export type Gate = () => Promise<void>;

/** A connection to the program. */
export class ProgramSocket extends Socket {
  /** Set it before anything can arrive. Its end counts as output too. */
  gate: Gate | undefined;
  #held: (Buffer | null)[] = [];
  #heldBytes = 0;
  #isHolding = false;
  #unpacedBytes = 0;
  /** The input since the program's latest output. */
  #unansweredBytes = 0;
  /** A reset that has come after the output that is being held. */
  #reset: Error | undefined;

  /** True while the gate or a slow client holds output back. */
  get hasOutputWaiting(): boolean {
    return this.#heldBytes + this.readableLength > 0;
  }

  override push(chunk: Buffer | null): boolean {
    if (this.gate === undefined) return super.push(chunk);
    this.#unansweredBytes = 0;
    this.#held.push(chunk);
    this.#heldBytes += chunk?.length ?? 0;
    if (!this.#isHolding) void this.#pass(this.gate);
    return this.#heldBytes + this.readableLength < FORWARD_LIMITS.heldBytesMax;
  }

  override destroy(error?: NodeJS.ErrnoException): this {
    if (!this.#isHolding || error?.syscall !== 'read') return super.destroy(error);
    this.#reset = error;
    return this;
  }

  override _write(chunk: Buffer, encoding: BufferEncoding, onWritten: OnWritten): void {
    super._write(chunk, encoding, this.#afterReading(this.#paced(chunk.length, onWritten)));
  }

  override _writev(chunks: { chunk: Buffer; encoding: BufferEncoding }[], onWritten: OnWritten) {
    const bytes = chunks.reduce((sum, { chunk }) => sum + chunk.length, 0);
    super._writev!(chunks, this.#afterReading(this.#paced(bytes, onWritten)));
  }

  async #pass(gate: Gate): Promise<void> {
    this.#isHolding = true;
    try {
      while (this.#held.length > 0 && !this.destroyed) {
        const chunks = this.#held.splice(0);
        await gate();
        for (const chunk of chunks) {
          this.#heldBytes -= chunk?.length ?? 0;
          if (!this.destroyed) super.push(chunk);
        }
      }
    } catch (cause) {
      super.destroy(new Error("the program's output cannot be released", { cause }));
    }
    this.#isHolding = false;
    if (this.#reset !== undefined) super.destroy(this.#reset);
    // The socket has asked for the end before it was there.
    else this.read(0);
  }

  /** An upload that came faster than it is replicated would build a backlog, for which all wait. */
  #paced(bytes: number, onWritten: OnWritten): OnWritten {
    const { gate } = this;
    const stepBytes = Math.min((this.#unansweredBytes += bytes) / PACED_STEPS, PACED_BYTES_MAX);
    this.#unpacedBytes += bytes;
    if (gate === undefined || this.#unpacedBytes < Math.max(FORWARD_LIMITS.pacedBytes, stepBytes))
      return onWritten;
    this.#unpacedBytes = 0;
    // If the gate refuses, the answer will show that.
    const passed = () => gate().catch(() => undefined);
    return (failure) => void passed().then(() => onWritten(failure));
  }

  /**
   * A program may answer and close while a request's body still comes. A failed write would discard
   * that answer, so its error waits until the answer has been read.
   */
  #afterReading(onWritten: OnWritten): OnWritten {
    return (error) => {
      if (error && !this.readableEnded && !this.destroyed) this.once('end', () => onWritten(error));
      else onWritten(error);
    };
  }
}

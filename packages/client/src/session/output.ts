import { JuteWriter, writeRequestHeader } from '@bellwether/protocol';
import { OUTGOING_BYTES_KEPT } from '../limits.ts';
import type { Runtime, Transport } from '../runtime.ts';

const BYTES_INITIAL = 16 * 1024;

/**
 * Batches outgoing requests. Everything written in one event loop turn is sent in one socket write,
 * and whatever is written during that write goes into the next. Two buffers alternate to avoid
 * copying.
 */
export class Output {
  readonly #runtime: Runtime;
  readonly #transport: Transport;
  readonly #onFlush: () => void;
  /** Call `flushSoon` after adding a frame. */
  writer = new JuteWriter(BYTES_INITIAL);
  #other = new JuteWriter(BYTES_INITIAL);
  #isScheduled = false;
  #isWriting = false;
  #isClosed = false;

  /** @param onFlush called before each write */
  constructor(runtime: Runtime, transport: Transport, onFlush: () => void) {
    this.#runtime = runtime;
    this.#transport = transport;
    this.#onFlush = onFlush;
  }

  /** Bytes not yet passed to the transport. */
  get pendingBytes(): number {
    return this.writer.length;
  }

  get lateReplies(): Transport['lateReplies'] {
    return this.#transport.lateReplies;
  }

  /** Discards the frame that begins at `start`, and releases the buffer if it has grown large. */
  takeBack(start: number): void {
    this.writer.truncate(start);
    const isLarge = start === 0 && this.writer.capacity > OUTGOING_BYTES_KEPT;
    if (isLarge) this.writer = new JuteWriter(BYTES_INITIAL);
  }

  flushSoon(): void {
    if (this.#isScheduled || this.#isWriting) return;
    this.#isScheduled = true;
    this.#runtime.defer(this.#flush);
  }

  /** Sends a request that the session handles itself, outside the request queue. */
  send(xid: number, opCode: number, writeBody?: (writer: JuteWriter) => void): void {
    const { writer } = this;
    const start = writer.beginFrame();
    writeRequestHeader(writer, xid, opCode);
    writeBody?.(writer);
    writer.endFrame(start);
    this.flushSoon();
  }

  /** Does not wait for the write in progress, whose end an exiting process never sees. */
  flushBeforeExit(): void {
    this.#isWriting = false;
    this.#other = new JuteWriter(BYTES_INITIAL);
    this.#flush();
  }

  close(): void {
    this.#isClosed = true;
  }

  readonly #flush = (): void => {
    this.#isScheduled = false;
    const { writer } = this;
    if (this.#isClosed || this.#isWriting || writer.length === 0) return;
    this.#isWriting = true;
    this.writer = this.#other;
    this.#other = writer;
    this.#onFlush();
    this.#transport.write(writer.view(), this.#onWritten);
  };

  readonly #onWritten = (): void => {
    this.#isWriting = false;
    const isLarge = this.#other.capacity > OUTGOING_BYTES_KEPT;
    if (isLarge) this.#other = new JuteWriter(BYTES_INITIAL);
    else this.#other.reset();
    this.#flush();
  };
}

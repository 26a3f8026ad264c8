import type { SimulatedThread } from '../thread.ts';
import type { Pipe } from './pipe.ts';

export class ConnectionEnd {
  readonly peerId: number;
  readonly thread: SimulatedThread;
  /** The pipe to the other end. */
  readonly pipe: Pipe;
  #other: ConnectionEnd | undefined;
  #isOpen = true;
  /** Messages in flight that no other may overtake. */
  #barriers = 0;
  /** True once this end has completed the handshake and accepts messages. */
  isAttached = false;
  /** Called when the connection is lost, but not if this end closed it. */
  onLost: () => void = () => {};

  constructor(peerId: number, thread: SimulatedThread, pipe: Pipe) {
    this.peerId = peerId;
    this.thread = thread;
    this.pipe = pipe;
  }

  static join(a: ConnectionEnd, b: ConnectionEnd): void {
    a.#other = b;
    b.#other = a;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Delivers in order, unless either side has closed by then. */
  send(deliver: () => void): void {
    const other = this.#other;
    if (other === undefined || !this.#isOpen) return;
    this.pipe.send(() => other.#arrive(deliver));
  }

  /** Like `send`, for a message that relies on the order of a real connection. */
  sendAhead(deliver: () => void): void {
    this.#barriers += 1;
    this.send(() => {
      this.#barriers -= 1;
      deliver();
    });
  }

  /**
   * Delivers out of order after `delayMs`; only for the core's messages. A message that overtakes
   * the handshake is dropped, because the connection does not exist yet.
   */
  deliverUnordered(deliver: () => void, delayMs: number): void {
    const other = this.#other;
    if (this.#barriers > 0) return this.send(deliver);
    other?.thread.post(delayMs, () => {
      if (other.isAttached) other.handle(deliver);
    });
  }

  /** Handles a delivery only if this end is still open when its thread gets to it. */
  handle(deliver: () => void): void {
    if (this.#isOpen) deliver();
  }

  /** Closes this end. The peer is notified after everything already sent. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.notifyPeer();
  }

  /** Closes this end without notifying the peer, because the process or machine is gone. */
  abandon(): void {
    this.#isOpen = false;
  }

  /** Notifies the peer's kernel that this end is closed. */
  notifyPeer(): void {
    const other = this.#other;
    if (other !== undefined) this.pipe.send(() => other.lose());
  }

  /** Closes this end because of bad input. Anything that arrived later is dropped. */
  breakOff(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.notifyPeer();
    this.thread.run(() => this.onLost());
  }

  /** Reports to this end that the connection broke. */
  lose(): void {
    this.thread.run(() => {
      if (!this.#isOpen) return;
      this.#isOpen = false;
      this.onLost();
    });
  }

  #arrive(deliver: () => void): void {
    this.thread.run(() => this.handle(deliver));
  }
}

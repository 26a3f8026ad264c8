export interface BufferHolder {
  readonly remote: string;
  /** The memory of its unanswered requests and unread replies. */
  readonly bufferedBytes: number;
  /** Disconnects the client, and calls `onClosing`. */
  onOverflow(): void;
  /** Stops reading requests and building replies, until `onMemoryFreed`. */
  onMemoryShort(): void;
  onMemoryFreed(): void;
}

/** The buffers are summed up after they may have grown by this share of their limit. */
const CHECK_SHARE = 1 / 8;
const TICKS_PER_CHECK = 10;

/** Bounds the buffers of all clients of a node, by disconnecting those that hold the most. */
export class ClientBuffers {
  readonly #holders = new Set<BufferHolder>();
  readonly #closing = new Set<BufferHolder>();
  #closingBytes = 0;
  /** The total at the last check. */
  bytes = 0;
  readonly #bytesMax: number;
  readonly #onRefused: (client: string) => void;
  #uncheckedBytes = 0;
  #ticks = 0;

  constructor(bytesMax: number, onRefused: (client: string) => void) {
    this.#bytesMax = bytesMax;
    this.#onRefused = onRefused;
  }

  add(holder: BufferHolder): void {
    this.#holders.add(holder);
  }

  /**
   * A destroyed socket keeps its output until the end of the event loop's turn. If that is much,
   * all other clients pause until then.
   */
  onClosing(holder: BufferHolder): void {
    if (!this.#holders.delete(holder)) return;
    const wasShort = this.#isShort;
    this.#closing.add(holder);
    this.#closingBytes += holder.bufferedBytes;
    if (this.#isShort && !wasShort) for (const other of this.#holders) other.onMemoryShort();
  }

  onClosed(holder: BufferHolder): void {
    this.#holders.delete(holder);
    if (!this.#closing.delete(holder) || this.#closing.size > 0) return;
    const wasShort = this.#isShort;
    this.#closingBytes = 0;
    if (wasShort) for (const other of this.#holders) if (!this.#isShort) other.onMemoryFreed();
  }

  get #isShort(): boolean {
    return this.#closingBytes > this.#bytesMax / 2;
  }

  /** A periodic check would be too late: one turn of the event loop can buffer gigabytes. */
  onBuffered(bytes: number): void {
    this.#uncheckedBytes += bytes;
    if (this.#uncheckedBytes > this.#bytesMax * CHECK_SHARE) this.#check();
  }

  tick(): void {
    if (++this.#ticks % TICKS_PER_CHECK === 0) this.#check();
  }

  #check(): void {
    this.#uncheckedBytes = 0;
    this.bytes = 0;
    for (const { bufferedBytes } of this.#holders) this.bytes += bufferedBytes;
    if (this.bytes <= this.#bytesMax) return;
    for (const holder of largest(this.#holders, (it) => it.bufferedBytes, this.#bytesMax)) {
      this.#onRefused(holder.remote);
      holder.onOverflow();
    }
  }
}

/** The largest items, as many as must go for the rest to fit into `bytesMax`. */
export function largest<Item>(
  items: ReadonlySet<Item>,
  bytesOf: (item: Item) => number,
  bytesMax: number,
): readonly Item[] {
  let total = 0;
  for (const item of items) total += bytesOf(item);
  if (total <= bytesMax) return [];
  const found: Item[] = [];
  const sized = [...items].map((item) => ({ item, bytes: bytesOf(item) }));
  for (const { item, bytes } of sized.sort((a, b) => b.bytes - a.bytes)) {
    found.push(item);
    total -= bytes;
    if (total <= bytesMax) break;
  }
  return found;
}

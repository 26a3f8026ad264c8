const NO_BYTES = new Uint8Array(0);

/**
 * A sliding window over a file that arrives in chunks. Readers consume whole records, and the
 * remainder of a chunk is kept for the next one. The work is linear in the size of the file,
 * however long a record is.
 */
export class ByteWindow {
  /** The available bytes are bytes[at..end). */
  bytes: Uint8Array = NO_BYTES;
  at = 0;
  end = 0;
  /** File offset of bytes[0]. */
  #base = 0;
  /** Holds the remainder after a chunk is released. */
  #store: Uint8Array = NO_BYTES;

  /** File offset of the next byte. */
  get offset(): number {
    return this.#base + this.at;
  }

  get length(): number {
    return this.end - this.at;
  }

  /** Appends a chunk. The caller may reuse it after `release`. */
  add(chunk: Uint8Array): void {
    if (this.length === 0) return this.#show(chunk, chunk.length);
    const length = this.length + chunk.length;
    const left = this.length;
    if (length > this.#store.length) {
      const grown = new Uint8Array(Math.max(length, this.#store.length * 2));
      grown.set(this.bytes.subarray(this.at, this.end));
      this.#store = grown;
    } else if (this.bytes !== this.#store || this.at > 0) {
      this.#store.set(this.bytes.subarray(this.at, this.end));
    }
    this.#store.set(chunk, left);
    this.#show(this.#store, length);
  }

  /** Copies the unread part of the last chunk, so that the caller can reuse the chunk. */
  release(): void {
    if (this.length === 0 || this.bytes === this.#store) return;
    const { length } = this;
    if (length > this.#store.length) this.#store = new Uint8Array(length);
    this.#store.set(this.bytes.subarray(this.at, this.end));
    this.#show(this.#store, length);
  }

  #show(bytes: Uint8Array, length: number): void {
    this.#base += this.at;
    this.bytes = bytes;
    this.at = 0;
    this.end = length;
  }
}

/** Signed, 4 bytes, big-endian. */
export function intAt(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

const BASE = 65_521;
/** The sums stay within 31 bits for this many bytes; then they have to be reduced. */
const RUN_BYTES = 3_800;

/** An incremental Adler-32 (RFC 1950), the checksum of ZooKeeper's files. */
export class Adler32 {
  #a = 1;
  #b = 0;

  /** Adds bytes[from..to). */
  add(bytes: Uint8Array, from: number, to: number): void {
    let a = this.#a;
    let b = this.#b;
    while (from < to) {
      const stop = Math.min(to, from + RUN_BYTES);
      for (; from < stop; from++) {
        a += bytes[from]!;
        b += a;
      }
      a %= BASE;
      b %= BASE;
    }
    this.#a = a;
    this.#b = b;
  }

  /** Unsigned. */
  get value(): number {
    return this.#b * 0x1_0000 + this.#a;
  }
}

/** Returns the checksum of bytes[from..to). */
export function adler32(bytes: Uint8Array, from: number, to: number): number {
  const sum = new Adler32();
  sum.add(bytes, from, to);
  return sum.value;
}

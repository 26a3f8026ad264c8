import type { Session } from './session.ts';
import { NO_DATA, type DataPlace, type DataStore } from './store/data-store.ts';
import { ROW_BYTES, RowWord } from './store/layout.ts';
import { offsetOf, type Page, type Slab } from './store/slab.ts';
import { Stamp, stampsOf } from './store/stamps.ts';

/** The parts of a znode that hashing needs. */
interface Znode extends DataPlace {
  readonly store: {
    readonly annexes: Slab;
    readonly data: DataStore;
    readonly acls: { at(id: number): { readonly hash: number } };
  };
  readonly page: Page;
  readonly path: string;
  readonly data: Uint8Array | null;
  readonly offset: number;
  readonly bytesOfPath: number;
}

const TWO_TO_32 = 0x1_0000_0000;
const PRIME_A = 0x9e3779b1 | 0;
const PRIME_B = 0x85ebca77 | 0;
const SEED_A = 0x243f6a88;
const SEED_B = 0x13198a2e;
const NO_WORDS = new Int32Array(0);

/** Increment when the formula changes. Digests of different versions are not compared. */
export const DIGEST_VERSION = 1;

/** A digest as two 32-bit numbers. */
export interface DigestValue {
  readonly a: number;
  readonly b: number;
}

/**
 * An incremental digest of all replicated state. It is the sum of the hashes of all znodes and
 * sessions, so the cost of a change does not depend on the size of the tree. A znode's Stat (except
 * the child count, which is implied) and its data are hashed separately, so a change of children
 * does not rehash the parent's data. Removed values are hashed again rather than remembered, so
 * that accidentally overwritten data is detected.
 *
 * The digest detects diverged nodes. It is not cryptographic.
 */
export class StateDigest implements DigestValue {
  a = 0;
  b = 0;
  readonly #hash = new Hash();

  add(znode: Znode): void {
    this.addStat(znode);
    this.addData(znode);
  }

  subtract(znode: Znode): void {
    this.subtractStat(znode);
    this.subtractData(znode);
  }

  addStat(znode: Znode): void {
    this.#add(this.#hash.ofStat(znode));
  }

  subtractStat(znode: Znode): void {
    this.#subtract(this.#hash.ofStat(znode));
  }

  addData(znode: Znode): void {
    this.#add(this.#hash.ofData(znode));
  }

  subtractData(znode: Znode): void {
    this.#subtract(this.#hash.ofData(znode));
  }

  addSession(session: Session): void {
    this.#add(this.#hash.ofSession(session));
  }

  subtractSession(session: Session): void {
    this.#subtract(this.#hash.ofSession(session));
  }

  /** Restores an earlier value. */
  set({ a, b }: DigestValue): void {
    this.a = a;
    this.b = b;
  }

  #add(hash: Hash): void {
    this.a = (this.a + hash.a) | 0;
    this.b = (this.b + hash.b) | 0;
  }

  #subtract(hash: Hash): void {
    this.a = (this.a - hash.a) | 0;
    this.b = (this.b - hash.b) | 0;
  }
}

/** 16 hexadecimal digits. */
export function digestText({ a, b }: DigestValue): string {
  return [a, b].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}

/** Computes the digest from scratch, which takes almost a second for a million znodes. */
export function digestOf(znodes: Iterable<Znode>, sessions: Iterable<Session>): DigestValue {
  const digest = new StateDigest();
  for (const znode of znodes) digest.add(znode);
  for (const session of sessions) digest.addSession(session);
  return digest;
}

/** Hashes an ACL list by content, because its id is local to each node. */
export function hashOfAcl(key: string): number {
  return new Hash().ofText(key).a;
}

/** A hash over 32-bit words in two lanes. One instance is reused, to avoid allocation. */
class Hash {
  a = 0;
  b = 0;
  /** The znode whose path was hashed last, and the result. */
  #znode: Znode | undefined;
  #pathA = 0;
  #pathB = 0;
  /** The large data that was hashed last, and its word view. */
  #bytes: Uint8Array | undefined;
  #words: Int32Array = NO_WORDS;

  ofText(text: string): this {
    this.#begin(text);
    return this.#end();
  }

  ofStat(znode: Znode): this {
    this.#beginWithPath(znode);
    const stamps = stampsOf(znode);
    this.#numbers(stamps, Stamp.childrenCreated + 1);
    const version = stamps[Stamp.version]! | 0;
    const aversion = stamps[Stamp.aversion]! | 0;
    const { hash } = znode.store.acls.at(znode.page.words[(znode.offset >> 2) + RowWord.acl]!);
    this.a = stepA(stepA(stepA(this.a, version), aversion), hash);
    this.b = stepB(stepB(stepB(this.b, version), aversion), hash);
    return this.#end();
  }

  ofData(znode: Znode): this {
    this.#beginWithPath(znode);
    const { dataCode, dataSlot } = znode;
    if (dataCode > 0) {
      const { bytes, words } = znode.store.data.slab.pageOf(dataSlot);
      this.#data(bytes, words, offsetOf(dataSlot), dataCode);
    } else if (dataCode === NO_DATA) {
      this.#word(-1);
    } else {
      const data = znode.data!;
      this.#data(data, this.#wordsOf(data), 0, data.length);
    }
    return this.#end();
  }

  ofSession({ id, timeoutMs, owner, passwd, clientId }: Session): this {
    this.#begin('');
    this.#numbers(Float64Array.of(id), 1);
    this.#word(timeoutMs);
    this.#word(owner);
    for (const byte of passwd) this.#word(byte);
    if (clientId !== undefined) {
      this.#word(Number(clientId >> 32n) | 0);
      this.#word(Number(clientId & 0xffff_ffffn) | 0);
    }
    return this.#end();
  }

  /** Caches the view, because data overwritten in place is hashed twice in a row. */
  #wordsOf(bytes: Uint8Array): Int32Array {
    if (bytes !== this.#bytes) this.#words = new Int32Array(bytes.buffer, 0, bytes.length >> 2);
    this.#bytes = bytes;
    return this.#words;
  }

  /** Caches the path hash, because one change needs it several times. */
  #beginWithPath(znode: Znode): void {
    if (znode !== this.#znode) this.#takePath(znode);
    this.a = this.#pathA;
    this.b = this.#pathB;
  }

  #takePath(znode: Znode): void {
    const { bytesOfPath, page, offset } = znode;
    if (bytesOfPath === 0) this.#begin(znode.path);
    else this.#beginWithAscii(page.bytes, offset + ROW_BYTES, bytesOfPath);
    this.#znode = znode;
    this.#pathA = this.a;
    this.#pathB = this.b;
  }

  #begin(text: string): void {
    this.a = SEED_A ^ text.length;
    this.b = SEED_B;
    for (let i = 0; i < text.length; i++) this.#word(text.charCodeAt(i));
  }

  #beginWithAscii(bytes: Uint8Array, start: number, length: number): void {
    let a = SEED_A ^ length;
    let b = SEED_B;
    for (let at = start; at < start + length; at++) {
      a = stepA(a, bytes[at]!);
      b = stepB(b, bytes[at]!);
    }
    this.a = a;
    this.b = b;
  }

  #word(word: number): void {
    this.a = stepA(this.a, word);
    this.b = stepB(this.b, word);
  }

  /** Hashes integers of up to 53 bits. */
  #numbers(numbers: Float64Array, count: number): void {
    let { a, b } = this;
    for (let at = 0; at < count; at++) {
      const low = numbers[at]! | 0;
      const high = Math.floor(numbers[at]! / TWO_TO_32) | 0;
      a = stepA(stepA(a, low), high);
      b = stepB(stepB(b, low), high);
    }
    this.a = a;
    this.b = b;
  }

  /** Hashes 4-byte-aligned data by words in four lanes, three times faster than by bytes. */
  #data(bytes: Uint8Array, words: Int32Array, start: number, length: number): void {
    const end = (start + length) >> 2;
    this.#word(length);
    let { a, b } = this;
    let c = PRIME_A ^ a;
    let d = PRIME_B ^ b;
    let at = start >> 2;
    for (; at + 3 < end; at += 4) {
      a = stepA(a, words[at]!);
      b = stepB(b, words[at + 1]!);
      c = Math.imul(c ^ words[at + 2]!, PRIME_A);
      c = (c << 11) | (c >>> 21);
      d = Math.imul(d ^ words[at + 3]!, PRIME_B);
      d = (d << 17) | (d >>> 15);
    }
    this.a = a ^ Math.imul(c, PRIME_B);
    this.b = b ^ Math.imul(d, PRIME_A);
    for (; at < end; at++) this.#word(words[at]!);
    for (let i = end * 4; i < start + length; i++) this.#word(bytes[i]!);
    this.#word(this.a ^ d);
    this.#word(this.b ^ c);
  }

  #end(): this {
    const a = mix(this.a ^ Math.imul(this.b, PRIME_A));
    this.b = mix(this.b ^ Math.imul(this.a, PRIME_B));
    this.a = a;
    return this;
  }
}

function stepA(lane: number, word: number): number {
  const product = Math.imul(lane ^ word, PRIME_A);
  return (product << 13) | (product >>> 19);
}

function stepB(lane: number, word: number): number {
  const product = Math.imul(lane ^ word, PRIME_B);
  return (product << 15) | (product >>> 17);
}

/** The finalizer of MurmurHash3. */
function mix(hash: number): number {
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

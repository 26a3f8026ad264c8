import { isDate, isMap, isSet } from 'node:util/types';
import { isError } from '../../shared/traits.ts';

/** Limits recursion, because a value may contain itself. */
const DEPTH_MAX = 32;
/** Limits the work for values with circular or heavily shared references. */
const VALUES_MAX = 10_000;
const FNV_PRIME = 0x01000193;
const FNV_START = 0x811c9dc5;

const scratch = new DataView(new ArrayBuffer(8));

/**
 * Computes a 32-bit structural hash (FNV-1a) of any value, ignoring the order of object keys. Only
 * the first parts of a very large value count.
 *
 * @throws the errors of the value's getters
 */
export function hashOf(value: unknown): number {
  const hash = new StructuralHash();
  hash.add(value, 0);
  return hash.sum;
}

/** Hashes a string. */
export function hashOfText(text: string): number {
  const hash = new StructuralHash();
  hash.addText(text);
  return hash.sum;
}

/** Hashes the chunks as one Latin-1 string, without concatenating them. */
export function hashOfChunks(chunks: Iterable<Uint8Array>): number {
  const hash = new StructuralHash();
  for (const chunk of chunks) for (const byte of chunk) hash.addUnit(byte);
  return hash.sum;
}

class StructuralHash {
  sum = FNV_START;
  #values = 0;

  add(value: unknown, depth: number): void {
    this.#values += 1;
    switch (typeof value) {
      case 'string':
        return this.#tagged('s', value);
      case 'number':
        scratch.setFloat64(0, value);
        this.addText('n');
        return this.#addBytes(new Uint8Array(scratch.buffer));
      case 'bigint':
      case 'boolean':
        return this.#tagged(typeof value, String(value));
      case 'undefined':
      case 'function':
      case 'symbol':
        return this.addText(typeof value);
      case 'object':
        return value === null ? this.addText('null') : this.#addObject(value, depth + 1);
    }
  }

  addText(text: string): void {
    for (let i = 0; i < text.length; i++) this.addUnit(text.charCodeAt(i));
  }

  addUnit(unit: number): void {
    this.#addByte(unit & 0xff);
    this.#addByte(unit >>> 8);
  }

  #addObject(value: object, depth: number): void {
    if (depth > DEPTH_MAX) return this.addText('deep');
    if (ArrayBuffer.isView(value)) {
      this.addText('b');
      return this.#addBytes(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
    }
    // Not `instanceof`: under Jest, a cloned value comes from another realm.
    if (isDate(value)) return this.#tagged('d', String(value.getTime()));
    if (isError(value)) return this.#tagged('e', `${value.name} ${value.message}`);
    if (Array.isArray(value) || isSet(value)) return this.#addAll('a', value, depth);
    if (isMap(value)) return this.#addAll('m', value, depth);
    const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
    return this.#addAll('o', fields, depth);
  }

  #addAll(tag: string, values: Iterable<unknown>, depth: number): void {
    this.addText(tag);
    for (const value of values) {
      if (this.#values >= VALUES_MAX) break;
      this.add(value, depth);
    }
    this.addText('end');
  }

  #tagged(tag: string, text: string): void {
    this.addText(tag);
    this.addText(text);
    this.addText('end');
  }

  #addBytes(bytes: Uint8Array): void {
    for (const byte of bytes) this.#addByte(byte);
  }

  #addByte(byte: number): void {
    this.sum = Math.imul(this.sum ^ byte, FNV_PRIME) >>> 0;
  }
}

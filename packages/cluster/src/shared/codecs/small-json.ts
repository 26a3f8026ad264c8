import { irregularArray, isPlainArray, isPlainObject, symbolKey } from './dialects.ts';

/** Also ends the search in a value that contains itself. */
const DEPTH_MAX = 8;
/** The longest number in JSON, with a comma. */
const SCALAR_CHARS = 26;

/**
 * Recognizes values that `JSON.stringify` writes correctly and in one short piece. Most commands
 * and most entries of a state are such values, and the native encoder is several times faster.
 */
export class SmallJson {
  readonly #charsMax: number;
  readonly #shared: ReadonlySet<unknown> | undefined;
  #charsLeft = 0;
  /** The last object with too many keys. Each of its ancestors would list them again. */
  #wideObject: object | undefined;

  /**
   * @param charsMax the length of a small value, not counting escape sequences
   * @param shared objects that a small value must not contain, because they need a mark
   */
  constructor(charsMax: number, shared?: ReadonlySet<unknown>) {
    this.#charsMax = charsMax;
    this.#shared = shared;
  }

  accepts(value: unknown): boolean {
    this.#charsLeft = this.#charsMax;
    return this.#fits(value, 0);
  }

  #fits(value: unknown, depth: number): boolean {
    this.#charsLeft -= typeof value === 'string' ? value.length + 3 : SCALAR_CHARS;
    if (this.#charsLeft < 0) return false;
    if (typeof value === 'string' || typeof value === 'boolean' || value === null) return true;
    if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
    if (typeof value !== 'object' || depth === DEPTH_MAX || 'toJSON' in value) return false;
    if (depth > 0 && this.#shared?.has(value) === true) return false;
    if (isPlainArray(value)) return this.#arrayFits(value, depth + 1);
    return isPlainObject(value) && this.#objectFits(value as Record<string, unknown>, depth + 1);
  }

  #arrayFits(array: readonly unknown[], depth: number): boolean {
    for (const item of array) if (!this.#fits(item, depth)) return false;
    return irregularArray(array) === undefined;
  }

  #objectFits(object: Record<string, unknown>, depth: number): boolean {
    if (object === this.#wideObject) return false;
    const keys = Object.keys(object);
    if (keys.length > this.#charsMax) this.#wideObject = object;
    for (const key of keys) {
      this.#charsLeft -= key.length + 3;
      if (!this.#fits(object[key], depth)) return false;
    }
    return symbolKey(object) === undefined;
  }
}

/* Keeps the objects that a state refers to more than once. See format.ts for their marks. */
import { types } from 'node:util';
import type { Builder } from './builder.ts';

/** A Set holds at most 2^24 items. */
const SET_SIZE_MAX = 2 ** 23;

/** @param isKept false for an object that is written as something else, and is not entered */
export function sharedObjectsOf(state: unknown, isKept: (value: object) => boolean): Set<unknown> {
  const shared = new Set<unknown>();
  const full: Set<object>[] = [];
  let seen = new Set<object>();
  const unvisited: object[] = [];
  const note = (value: unknown): void => {
    if (typeof value !== 'object' || value === null || !isKept(value)) return;
    const { size } = seen;
    if (full.some((set) => set.has(value)) || seen.add(value).size === size) shared.add(value);
    else unvisited.push(value);
    if (seen.size < SET_SIZE_MAX) return;
    full.push(seen);
    seen = new Set();
  };
  note(state);
  for (let next = unvisited.pop(); next !== undefined; next = unvisited.pop()) visit(next, note);
  return shared;
}

function visit(parent: object, note: (child: unknown) => void): void {
  if (Array.isArray(parent)) return parent.forEach(note);
  const isPlain = Object.getPrototypeOf(parent) === Object.prototype;
  if (isPlain) return Object.values(parent).forEach(note);
  if (types.isSet(parent)) return parent.forEach(note);
  if (!types.isMap(parent)) {
    if (!ArrayBuffer.isView(parent)) Object.values(parent).forEach(note);
    return;
  }
  parent.forEach((value, key) => {
    note(key);
    note(value);
  });
}

/** Applies each mark to the value that follows it. */
export class MarkedObjects {
  readonly #objects: unknown[] = [];
  #pending: number | undefined;

  /** True if the next value stands for an object that has been read. */
  get expectsCopy(): boolean {
    return this.#pending !== undefined && this.#pending < this.#objects.length;
  }

  /** @returns false if the mark is out of place */
  onMark(number: number): boolean {
    if (this.#pending !== undefined || number > this.#objects.length) return false;
    this.#pending = number;
    return true;
  }

  /** For a value that has been read in one piece. */
  resolve(value: unknown): unknown {
    const number = this.#pending;
    if (number === undefined) return value;
    this.#pending = undefined;
    if (number === this.#objects.length) this.#objects.push(value);
    return this.#objects[number];
  }

  /** For a container that begins. Its children may refer to it. */
  follow(builder: Builder): Builder {
    const number = this.#pending;
    if (number === undefined) return builder;
    const isCopy = this.expectsCopy;
    const known = this.resolve(builder.container);
    return {
      ...builder,
      finish: () => (isCopy ? known : (this.#objects[number] = builder.finish())),
    };
  }
}

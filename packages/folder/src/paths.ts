/*
 * A path is a folder's name and the names below it, joined by slashes. Names need not be UTF-8, so
 * each character stands for one byte.
 */

const NOT_ASCII = /[\u0080-\u00ff]/;
const UNSAFE = /(^|\/)\.{0,2}(\/|$)/;

export const bytesOfText = (text: string): string => Buffer.from(text).toString('latin1');

export const textOfBytes = (bytes: string): string => Buffer.from(bytes, 'latin1').toString();

/** For the functions of `node:fs`. */
export const native = (bytes: string): string | Buffer =>
  NOT_ASCII.test(bytes) ? Buffer.from(bytes, 'latin1') : bytes;

/** Empty for a replicated folder itself. */
export const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')));

export const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

export function rootOf(path: string): string {
  const end = path.indexOf('/');
  return end < 0 ? path : path.slice(0, end);
}

/** False if the path could lead out of its folder. */
export const isSafePath = (path: string): boolean => !UNSAFE.test(path) && !path.includes('\0');

/** A map of paths that can list those in a directory. */
export class PathMap<T> {
  readonly #values = new Map<string, T>();
  readonly #children = new Map<string, Set<string>>();

  get all(): ReadonlyMap<string, T> {
    return this.#values;
  }

  get(path: string): T | undefined {
    return this.#values.get(path);
  }

  set(path: string, value: T | undefined): void {
    const { size } = this.#values;
    if (value === undefined) this.#values.delete(path);
    else this.#values.set(path, value);
    if (this.#values.size === size) return;
    const parent = parentOf(path);
    const siblings = this.#children.get(parent) ?? new Set();
    if (value === undefined) siblings.delete(path);
    else siblings.add(path);
    if (siblings.size === 0) this.#children.delete(parent);
    else this.#children.set(parent, siblings);
  }

  hasChildren(path: string): boolean {
    return this.#children.has(path);
  }

  childrenOf(path: string): readonly string[] {
    return [...(this.#children.get(path) ?? [])];
  }

  /** Everything below `path`, with each directory after its contents. */
  *below(path: string): Generator<string> {
    for (const child of this.childrenOf(path)) {
      yield* this.below(child);
      yield child;
    }
  }
}

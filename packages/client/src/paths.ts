import { throwBadArguments } from './arguments.ts';

/** Characters that ZooKeeper rejects in a path: controls, surrogates, private use and specials. */
const FORBIDDEN =
  // oxlint-disable-next-line no-control-regex
  /[\u0000-\u001f\u007f-\u009f\ud800-\uf8ff\ufff0-\uffff]/;
const EMPTY_OR_RELATIVE = /\/(\.{0,2})(\/|$)/;

/**
 * Throws `badArguments` for an invalid path.
 *
 * @param path absolute, without a trailing slash
 */
function checkPath(path: string): void {
  if (path !== '/') throwIfInvalid(path, findPathError(path));
}

/** Like `checkPath`, but allows a trailing slash, because the server appends a number. */
function checkSequentialPath(path: string): void {
  throwIfInvalid(path, findPathError(typeof path === 'string' ? `${path}0` : path));
}

function throwIfInvalid(path: string, problem: string | undefined): void {
  if (problem === undefined) return;
  throwBadArguments(`${JSON.stringify(path)} ${problem}`, path);
}

function findPathError(path: string): string | undefined {
  if (typeof path !== 'string' || path.charCodeAt(0) !== 47) return 'does not begin with "/"';
  if (path.charCodeAt(path.length - 1) === 47) return 'ends with "/"';
  // Both cases are rare, so a cheap substring test guards the regular expression.
  if ((path.includes('//') || path.includes('/.')) && EMPTY_OR_RELATIVE.test(path)) {
    return 'has an empty or relative segment';
  }
  return FORBIDDEN.test(path) ? 'has an illegal character' : undefined;
}

/** Returns the path of a child. `name` may contain slashes. */
export function joinPath(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

/** Returns the parent's path: `/a` for `/a/b`, and `/` for both `/a` and `/`. */
export function parentOf(path: string): string {
  const slash = path.lastIndexOf('/');
  return slash <= 0 ? '/' : path.slice(0, slash);
}

/** Returns the last segment of a path: `b` for `/a/b`. */
export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Returns true if `path` is `ancestor` or one of its descendants. */
export function isWithin(path: string, ancestor: string): boolean {
  return ancestor === '/' || path === ancestor || path.startsWith(`${ancestor}/`);
}

/** Translates between the client's paths and the server's, given the client's root. */
export class Chroot {
  readonly #prefix: string;

  /** @param path `/` for no chroot */
  constructor(path: string) {
    checkPath(path);
    this.#prefix = path === '/' ? '' : path;
  }

  /** Validates a client path and converts it to a server path. */
  outside(path: string): string {
    checkPath(path);
    if (this.#prefix === '') return path;
    return path === '/' ? this.#prefix : this.#prefix + path;
  }

  /**
   * Like `outside`, for a sequential znode. After a trailing slash the number is the whole name, so
   * `/` refers to a child of the chroot rather than the chroot itself.
   */
  outsideSequential(path: string): string {
    checkSequentialPath(path);
    return this.#prefix + path;
  }

  /** Converts a server path to a client path. A path outside the chroot is returned unchanged. */
  inside(path: string): string {
    if (this.#prefix === '' || !isWithin(path, this.#prefix)) return path;
    return path === this.#prefix ? '/' : path.slice(this.#prefix.length);
  }
}

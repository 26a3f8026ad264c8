/**
 * Reports a programmer's error, also in production. Bundlers drop an `if` that is never true with
 * its call of this function, which they would not do for an `assert`.
 */
export function violated(what: string): never {
  throw new Error(`assertion failed: ${what}`);
}

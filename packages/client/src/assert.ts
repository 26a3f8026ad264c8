/**
 * Throws for a programming error, in production too. Bundlers can drop a constant-false `if` that
 * calls this function; they cannot drop an `assert` call.
 */
export function violated(what: string): never {
  throw new Error(`assertion failed: ${what}`);
}

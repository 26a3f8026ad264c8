/** Throws for a programming error. Never use it to validate external input. */
export function assert(condition: boolean, what: string): asserts condition {
  if (!condition) violated(what);
}

/** For checks on constants: bundlers drop a constant-false `if`, but not a call of `assert`. */
export function violated(what: string): never {
  throw new Error(`assertion failed: ${what}`);
}

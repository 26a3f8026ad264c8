/** A broken invariant: a programming error, never an operational one. */
class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/** Stays on in production. `what` states the invariant. */
export function assert(condition: boolean, what: string): asserts condition {
  if (!condition) throw new AssertionError(`storage: ${what}`);
}

/** Checks for programming errors. Stays on in production, because continuing would be worse. */
export function assert(condition: boolean, what: string): asserts condition {
  if (!condition) throw new Error(`assertion failed: ${what}`);
}

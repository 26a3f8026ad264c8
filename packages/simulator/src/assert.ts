/** Throws for a bug in the simulator itself. A bug in the simulated code is a Violation. */
export function assert(condition: boolean, what: string): asserts condition {
  if (!condition) throw new Error(`simulator: assertion failed: ${what}`);
}

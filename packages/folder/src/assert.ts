/** For a programmer's error. It stays on in production. */
export function assert(holds: boolean, invariant: string): asserts holds {
  if (!holds) throw new Error(`an invariant of the replicated folder is broken: ${invariant}`);
}

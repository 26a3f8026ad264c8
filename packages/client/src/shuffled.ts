/** Returns the items in random order. */
export function shuffled<T>(items: Iterable<T>, source: { random(): number }): T[] {
  return [...items]
    .map((item) => [source.random(), item] as const)
    .sort(([a], [b]) => a - b)
    .map(([, item]) => item);
}

/* Finds the nested waits for locks that can never end. Pure. */

/** A call that waits from within the functions of other holds. */
export interface NestedWait {
  /** Unique among all processes. A later wait has a higher one, as far as their clocks agree. */
  readonly id: string;
  /** The znode of the lock or semaphore. */
  readonly wants: string;
  /** The number of holders that it admits. */
  readonly leases: number;
  /** The znodes of the holds, which lie below those of their locks. */
  readonly holds: readonly string[];
}

/** `<root>/locks/<name>/<hold>` or `<root>/semaphores/<name>/leases/<hold>`. */
const lockOf = (hold: string): string =>
  hold.replace(/^(.*\/semaphores\/[^/]+)\/leases\/[^/]+$|^(.*)\/[^/]+$/, '$1$2');

/**
 * Returns one cycle for each deadlock. It begins with the newest wait, which is to give up, and each
 * wait is for a lock that the next one holds.
 */
export function findCycles(waits: readonly NestedWait[]): readonly (readonly NestedWait[])[] {
  const cycles: (readonly NestedWait[])[] = [];
  let stuck = stuckAmong(waits.toSorted((one, other) => (one.id < other.id ? 1 : -1)));
  while (stuck.length > 0) {
    const cycle = cycleFrom(stuck[0]!, stuck);
    if (cycle !== undefined) cycles.push(cycle);
    // Without a cycle, it only waits behind a deadlock, or between two.
    stuck = stuckAmong(stuck.slice(1));
  }
  return cycles;
}

/** Those whose locks are held to the last lease by one another, and which hold what another wants. */
function stuckAmong(waits: readonly NestedWait[]): readonly NestedWait[] {
  for (let rest = waits; ;) {
    const held = new Map<string, number>();
    for (const lock of Array.from(new Set(rest.flatMap((it) => it.holds)), lockOf))
      held.set(lock, (held.get(lock) ?? 0) + 1);
    const wanted = new Set(rest.map((it) => it.wants));
    const stuck = rest.filter(
      ({ wants, leases, holds }) =>
        (held.get(wants) ?? 0) >= leases && holds.some((it) => wanted.has(lockOf(it))),
    );
    if (stuck.length === rest.length) return stuck;
    rest = stuck;
  }
}

/** The shortest one, by a breadth-first search. */
function cycleFrom(first: NestedWait, waits: readonly NestedWait[]) {
  const paths = new Map([[first, [first]]]);
  for (const [{ wants }, path] of paths) {
    for (const next of waits.filter(({ holds }) => holds.some((it) => lockOf(it) === wants))) {
      if (next === first) return path;
      if (!paths.has(next)) paths.set(next, [...path, next]);
    }
  }
  return undefined;
}

/**
 * The znodes that a round's clients share. Each round has its own, so that its history is short
 * enough to check in seconds.
 */
export interface Paths {
  /** Written repeatedly, and never deleted. */
  readonly registers: readonly string[];
  /** Created and deleted repeatedly. */
  readonly flags: readonly string[];
  /** The parent of the sequential znodes. */
  readonly queue: string;
  /** The parent of the ephemerals. */
  readonly ephemerals: string;
}

export function pathsOf(round: number): Paths {
  const named = (letter: string, count: number): readonly string[] =>
    Array.from({ length: count }, (_, i) => `/${letter}${i}-${round}`);
  return {
    registers: named('r', 6),
    flags: named('d', 3),
    queue: `/q-${round}`,
    ephemerals: `/e-${round}`,
  };
}

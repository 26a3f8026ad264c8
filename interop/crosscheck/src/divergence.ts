import type { Exchange } from './checked-session.ts';
import type { Mismatch } from './compare.ts';

/** The two systems answered differently, and it is not a known difference. */
export class Divergence extends Error {
  readonly session: number;
  readonly mismatches: readonly Mismatch[];
  /** The session's history, oldest first, ending with the differing exchange. */
  readonly history: readonly (Exchange | string)[];
  /** Equal for divergences that are probably the same bug. */
  readonly signature: string;

  constructor(
    what: string,
    session: number,
    mismatches: readonly Mismatch[],
    history: readonly (Exchange | string)[],
  ) {
    super(what);
    this.session = session;
    this.mismatches = mismatches;
    this.history = [...history];
    this.signature = `${what}: ${mismatches.slice(0, 2).map(signatureOf).join('; ')}`;
  }
}

/** A known difference after which the two states differ. */
export class EndOfRound extends Error {}

function signatureOf({ name, bellwether, zookeeper }: Mismatch): string {
  const isShort = name === 'error' || name === 'outcome';
  return isShort ? `${name} ${bellwether}/${zookeeper}` : name;
}

/** The mean cost of one leader stall. */
export interface StallCost {
  /** Downtime, ms. */
  readonly meanMs: number;
  /** P(the stall lasts long enough for another node to take over). */
  readonly failoverProbability: number;
}

/**
 * Models a leader that stalls for an exponential time X with mean m. If X is below the detection
 * time D, the cost is X; otherwise the others elect a leader, and it is D + E. Then mean min(X, D)
 * = m (1 - exp(-D / m)), and P(X > D) = exp(-D / m).
 *
 * A shorter timeout is not always better: it turns short stalls into failovers that cost E each.
 *
 * @param lastsMs m, ms
 * @param detectionMs D, ms; Infinity if no node can take over
 * @param electionMs E, from the suspicion until writes are served again, ms
 */
export function stallCost(lastsMs: number, detectionMs: number, electionMs: number): StallCost {
  const failoverProbability = Math.exp(-detectionMs / lastsMs);
  const waitedMs = lastsMs * -Math.expm1(-detectionMs / lastsMs);
  const electedMs = failoverProbability === 0 ? 0 : failoverProbability * electionMs;
  return { meanMs: waitedMs + electedMs, failoverProbability };
}

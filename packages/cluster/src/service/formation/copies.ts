import type { FormationSettings } from './environment.ts';

/* How many replicas hold a write when it is acknowledged: a majority of the voters. */

type Sizes = Pick<
  FormationSettings,
  'minCopies' | 'isDurable' | 'expectedReplicas' | 'maxVoters' | 'hasWitness'
>;

export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;

/** The fewest replicas that a new cluster needs. A witness breaks the tie between two. */
export const foundersOf = ({ expectedReplicas, hasWitness }: Sizes): number =>
  hasWitness === true && expectedReplicas === 2 ? 1 : majorityOf(expectedReplicas);

export function minCopiesOf(sizes: Sizes): number {
  const { minCopies, isDurable, maxVoters } = sizes;
  return minCopies ?? (isDurable ? Math.min(foundersOf(sizes), majorityOf(maxVoters)) : 1);
}

/** The fewest voters whose majority is the minimum of copies. */
export const votersForCopies = (sizes: Sizes): number => Math.max(1, 2 * minCopiesOf(sizes) - 2);

/** The voters that keep their votes even when they stop. One more has the same majority. */
export function votersKept(sizes: Sizes): number {
  const fewest = votersForCopies(sizes);
  return fewest > 1 && sizes.expectedReplicas > fewest ? fewest + 1 : fewest;
}

/** The numbers of voters that give a named group the cluster's minimum of copies. */
export interface GroupVoters {
  readonly kept: number;
  /** With fewer, writes wait. */
  readonly wanted: number;
  /** Writes also wait for this many, if the cluster has them. */
  readonly forCopies: number;
  /** The cluster has less redundancy than its declared size promises while it has fewer. */
  readonly declared: number;
}

export function groupVotersOf(sizes: Sizes): GroupVoters {
  const kept = votersKept(sizes);
  const declared =
    Math.min(sizes.expectedReplicas, sizes.maxVoters) >= 3 ? Math.max(3, kept) : kept;
  return { kept, wanted: votersToServe(sizes), forCopies: votersForCopies(sizes), declared };
}

/** The voters that a replica waits for. By default, a majority of the declared size can start. */
export function votersToServe(sizes: Sizes): number {
  const limit = sizes.minCopies === undefined ? majorityOf(sizes.expectedReplicas) : Infinity;
  return Math.min(votersForCopies(sizes), limit);
}

/* What the supervisors know of each other, and the order in which they take over. */

/** The state of the program on the replica that has its lock, or has it frozen without the lock. */
export type Stage = 'waiting' | 'starting' | 'running' | 'frozen' | 'draining' | 'stopping';

/** A condition of one replica. `what` completes a sentence about that replica. */
export interface Obstacle {
  readonly name: string;
  readonly what: string;
  readonly advice: string;
}

/** One supervisor's account of itself. It is advice: only the lock excludes a second instance. */
export interface Standing {
  /** Present while it has the lock. */
  readonly stage?: Stage | undefined;
  /** The fencing token of the lock, and that of the latest start under it. */
  readonly tenure?: number | undefined;
  readonly token?: number | undefined;
  /** The program serves until a standby has its data, and then moves. */
  readonly awaitsSuccessor?: boolean | undefined;
  /** The program serves until its long requests have ended, and then moves. */
  readonly isSettling: boolean;
  /** A disk is full, read-only, not responding or no longer mounted. */
  readonly hasDiskFault: boolean;
  /** Why its folders do not allow it to take the program. */
  readonly obstacle?: Obstacle | undefined;
  /** It has been asked to stop. */
  readonly isLeaving: boolean;
  /** It is leaving, but takes the program back if no other replica can start it. */
  readonly isFallback: boolean;
  /** Present when it is about to exit. That ends the majority, unless this many replicas stay. */
  readonly stayingMin?: number | undefined;
  /** The program has been ready there at some time. */
  readonly hasRun: boolean;
  /** The program's latest failure there, until a stable run. */
  readonly failure?: string | undefined;
  /** Its latest tenure; 0 before the first. */
  readonly lastTenure: number;
}

export interface Candidate extends Standing {
  readonly id: string;
  /** It has not shown, since the holder began to hand over, that it has the latest data. */
  readonly isBehind?: boolean | undefined;
}

export const isStaying = (it: Standing): boolean => !it.isLeaving || it.isFallback;

export const isAvailable = (it: Standing): boolean => isStaying(it) && it.obstacle === undefined;

/** It stays, and nothing speaks against it. */
export const isSound = (it: Standing): boolean =>
  !it.isLeaving && !it.hasDiskFault && it.failure === undefined && it.obstacle === undefined;

/** The program has failed there, and has never worked there: a sign of a bad release. */
export const cannotStart = (it: Standing): boolean => it.failure !== undefined && !it.hasRun;

/**
 * The ids of the replicas that may take the program, best first. After the target of a switchover
 * come the sound ones, those with the latest data first, and then the others by turns.
 *
 * @param candidates oldest first
 */
export function succession(candidates: readonly Candidate[], target?: string): readonly string[] {
  // In a rolling deploy the older replicas stop next, and a bad release should show early.
  const isDeploy = candidates.some((it) => it.isLeaving);
  const costOf = (it: Candidate): number => {
    if (it.id === target && !it.isLeaving && !it.hasDiskFault) return -2;
    if (!isSound(it)) return 3 + it.lastTenure;
    return (it.isBehind ? 2 : 0) - (it.hasRun && !isDeploy ? 1 : 0);
  };
  return candidates
    .filter(isAvailable)
    .reverse()
    .sort((a, b) => costOf(a) - costOf(b))
    .map(({ id }) => id);
}

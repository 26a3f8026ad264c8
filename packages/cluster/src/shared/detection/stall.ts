import { LIMITS } from '../limits.ts';
import { STALL_LIMITS } from './limits.ts';
import type { Vitals } from './vitals.ts';

/** The reason why a node that still sends heartbeats is unfit to lead. */
export type Stall = 'disk' | 'service' | 'overload';

/**
 * Returns the stall that these vitals show, if any.
 *
 * @param tolerance a factor for the thresholds
 */
export function stallOf(vitals: Vitals, tolerance = 1): Stall | undefined {
  const { serviceStallMs, overloadMs } = STALL_LIMITS;
  if (vitals.flushPendingMs >= diskStallMs(vitals) * tolerance) return 'disk';
  const overdueMs = vitals.servicePendingMs - (vitals.blockMsMax ?? 0);
  if (overdueMs >= serviceStallMs * tolerance) return 'service';
  if (vitals.loopDelayMs >= overloadMs * tolerance) return 'overload';
  return undefined;
}

/**
 * True if a node is clearly healthier than a stalled one. Its vitals are slightly old, so their age
 * is added to pending work: if all nodes stalled at the same moment, none must look fit.
 *
 * @param ageMs the age of the vitals
 */
export function isFit(vitals: Vitals, ageMs: number): boolean {
  const { serviceStallMs, overloadMs, fitShare } = STALL_LIMITS;
  if (ageMs > STALL_LIMITS.vitalsMsMax) return false;
  const pendingMs = (ms: number): number => (ms === 0 ? 0 : ms + ageMs);
  if (pendingMs(vitals.flushPendingMs) > diskStallMs(vitals) * fitShare) return false;
  if (pendingMs(vitals.servicePendingMs) > serviceStallMs * fitShare) return false;
  return vitals.loopDelayMs <= overloadMs * fitShare;
}

/** A disk that is as slow as every voter's is not stalled: another leader would be no faster. */
function diskStallMs({ fastestFlushMs = 0 }: Vitals): number {
  return Math.max(STALL_LIMITS.diskStallMs, STALL_LIMITS.diskStallFlushes * fastestFlushMs);
}

/** The lower of two flush times, either of which may be unknown (0). */
export function fasterOf(one: number, other = 0): number {
  return one === 0 || other === 0 ? one + other : Math.min(one, other);
}

/** The time to add to a timeout that spans a commit, on disks like this node's. */
export function commitAllowanceMs({ usualFlushMs = 0 }: Vitals): number {
  return LIMITS.flushesPerCommit * usualFlushMs;
}

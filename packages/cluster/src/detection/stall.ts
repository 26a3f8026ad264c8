import { LIMITS } from '../limits.ts';
import { STALL_LIMITS } from './limits.ts';
import type { Vitals } from './vitals.ts';

/** What keeps a node that beats from being of use. */
export type Stall = 'disk' | 'service' | 'overload';

/**
 * What is wrong with a node whose vitals are these; undefined when nothing is.
 *
 * @param patience how many times the usual bounds it may take
 */
export function stallOf(vitals: Vitals, patience = 1): Stall | undefined {
  const { serviceStallMs, overloadMs } = STALL_LIMITS;
  if (vitals.flushPendingMs >= diskStallMs(vitals) * patience) return 'disk';
  const overdueMs = vitals.servicePendingMs - (vitals.blockMsMax ?? 0);
  if (overdueMs >= serviceStallMs * patience) return 'service';
  if (vitals.loopDelayMs >= overloadMs * patience) return 'overload';
  return undefined;
}

/**
 * Whether a node is clearly better off than a stalled one. Its vitals are a little old: if it is
 * stuck in the same way since the same moment, that must show here, so that nothing changes when
 * all are.
 *
 * @param ageMs of the vitals
 */
export function isFit(vitals: Vitals, ageMs: number): boolean {
  const { serviceStallMs, overloadMs, fitShare } = STALL_LIMITS;
  if (ageMs > STALL_LIMITS.vitalsMsMax) return false;
  const pendingMs = (ms: number): number => (ms === 0 ? 0 : ms + ageMs);
  if (pendingMs(vitals.flushPendingMs) > diskStallMs(vitals) * fitShare) return false;
  if (pendingMs(vitals.servicePendingMs) > serviceStallMs * fitShare) return false;
  return vitals.loopDelayMs <= overloadMs * fitShare;
}

/** A disk is not stalled by taking as long as every voter's does: another leader would too. */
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

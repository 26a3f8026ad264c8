/* When a replica without a disk or a leader leaves its cluster behind. */
import type { Announcement } from './announcement.ts';
import type { FormationSettings } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import type { Survivors } from './survivors.ts';
import type { FormationWitness } from './witness/formation-witness.ts';

export interface Leaderless {
  readonly settings: FormationSettings;
  readonly witness: FormationWitness | undefined;
  readonly survivors: Survivors;
  readonly own: Announcement;
  readonly hasCaughtUp: boolean;
  /** See PeerTable.isComplete. */
  readonly hasProbedAll: boolean;
  readonly leaderlessMs: number;
  readonly nowMs: number;
}

interface Verdict {
  /** Why this replica restarts the cluster now. */
  readonly reason?: string | undefined;
  /** Why the witness has not let it do so. */
  readonly obstacle?: string;
}

/** True if this replica may be the one to restart the cluster, and so has to hear all others. */
export function isRestartNear(situation: Leaderless): boolean {
  const { settings, witness, survivors, own, hasCaughtUp, nowMs } = situation;
  if (!hasCaughtUp || !survivors.isFirstToRestart(own, nowMs)) return false;
  if (survivors.timeout(nowMs) !== undefined) return true;
  return settings.recoverAfterMs !== Infinity && (survivors.isLossProven || witness !== undefined);
}

/** With a witness, a survivor applies for a charter instead. A proof of the loss can do without. */
export function considerRestart(situation: Leaderless): Verdict {
  const { witness, survivors, own, hasProbedAll, nowMs } = situation;
  if (!isRestartNear(situation) || !hasProbedAll) return {};
  const [proof, timeout] = [survivors.proofOfLoss(own, nowMs), survivors.timeout(nowMs)];
  if (witness === undefined) return { reason: proof ?? timeout };
  if (proof !== undefined && !witness.isUsable) return { reason: proof };

  // A takeover loses no write, so a proof must not get ahead of it.
  const isLossProven = proof !== undefined && !witness.mayTakeOver;
  const survivor = { ...own, cluster: own.cluster!, isLossProven };
  return { obstacle: witness.founding.apply(survivor) };
}

/**
 * For a replica that has never served, and so has promised nothing. Without this, one early crash of
 * the first replica would leave those that were joining it waiting forever.
 */
export function shouldGiveUp(situation: Leaderless): boolean {
  const { settings, witness, survivors, hasCaughtUp, leaderlessMs, nowMs } = situation;
  const mayRestart = settings.recoverAfterMs
    ? settings.recoverAfterMs < Infinity
    : survivors.isLossProven || witness !== undefined;
  if ((hasCaughtUp && mayRestart) || leaderlessMs < FORMATION_LIMITS.giveUpMs) return false;
  return survivors.isDispensable(nowMs) || witness?.founding.isAbandoned === true;
}

export function restartText(reason: string, leaderlessMs: number, appliedIndex: number): string {
  const seconds = Math.round(leaderlessMs / 1000);
  return (
    `${reason}: restarting the cluster from this replica, which last had a leader ${seconds} s ` +
    `ago. Writes that had not reached it, after entry ${appliedIndex}, may be lost. ` +
    'Singletons start again, and locks are released'
  );
}

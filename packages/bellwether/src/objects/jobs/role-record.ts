/* The history of a singleton or a cron scheduler, and the rules that judge its holder's death. */
import { decodeRecord } from '../app-znodes.ts';
import { type RoleFigures, roleFigures } from './job-figures.ts';
import type { ReplicaIdentity } from '../context.ts';
import type { Crash } from '../crashes/crash-gate.ts';
import { type Sign, SIGNS } from '../crashes/signs.ts';

/** The shortest time that work must survive to be trusted again. */
const TRIAL_MS_MIN = 5_000;
const BACKOFF_MS = 1_000;
const BACKOFF_MS_MAX = 30_000;

/** Stored before the work starts, and removed when it has stopped. */
export interface Holder {
  readonly replica: ReplicaIdentity;
  readonly startedMs: number;
  readonly sign?: Sign | undefined;
  /** True while its process also runs work that was held back, and so is the likelier cause. */
  readonly isBesideSuspect?: boolean;
}

/** The latest death of a holder. Its `count` is 0 if the role moved at once. */
export interface Suspicion extends Crash {
  /** The next start ends the suspicion by lasting this long. */
  readonly trialMs: number;
}

/** The JSON at `roleRecordPath`. Only a holder of the role's lock writes it. */
export interface RoleRecord extends RoleFigures {
  readonly format: 1;
  readonly holder?: Holder | undefined;
  readonly suspicion?: Suspicion | undefined;
}

/**
 * What a role was doing when its holder died. A singleton is always `active`, and so is a cron job
 * shortly after a run, which may have left timers and promises behind.
 */
type RoleActivity = 'inRun' | 'active' | 'idle';

export type ReadActivity = (signal: AbortSignal) => Promise<Pick<Death, 'activity' | 'aliveMs'>>;

export interface Death {
  readonly holder: Holder;
  readonly activity: RoleActivity;
  /** The latest time at which the holder is known to have been alive. */
  readonly aliveMs: number;
  readonly noticedMs: number;
}

/** Data that cannot be read counts as no history: it must not keep the work from running. */
export function decodeRoleRecord(data: Buffer | undefined): RoleRecord {
  const { format, holder, suspicion } = decodeRecord<RoleRecord>(data) ?? {};
  const { count, startedMs, noticedMs, trialMs } = suspicion ?? {};
  const hasHolder = typeof holder?.replica?.id === 'string' && Number.isFinite(holder.startedMs);
  const hasSuspicion = [count, startedMs, noticedMs, trialMs].every(Number.isFinite);
  return {
    format: 1,
    ...roleFigures(data),
    holder: format === 1 && hasHolder ? holder : undefined,
    suspicion: format === 1 && hasSuspicion ? suspicion : undefined,
  };
}

/** Decides whether the role moves at once, or is held back. */
export function afterDeath(record: RoleRecord, death: Death, restartTimeoutMs: number): RoleRecord {
  const { holder, activity, aliveMs: startedMs, noticedMs } = death;
  const earlier = record.suspicion?.count ?? 0;
  const vacant = { ...record, holder: undefined };
  if (activity === 'idle') return vacant;
  const moved = {
    ...vacant,
    suspicion: { startedMs, noticedMs, count: 0, trialMs: restartTimeoutMs },
  };
  if (earlier === 0 && holder.isBesideSuspect === true) return moved;
  const evidence = evidenceIn(record, death);
  const replica = holder.replica.name;
  const message = `its replica "${replica}" ${evidence ?? 'was lost'}`;
  const counted = {
    ...moved,
    crashes: record.crashes + 1,
    lastFailure: { atMs: noticedMs, message, replica },
  };
  if (evidence === undefined) return counted;
  const trialMs = Math.min(
    Math.max(2 * (noticedMs - holder.startedMs), TRIAL_MS_MIN),
    restartTimeoutMs,
  );
  return {
    ...counted,
    heldSinceMs: noticedMs,
    suspicion: { startedMs, noticedMs, count: earlier + 1, trialMs },
  };
}

function evidenceIn({ suspicion }: RoleRecord, { holder, activity }: Death): string | undefined {
  if (holder.sign !== undefined) return SIGNS[holder.sign];
  if (activity === 'inRun') return 'was lost during a run';
  return suspicion && 'was lost, like the one before it';
}

/** The least wait after a crash, which leaves the replicas time for their other work. */
export function backoffMsAfter({ count }: Crash): number {
  return count < 2 ? 0 : Math.min(BACKOFF_MS * 2 ** (count - 1), BACKOFF_MS_MAX);
}

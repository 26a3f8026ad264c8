/*
 * Whether work is to blame for the death of its process, and when it may start again. These rules
 * serve singletons, cron jobs, node-cron's tasks and queue items. They are pure, and only ever
 * delay work: locks and claims keep it exclusive. Times are in ms since 1970.
 */

/** Work that dies within this time of its start has proved nothing. */
const FIRST_MOMENTS_MS = 450;
/** The shortest time that blamed work must survive to be trusted again. */
export const TRIAL_MS_MIN = 5_000;
/** The least wait after a crash doubles up to this, so that a replica has time for its other work. */
const BACKOFF_MS = 1_000;
const BACKOFF_MS_MAX = 30_000;
/** Supervisors wait longer after each crash, so the wait for them grows by this, twice at most. */
const TIMEOUT_FACTOR = 5;
/** An error can lose its context, as in a pool's callback. So work is not excused for ever. */
export const EXCUSED_DEATHS_MAX = 10;

/**
 * What ended a process, from the view of one piece of its work:
 *
 * - `own`: an error or an exit in this work's asynchronous context.
 * - `other`: a stop, or an error or an exit in the context of other work.
 * - `outside`: an error or an exit in no work's context, as in a request.
 * - `unknown`: the process could not tell. It was killed, blocked or cut off.
 */
export type Cause = 'own' | 'other' | 'outside' | 'unknown';

export interface Death {
  readonly cause: Cause;
  /** When the work began in that process. */
  readonly startedMs: number;
  /** The latest time at which the process is known to have been alive. */
  readonly aliveMs: number;
  readonly noticedMs: number;
  /** When the newest process that it knew had joined, if it has told that. */
  readonly lastJoinMs?: number | undefined;
}

/** The latest death that work has not yet lived down. */
export interface Suspicion {
  /** The deaths in a row for which it was blamed. 0 after one that was not explained. */
  readonly count: number;
  /** A process that has joined since then replaces the dead one. */
  readonly startedMs: number;
  readonly noticedMs: number;
  /** The work is trusted again when it has run for this long. */
  readonly trialMs: number;
  /** Set if it died of an error outside any work while a process was new: that one's join. */
  readonly rolloutMs?: number | undefined;
}

export interface Verdict {
  readonly suspicion: Suspicion | undefined;
  /** The work has to pass `whyWait`. Otherwise it moves at once. */
  readonly isBlamed: boolean;
  /** The evidence is strong enough to cost the work an attempt. */
  readonly isProven: boolean;
}

/** Blame needs the work's own error, or two unexplained deaths in a row. */
export function judge(
  earlier: Suspicion | undefined,
  { cause, startedMs, aliveMs, noticedMs, lastJoinMs = -Infinity }: Death,
  restartTimeoutMs: number,
): Verdict {
  if (cause === 'other') return { suspicion: earlier, isBlamed: false, isProven: false };
  const isBlamed = cause === 'own' || earlier !== undefined;
  const count = (earlier?.count ?? 0) + Number(isBlamed);
  const neededMs = isBlamed ? Math.max(2 * (noticedMs - startedMs), TRIAL_MS_MIN) : Infinity;
  const trialMs = Math.min(neededMs, restartTimeoutMs);
  // Work that shared two deaths is blamed together, and told apart by starting one at a time.
  const isProven = cause === 'own' || (cause === 'unknown' && count > 1);
  const isRollout = cause === 'outside' && aliveMs - lastJoinMs < restartTimeoutMs;
  const suspicion = {
    count,
    startedMs: aliveMs,
    noticedMs,
    trialMs,
    ...(isRollout && { rolloutMs: lastJoinMs }),
  };
  return { suspicion, isBlamed, isProven };
}

/** Work that outlives the replacement of its last process kills no faster than processes return. */
export function isTrustedAgain(suspicion: Suspicion, ranMs: number, lastJoinMs: number): boolean {
  const { count, startedMs, trialMs } = suspicion;
  return ranMs >= trialMs || (count === 0 && ranMs >= FIRST_MOMENTS_MS && lastJoinMs > startedMs);
}

/** Moves a death that lies in the future to the present, so that a clock set back prolongs no wait. */
export function notAfter(suspicion: Suspicion, nowMs: number): Suspicion {
  const { startedMs, noticedMs } = suspicion;
  if (noticedMs <= nowMs) return suspicion;
  const shiftMs = startedMs > nowMs ? noticedMs - nowMs : 0;
  return { ...suspicion, startedMs: startedMs - shiftMs, noticedMs: nowMs };
}

export interface Situation {
  readonly nowMs: number;
  readonly restartTimeoutMs: number;
  /** When the newest process has joined. */
  readonly lastJoinMs: number;
  /** When a member has last finished loading the state. Infinity while one is loading. */
  readonly lastLoadedMs: number;
  /** Enough processes can run the work even without the dead one, as after a failed rollout. */
  readonly hasSpare: boolean;
  /** Set if a cluster that should survive a crash would not: a voter is down, or has yet to vote. */
  readonly weakness: 'voterMissing' | 'voterJoining' | undefined;
}

export interface Wait {
  /** A replacement may end the wait sooner. Infinity: only a voter's return ends it. */
  readonly untilMs: number;
  readonly because: 'replacement' | 'majority' | 'backoff';
}

/** Returns undefined if blamed work may start. */
export function whyWait(
  { count, startedMs, noticedMs, rolloutMs = -Infinity }: Suspicion,
  { nowMs, restartTimeoutMs, lastJoinMs, lastLoadedMs, hasSpare, weakness }: Situation,
): Wait | undefined {
  if (count > 1 && weakness === 'voterMissing') return { untilMs: Infinity, because: 'majority' };
  const untilMs = noticedMs + restartTimeoutMs * TIMEOUT_FACTOR ** Math.min(count - 1, 2);
  if (nowMs >= untilMs) return undefined;
  // Nothing replaces the processes of a rollout that was given up. An older one's crash is a loss.
  const isRolledBack = lastJoinMs < rolloutMs;
  const isReplaced = lastJoinMs > startedMs || (hasSpare && (count === 1 || isRolledBack));
  if (!isReplaced || lastLoadedMs === Infinity) return { untilMs, because: 'replacement' };
  if (weakness !== undefined) return { untilMs, because: 'majority' };
  const backoffMs = Math.min(BACKOFF_MS * 2 ** (count - 1), BACKOFF_MS_MAX);
  // A process that has just joined does not serve requests yet. The log's clock may be far ahead.
  const joinedMs = Math.max(lastJoinMs, lastLoadedMs);
  const servingMs = joinedMs < nowMs + BACKOFF_MS ? joinedMs + BACKOFF_MS : 0;
  const restedMs = Math.max(noticedMs + backoffMs, servingMs);
  return nowMs < restedMs
    ? { untilMs: Math.min(restedMs, untilMs), because: 'backoff' }
    : undefined;
}

/** For the log and for a job's status. @param evidence such as `its replica "a" was lost` */
export function reasonOf(evidence: string, { count }: Suspicion, wait: Wait): string {
  const time = new Date(wait.untilMs).toJSON() as string | null;
  const limit = time === null ? '' : `, or at ${time}: see restartTimeoutMs`;
  const start = {
    replacement: `when that process has been replaced${limit}`,
    majority: `when another crash would not cost the majority${limit}`,
    backoff: `at ${time}`,
  }[wait.because];
  return `${evidence} (crashes in a row: ${count}). It starts ${start}`;
}

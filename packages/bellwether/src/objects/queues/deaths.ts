/* Applies the rules for crashes to an item, whose name stores what they need. */
import type { CrashGate } from '../crashes/crash-gate.ts';
import {
  EXCUSED_DEATHS_MAX,
  isTrustedAgain,
  judge,
  type Suspicion,
  TRIAL_MS_MIN,
} from '../crashes/decision.ts';
import { causeFor, evidenceOf, type StoredNote } from '../crashes/exit-notes.ts';
import type { Failure, Item } from './fates.ts';
import type { ItemFacts } from './layout.ts';
import type { QueueScope } from './scope.ts';

export function suspicionOf(facts: ItemFacts, gate: CrashGate): Suspicion | undefined {
  const { crashes: count = 0, startedMs = 0, noticedMs } = facts;
  if (count === 0 && noticedMs === undefined) return undefined;
  const trialMs = count === 0 ? gate.restartTimeoutMs : TRIAL_MS_MIN;
  return { count, startedMs, noticedMs: noticedMs ?? 0, trialMs };
}

export interface DeadRun {
  /** The name of its replica. */
  readonly replica: string;
  readonly startedMs: number;
  readonly note: StoredNote | undefined;
}

/** The failure of a run that has ended with its process. */
export function failureByDeath(
  { context, store }: QueueScope,
  { name, facts }: Item,
  { replica, startedMs, note }: DeadRun,
): Failure {
  const { crashGate } = context;
  const told = causeFor(store.pathOf(`taken/${name}`), note);
  const cause = told === 'outside' && (facts.deaths ?? 0) >= EXCUSED_DEATHS_MAX ? 'unknown' : told;
  const noticedMs = Math.round(context.wallMs());
  const aliveMs = Math.round(
    note?.atMs ?? Math.max(startedMs, noticedMs - 2 * store.client.sessionTimeoutMs),
  );
  let earlier = suspicionOf(facts, crashGate);
  // A run cannot rename its item, so its trial is judged here.
  if (
    cause === 'outside' &&
    earlier &&
    isTrustedAgain(earlier, aliveMs - startedMs, note!.lastJoinMs)
  )
    earlier = undefined;
  const verdict = judge(
    earlier,
    { cause, startedMs, aliveMs, noticedMs },
    crashGate.restartTimeoutMs,
  );
  const error = evidenceOf(replica, cause, note, verdict.isBlamed);
  if (note?.isStop === true) return { reason: 'stopped', error, replica };
  return { reason: 'crashed', error, replica, verdict };
}

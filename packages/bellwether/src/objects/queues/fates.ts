/* Where an item goes when its run has ended. */
import type { DataAndStat } from '@bellwether/client';
import {
  doneName,
  encodeFailed,
  entryName,
  factsOf,
  type FailureReason,
  type FailureRecord,
  type ItemFacts,
  rankOfEntry,
  sequenceOfRank,
  timedName,
} from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';
import type { Step } from './queue-store.ts';
import { append, forgetKey } from './steps.ts';
import type { Verdict } from '../crashes/decision.ts';
import { messageOf } from '../json.ts';
import type { RetryPolicy } from './options.ts';
import type { QueueScope } from './scope.ts';

/** An item without a limit of attempts keeps its place this often, and then goes to the end. */
const ATTEMPTS_IN_PLACE = 2;
/** An item that keeps losing its session probably blocks the event loop. */
const EXCUSED_LOSSES_MAX = 2;
/** A back-off is up to this much longer, so that items that failed together spread out. */
const JITTER_SHARE = 0.1;

/** An item as it is stored. */
export interface Item {
  readonly name: string;
  readonly facts: ItemFacts & { readonly id: string; readonly putMs: number };
  readonly data: Buffer;
}

export function itemOf(name: string, { data, stat }: DataAndStat): Item {
  const facts = factsOf(name);
  return { name, facts: Object.assign(facts, { putMs: facts.putMs ?? stat.ctime }), data };
}

/** A run that has ended without success. */
export interface Failure {
  readonly reason: FailureReason;
  readonly error: unknown;
  /** No further attempt can help. */
  readonly isPermanent?: boolean;
  /** The name of the replica that ran it. Default: this one. */
  readonly replica?: string | undefined;
  /** Of a crash. */
  readonly verdict?: Verdict;
}

export interface Fate {
  /** Creates the item in its new place. */
  readonly step: Step;
  readonly isFinal: boolean;
  readonly record: FailureRecord;
  /** For the log. */
  readonly message: string;
}

/** What remains of a done item: its key, for a while. */
export function retireKey(
  { context, settings }: QueueScope,
  { key, replaces }: Pick<ItemFacts, 'key' | 'replaces'>,
): Step[] {
  if (key === undefined || replaces !== undefined) return [];
  if (settings.keepKeysMs <= 0) return forgetKey(key);
  const path = `done/${doneName(context.wallMs() + settings.keepKeysMs, key)}`;
  // Two items with one key may end in the same millisecond.
  return [{ op: 'create', path, isOptional: true }];
}

/** @param lastPriority that of the last waiting item */
export function fateOf(
  { context, settings }: QueueScope,
  { name, facts: before, data }: Item,
  failure: Failure,
  policy: RetryPolicy,
  lastPriority = 0,
): Fate {
  const { reason, verdict } = failure;
  const nowMs = Math.round(context.wallMs());
  const limit = before.attemptsMax ?? policy.attempts;
  const isExcused = isExcusedFor(before, failure, limit);
  const facts = factsAfter(before, failure, isExcused);
  const { attempts = 0, crashes = 0 } = facts;
  const used = attemptsUsed(facts);
  const record = recordOf(failure, nowMs, context.replica.name);
  const fate = (next: string, step: Step): Fate => {
    const item = facts.key === undefined ? facts.id : `${facts.id} (${JSON.stringify(facts.key)})`;
    const what = isExcused ? 'was interrupted and does not count' : 'failed';
    const message = `attempt ${attempts} of item ${item} ${what}, and ${next}: ${record.message}`;
    return { step, record, message, isFinal: step.path.startsWith('failed/') };
  };
  const create = (path: string, bytes = data): Step => ({ op: 'create', path, data: bytes });

  const isSpent =
    limit !== undefined && (used >= limit || (verdict && crashes >= QUEUE_LIMITS.crashesMax));
  if (!isExcused && (isSpent || failure.isPermanent === true)) {
    const path = `failed/${timedName(nowMs + settings.keepFailedMs, facts)}`;
    return fate('it is in the failed set', create(path, encodeFailed(record, data)));
  }
  if (verdict?.isBlamed === true) {
    const path = `suspects/${timedName(nowMs, facts)}`;
    return fate('it is held back until a replica has restarted', create(path));
  }
  if (isExcused || (used <= ATTEMPTS_IN_PLACE && (reason === 'lost' || limit === undefined))) {
    const path = `entries/${entryName(facts, sequenceOfRank(rankOfEntry(name)))}`;
    return fate('it is back in the queue', create(path));
  }
  if (limit === undefined) {
    const priority = Math.max(facts.priority, lastPriority);
    return fate('it is at the end of the queue', append({ ...facts, priority }, data));
  }
  const waitMs = backoffMsOf(policy, used, context.client.runtime.random());
  const path = `delayed/${timedName(nowMs + waitMs, { ...facts, waitMs })}`;
  return fate(`the next is in ${waitMs} ms`, create(path));
}

/** The runs that count against an item's limit. */
export const attemptsUsed = ({ attempts = 0, excused = 0 }: ItemFacts): number =>
  attempts - excused;

function isExcusedFor(facts: ItemFacts, { reason, verdict }: Failure, limit = Infinity): boolean {
  const { deaths = 0 } = facts;
  // One death never ends an item: a request may have failed on a socket that the item had opened.
  const isSpared = deaths === 0 && attemptsUsed(facts) + 1 >= limit;
  if (verdict !== undefined) return !verdict.isProven || isSpared;
  return reason === 'stopped' || (reason === 'lost' && deaths < EXCUSED_LOSSES_MAX);
}

function factsAfter(
  before: Item['facts'],
  { reason, verdict }: Failure,
  isExcused: boolean,
): Item['facts'] {
  const { attempts = 0, excused = 0, deaths = 0 } = before;
  const { count, startedMs, noticedMs } = verdict?.suspicion ?? {};
  return {
    ...before,
    attempts: attempts + 1,
    ...(isExcused && { excused: excused + 1 }),
    ...((reason === 'crashed' || reason === 'lost') && { deaths: deaths + 1 }),
    ...(verdict && { crashes: count || undefined, startedMs, noticedMs }),
  };
}

function backoffMsOf(policy: RetryPolicy, failures: number, random: number): number {
  const fullMs = policy.backoffMs * 2 ** Math.min(failures - 1, 64) * (1 + JITTER_SHARE * random);
  return Math.round(Math.max(0, Math.min(fullMs, policy.backoffMaxMs, QUEUE_LIMITS.delayMsMax)));
}

function recordOf({ reason, error, replica }: Failure, atMs: number, here: string): FailureRecord {
  const about = { atMs, reason, replica: replica ?? here };
  try {
    const { stack, cause } = Object(error) as Partial<Error>;
    // `fetch` and many drivers give the reason only in the cause.
    const message = messageOf(error) + (cause === undefined ? '' : `: ${messageOf(cause)}`);
    return {
      ...about,
      message: message.slice(0, QUEUE_LIMITS.messageLengthMax),
      ...(reason === 'error' &&
        typeof stack === 'string' && { stack: stack.slice(0, QUEUE_LIMITS.stackLengthMax) }),
    };
  } catch {
    return { ...about, message: 'the error cannot be read' };
  }
}

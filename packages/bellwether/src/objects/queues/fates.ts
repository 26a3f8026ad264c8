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
import { messageOf } from '../json.ts';
import type { RetryPolicy } from './options.ts';
import type { QueueScope } from './scope.ts';

/** An item without a limit of attempts keeps its place this often, and then goes to the end. */
const ATTEMPTS_IN_PLACE = 2;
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
  /** Of a crash: where and when the run began. */
  readonly replica?: string | undefined;
  readonly startedMs?: number;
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
export function retireKey({ context, settings }: QueueScope, key: string | undefined): Step[] {
  if (key === undefined || settings.keepKeysMs <= 0) return forgetKey(key);
  return [{ op: 'create', path: `done/${doneName(context.wallMs() + settings.keepKeysMs, key)}` }];
}

/** @param lastPriority that of the last waiting item */
export function fateOf(
  { context, settings }: QueueScope,
  { name, facts: before, data }: Item,
  failure: Failure,
  policy: RetryPolicy,
  lastPriority = 0,
): Fate {
  const { reason, startedMs } = failure;
  const nowMs = Math.round(context.wallMs());
  const attempts = (before.attempts ?? 0) + 1;
  const crashes = reason === 'crashed' ? (before.crashes ?? 0) + 1 : before.crashes;
  const facts = { ...before, attempts, crashes, startedMs: undefined, noticedMs: undefined };
  const limit = facts.attemptsMax ?? policy.attempts;
  const record = recordOf(failure, nowMs, context.replica.name);
  const fate = (next: string, step: Step): Fate => {
    const item = facts.key === undefined ? facts.id : `${facts.id} (${JSON.stringify(facts.key)})`;
    const message = `attempt ${attempts} of item ${item} failed, and ${next}: ${record.message}`;
    return { step, record, message, isFinal: step.path.startsWith('failed/') };
  };
  const create = (path: string, bytes = data): Step => ({ op: 'create', path, data: bytes });

  const isSpent =
    limit !== undefined && (attempts >= limit || (crashes ?? 0) >= QUEUE_LIMITS.crashesMax);
  if (isSpent || failure.isPermanent === true) {
    const path = `failed/${timedName(nowMs + settings.keepFailedMs, facts)}`;
    return fate('it is in the failed set', create(path, encodeFailed(record, data)));
  }
  const random = context.client.runtime.random();
  if (reason === 'crashed') {
    const waitMs = crashes === 1 ? 0 : backoffMsOf(policy, crashes!, random);
    const path = `suspects/${timedName(nowMs + waitMs, { ...facts, startedMs, noticedMs: nowMs })}`;
    return fate('it is held back until a replica has restarted', create(path));
  }
  const isInterrupted = reason === 'stopped' || reason === 'lost';
  if (attempts <= ATTEMPTS_IN_PLACE && (isInterrupted || limit === undefined)) {
    const path = `entries/${entryName(facts, sequenceOfRank(rankOfEntry(name)))}`;
    return fate('it is back in the queue', create(path));
  }
  if (limit === undefined) {
    const priority = Math.max(facts.priority, lastPriority);
    return fate('it is at the end of the queue', append({ ...facts, priority }, data));
  }
  const waitMs = backoffMsOf(policy, attempts, random);
  const path = `delayed/${timedName(nowMs + waitMs, { ...facts, waitMs })}`;
  return fate(`the next is in ${waitMs} ms`, create(path));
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

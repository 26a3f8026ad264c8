/* Finds a replica that serves a script, or explains why there is none. */
import { clearTimer, onceAborted, realTime, setTimer, sleep } from '@bellwether/basics';
import { addressText, ClusterError } from '@bellwether/cluster/internal';
import { settlesWithin } from '../../../objects/within.ts';
import { SCRIPT_LIMITS } from '../limits.ts';
import type { Service } from '../protocol.ts';
import type { Accepted, Refused, Replicas } from './replicas.ts';

const ADDRESSES_NAMED = 3;

/**
 * Tries all addresses until `connectTimeoutMs`, or until every replica has refused for good.
 *
 * @throws ClusterError UNREACHABLE, WRONG_SECRET, BAD_OPTIONS, NO_GROUP, VERSION_NOT_SUPPORTED,
 *   ABORTED
 */
export async function findReplica(
  replicas: Replicas,
  service: Service,
  signal: AbortSignal | undefined,
): Promise<Accepted> {
  const { connectTimeoutMs, warn } = replicas.options;
  const { refusedMs, noDatabaseMs, warnMs, retryMs } = SCRIPT_LIMITS;
  const beganMs = realTime.nowMs();
  let hopefulMs = beganMs;
  let error: ClusterError | undefined;
  let hasWarned = false;
  for (;;) {
    const outcome = await tryAll(replicas, service, beganMs + connectTimeoutMs, signal);
    if ('socket' in outcome) return outcome;
    if (signal?.aborted === true) {
      throw new ClusterError('ABORTED', 'the search for a replica was aborted', {
        cause: signal.reason,
      });
    }
    const nowMs = realTime.nowMs();
    // The round that the timeout has cut short says less than the one before.
    if (error !== undefined && nowMs + retryMs / 4 >= beganMs + connectTimeoutMs) throw error;
    error = failureOf(replicas, outcome);
    if (error.code === 'UNREACHABLE') hopefulMs = nowMs;
    if (nowMs - hopefulMs >= (error.code === 'NO_GROUP' ? noDatabaseMs : refusedMs)) throw error;
    // Hundreds of waiting workers must not keep a starting replica busy with handshakes.
    const pauseMs = Math.min(retryMs + (nowMs - beganMs) / 4, 5 * retryMs) * (0.5 + Math.random());
    if (nowMs + retryMs >= beganMs + connectTimeoutMs) throw error;
    if (!hasWarned && nowMs - beganMs >= warnMs) {
      hasWarned = true;
      warn?.(`still trying; ${error.message}`);
    }
    await sleep(Math.min(pauseMs, beganMs + connectTimeoutMs - nowMs - retryMs));
  }
}

/** The order is random, to spread the scripts. A silent address delays the next only briefly. */
async function tryAll(
  replicas: Replicas,
  service: Service,
  endMs: number,
  signal: AbortSignal | undefined,
): Promise<Accepted | readonly Refused[]> {
  const rest = [...(await replicas.addresses())];
  if (signal?.aborted === true) return [];
  const over = new AbortController();
  const stopListening = signal && onceAborted(signal, () => over.abort());
  const timer = setTimer(
    () => over.abort(),
    Math.max(endMs - realTime.nowMs(), SCRIPT_LIMITS.retryMs),
  );
  const refusals: Refused[] = [];
  const attempts: Promise<void>[] = [];
  let found: Accepted | undefined;
  const onOutcome = (outcome: Accepted | Refused): void => {
    if (!('socket' in outcome)) {
      refusals.push(over.signal.aborted ? { ...outcome, message: 'it does not answer' } : outcome);
    } else if (over.signal.aborted) {
      outcome.socket.destroy();
    } else {
      found = outcome;
      over.abort();
    }
  };
  while (rest.length > 0 && !over.signal.aborted) {
    const [address] = rest.splice(Math.floor(Math.random() * rest.length), 1);
    attempts.push(replicas.dial(address!, service, over.signal).then(onOutcome));
    await settlesWithin(attempts.at(-1)!, SCRIPT_LIMITS.staggerMs);
  }
  await Promise.all(attempts);
  clearTimer(timer);
  stopListening?.();
  return found ?? refusals;
}

/** The error for a round in which every address has refused. */
function failureOf(replicas: Replicas, all: readonly Refused[]): ClusterError {
  const { name } = replicas.options;
  const present = all.filter(({ isVacant }) => isVacant !== true);
  const isOpen = present.length === 0 || present.some(({ code }) => code === 'UNREACHABLE');
  const telling =
    present.find((it) => it.name === name) ?? present.find((it) => it.name) ?? present[0];
  const reasons = reasonsOf(present.length > 0 ? present : all) || replicas.lookUpProblem;
  const advice =
    present.length > 0
      ? ''
      : '. Start the replicas, or check BELLWETHER_DISCOVERY and BELLWETHER_PORT';
  const message = `cannot use a replica${name ? ` of "${name}"` : ''}: ${reasons}${advice}`;
  return new ClusterError(isOpen ? 'UNREACHABLE' : telling!.code, message);
}

function reasonsOf(refusals: readonly Refused[]): string {
  const reasons = [...new Set(refusals.map(({ message }) => message))].map((message) => {
    const places = refusals
      .filter((it) => it.message === message)
      .map((it) => addressText(it.address));
    const more = places.sort().splice(ADDRESSES_NAMED).length;
    return `${places.join(', ')}${more > 0 ? ` and ${more} more` : ''}: ${message}`;
  });
  return reasons.sort().join('; ');
}

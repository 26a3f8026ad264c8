import type { AppEvent, EventOf } from './events.ts';

/* The promises of docs/concepts/guarantees.md that the recorded events can show to be broken. */

type Tick = EventOf<'tick'>;
type Sample = EventOf<'token'>;

/** A time with two clusters, each of which keeps the promises only among its own replicas. */
export interface Split {
  readonly fromMs: number;
  toMs: number;
  /** The services of the second cluster. */
  readonly services: readonly string[];
}

/** As in replica-app.mjs. */
const CLUSTER_CONCURRENCY = 2;
const WHOLE = 'whole';

function sideOf({ atMs, replica }: AppEvent, splits: readonly Split[]): string {
  const split = splits.find(({ fromMs, toMs }) => atMs >= fromMs && atMs <= toMs);
  if (split === undefined) return WHOLE;
  return `${split.fromMs} ${split.services.some((name) => replica.startsWith(`${name}.`))}`;
}

export function ticksClaimedTwice(ticks: readonly Tick[], splits: readonly Split[]): string[] {
  const claimed = new Map<string, string>();
  return ticks.flatMap((event) => {
    const tick = new Date(event.scheduledMs).toISOString();
    const key = `${sideOf(event, splits)} ${tick} ${event.attempt}`;
    const earlier = claimed.get(key);
    claimed.set(key, event.replica);
    return earlier === undefined ? [] : `tick ${tick} was run by ${earlier} and ${event.replica}`;
  });
}

/**
 * Two holders at once show up here too, because their samples interleave. After a split, tokens
 * must be above those of both sides.
 */
export function tokensThatWentBack(samples: readonly Sample[], splits: readonly Split[]): string[] {
  const highest = new Map<string, Sample>();
  const problems = new Set<string>();
  for (const sample of samples) {
    const { resource, replica, token } = sample;
    const ownKey = `${sideOf(sample, splits)} ${resource}`;
    for (const key of [ownKey, `${WHOLE} ${resource}`]) {
      if (token > (highest.get(key)?.token ?? -1)) highest.set(key, sample);
    }
    const top = highest.get(ownKey)!;
    if (token === top.token && replica === top.replica) continue;
    problems.add(
      `${resource}: ${replica} held token ${token} after ${top.replica} held ${top.token}`,
    );
  }
  return [...problems];
}

/** A run holds its item from its first sample to its last. */
export function runsBeyondConcurrency(
  samples: readonly Sample[],
  splits: readonly Split[],
): string[] {
  const limited = samples.filter(({ resource }) => resource.startsWith('limited '));
  const runOf = ({ resource, token }: Sample): string => `${resource} (token ${token})`;
  const lastSamples = new Map(limited.map((sample) => [runOf(sample), sample]));
  const running = new Map<string, string>();
  const problems = new Set<string>();
  for (const sample of limited) {
    const [run, side] = [runOf(sample), sideOf(sample, splits)];
    running.set(run, side);
    const together = [...running.keys()].filter((it) => running.get(it) === side);
    if (together.length > CLUSTER_CONCURRENCY) problems.add(`${together.join(', ')} ran at once`);
    if (lastSamples.get(run) === sample) running.delete(run);
  }
  return [...problems];
}

/** Checks attempts and keys, among runs between which the cluster has lost no writes. */
export function surplusRuns(
  runs: readonly EventOf<'run'>[],
  errors: readonly EventOf<'threw'>[],
): string[] {
  const latest = new Map<string, number>();
  return runs.flatMap(({ item: { id, attempts = Infinity, isDuplicate }, attempt, atMs }) => {
    if (isDuplicate) return `${id} was added twice with one key`;
    if (attempt === undefined) return [];
    const previous = latest.get(id) ?? 0;
    latest.set(id, attempt);
    // Runs that were stopped or lost their process use up no attempt.
    const used = attempt > attempts ? errors.filter((it) => it.id === id && it.atMs < atMs) : [];
    if (used.length >= attempts) return `${id} ran after ${used.length} of ${attempts} attempts`;
    return attempt === previous ? `${id} had attempt ${attempt} twice` : [];
  });
}

/** Figures that show how much the checks have covered. */
export function describeCoverage(ticks: readonly Tick[], samples: readonly Sample[]): string {
  const seconds = Math.round(((ticks.at(-1)?.atMs ?? 0) - (ticks[0]?.atMs ?? 0)) / 1_000);
  const holds = new Set(samples.map(({ resource, token }) => `${resource} ${token}`));
  return `${ticks.length} cron ticks in ${seconds} s, ${samples.length} samples of ${holds.size} holds`;
}

/** The wait of blamed work after its first crash. */
const BACKOFF_MS = 1_000;

export interface CrashSeries {
  /** Those of one bad job. */
  readonly crashes: readonly EventOf<'crashing'>[];
  readonly joins: readonly EventOf<'joined'>[];
  readonly outages: readonly EventOf<'noMajority'>[];
  /** The cluster is redundant even without the first victim. */
  readonly hasSpare: boolean;
  readonly hasWrongClocks: boolean;
}

/**
 * The rules of "Held-back work" in docs/reference/crashes.md. Each victim is replaced before the
 * next crash. With a spare replica, the first need not be, but the back-off and the majority hold.
 */
export function crashesTooSoon(series: CrashSeries): string[] {
  const { crashes, joins, outages, hasSpare, hasWrongClocks } = series;
  const joinAfter = (sinceMs: number): number =>
    joins.find(({ atMs }) => atMs >= sinceMs)?.atMs ?? Infinity;
  return crashes.slice(1).flatMap(({ atMs }, at) => {
    const previous = crashes[at]!;
    const crashed = `a second replica crashed after ${Math.round(atMs - previous.atMs)} ms`;
    if (at > 0 || !hasSpare)
      return joinAfter(previous.atMs) < atMs ? [] : `${crashed}, before the first had returned`;
    // Work is not blamed for its first silent death, and moves at once.
    if (previous.isSilent) return [];
    if (!hasWrongClocks && atMs - previous.atMs < BACKOFF_MS)
      return `${crashed}, within the back-off of ${BACKOFF_MS} ms`;
    const endMs = Math.min(joinAfter(atMs), crashes[2]?.atMs ?? Infinity);
    const outage = outages.find((it) => it.atMs > atMs && it.atMs < endMs);
    return outage === undefined ? [] : `${crashed}, which left ${outage.replica} no majority`;
  });
}

const INTERRUPTION_REPORT = /^queue "tickets".*was interrupted.*its replica "([^"]+)" died/;
/** A killed replica keeps its items for `sessionTimeoutMs`, which a new leader counts from the start. */
const ITEMS_KEPT_MS = 70_000;

/**
 * No step waits for the shop's tickets, so their reports may follow the step of the kill.
 *
 * @param killedMs the time of the latest kill on each host, by its name
 */
export function reportsRecentKill(
  message: string,
  killedMs: ReadonlyMap<string, number>,
  nowMs: number,
): boolean {
  const [, host = ''] = INTERRUPTION_REPORT.exec(message) ?? [];
  return nowMs - (killedMs.get(host) ?? -Infinity) < ITEMS_KEPT_MS;
}

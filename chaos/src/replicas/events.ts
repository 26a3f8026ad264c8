import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** What replica-app.mjs records. `atMs` is from the machine's monotonic clock. */
export type PodEvent = { readonly pod: string; readonly atMs: number } & (
  | { readonly kind: 'tick'; readonly scheduledMs: number }
  /** The pod held the resource with this fencing token at that time. */
  | { readonly kind: 'token'; readonly resource: string; readonly token: number }
  | { readonly kind: 'error'; readonly text: string }
);

export const nowMs = (): number => Number(process.hrtime.bigint() / 1000n) / 1000;

export const EVENTS_SUFFIX = '.events';

/** The events of all pods, oldest first. */
export function readEvents(directory: string): readonly PodEvent[] {
  const files = readdirSync(directory).filter((name) => name.endsWith(EVENTS_SUFFIX));
  return files
    .flatMap((name) => readFileSync(join(directory, name), 'utf8').split('\n').slice(0, -1))
    .map((line) => JSON.parse(line) as PodEvent)
    .sort((a, b) => a.atMs - b.atMs);
}

export function ticksClaimedTwice(events: readonly PodEvent[]): readonly string[] {
  const claimed = new Map<number, string>();
  return events.flatMap((event) => {
    if (event.kind !== 'tick') return [];
    const earlier = claimed.get(event.scheduledMs);
    claimed.set(event.scheduledMs, event.pod);
    const tick = new Date(event.scheduledMs).toISOString();
    return earlier === undefined ? [] : [`tick ${tick} was run by ${earlier} and ${event.pod}`];
  });
}

/** Two holders at once show up here too, because their records interleave. */
export function tokensThatWentBack(events: readonly PodEvent[]): readonly string[] {
  const newest = new Map<string, { readonly pod: string; readonly token: number }>();
  return events.flatMap((event) => {
    if (event.kind !== 'token') return [];
    const { resource, pod, token } = event;
    const last = newest.get(resource);
    if (last === undefined || token > last.token) newest.set(resource, event);
    else if (token < last.token || pod !== last.pod) {
      return [`${resource}: ${pod} held token ${token} after ${last.pod} held ${last.token}`];
    }
    return [];
  });
}

/** Figures that show how much the checks have covered. */
export function describeEvents(events: readonly PodEvent[]): string {
  const ticks = events.flatMap((event) => (event.kind === 'tick' ? event.scheduledMs : []));
  const tokens = events.flatMap((event) => (event.kind === 'token' ? event : []));
  const dueTicks = (Math.max(...ticks) - Math.min(...ticks)) / 1_000 + 1;
  const holds = new Set(tokens.map(({ resource, token }) => `${resource} ${token}`));
  const run = `${ticks.length} of ${dueTicks} cron ticks run`;
  return [run, ...describeGaps(ticks), `${holds.size} fencing tokens`].join(', ');
}

/** The times are for comparison with proof.log. A restart of all replicas always leaves a gap. */
function describeGaps(ticks: readonly number[]): readonly string[] {
  return ticks
    .toSorted((a, b) => a - b)
    .flatMap((tickMs, at, sorted) => {
      const missed = ((sorted[at + 1] ?? tickMs) - tickMs) / 1_000 - 1;
      return missed > 0 ? `${missed} missed after ${new Date(tickMs).toISOString()}` : [];
    });
}

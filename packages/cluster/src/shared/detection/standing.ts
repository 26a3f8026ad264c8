import type { NodeId } from '@bellwether/raft';
import { PLACEMENT_LIMITS } from './limits.ts';
import { quorumValue } from './quorum-value.ts';
import type { Latency } from './recent-latency.ts';

/** A node's report on its disk and links, from which all nodes judge how well it would lead. */
export interface Standing {
  /** Undefined until it has flushed a few times. */
  readonly flush: Latency | undefined;
  /** True if it has not flushed recently, so `flush` may describe a burst that is over. */
  readonly isIdle: boolean;
  /** The peers to which it has a good direct link, with the round trip if that is known. */
  readonly links: ReadonlyMap<NodeId, Latency | undefined>;
}

/**
 * Why a voter would lead clearly worse than another.
 *
 * - links: it has direct links to fewer voters.
 * - disk: its flushes are slower.
 * - distance: its round trip to a majority is longer.
 */
export type Drawback = 'links' | 'disk' | 'distance';

/** The parts of a commit under one leader, in ms; undefined where a figure is unknown. */
interface CommitTime {
  readonly flushMs: number | undefined;
  /** To the nearest majority. */
  readonly roundTripMs: number | undefined;
  readonly totalMs: number;
}

/** What to expect of one voter as the leader. */
export interface Prospect {
  /** The voters that it reaches directly, including itself. */
  readonly reach: number;
  readonly hasQuorum: boolean;
  readonly atBest: CommitTime;
  readonly usually: CommitTime;
}

/** @param standings of the voters that have reported, including `id` */
export function prospectOf(
  id: NodeId,
  voters: readonly NodeId[],
  standings: ReadonlyMap<NodeId, Standing>,
): Prospect {
  const { flush, links } = standings.get(id)!;
  const isReached = (voter: NodeId): boolean => voter === id || links.has(voter);
  const reach = voters.filter(isReached).length;
  const isMeasured = voters.every((voter) => !links.has(voter) || links.get(voter) !== undefined);
  const commitTime = (figure: keyof Latency): CommitTime => {
    const tripMs = (voter: NodeId): number =>
      isReached(voter) ? (links.get(voter)?.[figure] ?? 0) : Infinity;
    const diskMs = (voter: NodeId): number => (standings.get(voter)?.flush ?? flush)?.[figure] ?? 0;
    // The leader flushes while its followers do, and applies nothing before it has.
    const quorumMs = quorumValue(voters.map((voter) => tripMs(voter) + diskMs(voter)));
    return {
      flushMs: flush?.[figure],
      roundTripMs: isMeasured ? quorumValue(voters.map(tripMs)) : undefined,
      totalMs: Math.max(diskMs(id), quorumMs),
    };
  };
  const hasQuorum = reach > voters.length / 2;
  return { reach, hasQuorum, atBest: commitTime('lowMs'), usually: commitTime('usualMs') };
}

/**
 * Returns the reason why `rival` would lead clearly better than `own`, if any. `own` is taken at
 * its best and `rival` as it usually is, so noise and jitter count against a change.
 */
export function drawbackOf(own: Prospect, rival: Prospect): Drawback | undefined {
  const { reachMargin, gainMsMin, gainFactor } = PLACEMENT_LIMITS;
  if (!rival.hasQuorum || own.reach - rival.reach >= reachMargin) return undefined;
  if (!own.hasQuorum || rival.reach - own.reach >= reachMargin) return 'links';
  const { atBest } = own;
  const { usually } = rival;
  const worthwhileMs = Math.max(usually.totalMs + gainMsMin, usually.totalMs * gainFactor);
  if (atBest.totalMs < worthwhileMs) return undefined;
  if (isFarSlower(atBest.flushMs, usually.flushMs)) return 'disk';
  return isFarSlower(atBest.roundTripMs, usually.roundTripMs) ? 'distance' : undefined;
}

/** The figures behind a drawback, for the log. */
export function describeDrawback(drawback: Drawback, own: Prospect, rival: Prospect): string {
  if (drawback === 'links') {
    return `it has direct links to ${rival.reach - 1} voters, and this node to ${own.reach - 1}`;
  }
  const figure = drawback === 'disk' ? 'flushMs' : 'roundTripMs';
  const [there, here] = [rival, own].map(({ usually }) => usually[figure]?.toFixed(1));
  const what = drawback === 'disk' ? 'a flush' : 'a round trip to a majority';
  return `${what} takes ${there} ms there, and ${here} ms here`;
}

function isFarSlower(ownMs: number | undefined, rivalMs: number | undefined): boolean {
  if (ownMs === undefined || rivalMs === undefined) return false;
  const { slowFactor, gainMsMin } = PLACEMENT_LIMITS;
  return ownMs >= Math.max(rivalMs * slowFactor, rivalMs + gainMsMin);
}

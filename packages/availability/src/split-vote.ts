import { assert } from './assert.ts';
import { binomialMass, binomialTail } from './order-statistics.ts';

/** An election among the survivors of a leader failure. */
export interface Election {
  /** Voters of the cluster, the failed leader included. */
  readonly voters: number;
  /** Width of the range from which each survivor's start time is drawn uniformly, ms. */
  readonly rangeMs: number;
  /** A survivor that starts within this time of the first one also becomes a candidate, ms. */
  readonly windowMs: number;
}

/**
 * P(the first to start is not alone): 1 - (1 - w / R)^s for s = voters - 1 survivors, window w,
 * range R. The gap between the two smallest of s uniform numbers exceeds w with probability (1 - w
 * / R)^s.
 *
 * Source: spacings of uniform numbers; David and Nagaraja, Order Statistics, 6.4. What it means for
 * elections: Ongaro, Consensus: Bridging Theory and Practice, 9.2.
 */
export function collisionProbability({ voters, rangeMs, windowMs }: Election): number {
  const width = relativeWidth(rangeMs, windowMs);
  return binomialTail(1, voters - 1, width);
}

/**
 * P(the first round elects no leader).
 *
 * At least j survivors start within the window after the first with the probability that a
 * Binomial(s, w / R) is at least j, because the sum of j spacings is Beta(j, s + 1 - j). With m
 * candidates, each votes for itself and the v = s - m others vote uniformly at random. Two
 * candidates cannot both win, so P(one is elected) = m P(Binomial(v, 1/m) >= quorum - 1).
 *
 * @returns 0 if there are fewer than two survivors
 */
export function splitVoteProbability(election: Election): number {
  const { voters, rangeMs, windowMs } = election;
  const survivors = voters - 1;
  const width = relativeWidth(rangeMs, windowMs);
  let split = 0;
  for (let candidates = 2; candidates <= survivors; candidates++) {
    const isLast = candidates === survivors;
    const exactly = isLast
      ? binomialTail(candidates - 1, survivors, width)
      : binomialMass(candidates - 1, survivors, width);
    split += exactly * undecidedProbability(voters, candidates);
  }
  return Math.min(split, 1);
}

/** P(no candidate gets a majority), given the number of candidates. */
export function undecidedProbability(voters: number, candidates: number): number {
  assert(candidates >= 1, 'there is a candidate');
  const quorum = Math.floor(voters / 2) + 1;
  const undecidedVoters = voters - 1 - candidates;
  if (candidates === 1) return undecidedVoters + 1 >= quorum ? 0 : 1;
  const wins = candidates * binomialTail(quorum - 1, undecidedVoters, 1 / candidates);
  return Math.max(0, 1 - wins);
}

/** Mean number of independent rounds until one elects a leader: 1 / (1 - p). */
export function meanRounds(splitProbability: number): number {
  assert(splitProbability < 1, 'an election can succeed');
  return 1 / (1 - splitProbability);
}

function relativeWidth(rangeMs: number, windowMs: number): number {
  assert(windowMs >= 0, 'a window is not negative');
  return rangeMs <= windowMs ? 1 : windowMs / rangeMs;
}

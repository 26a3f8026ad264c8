import type { NodeId } from '@bellwether/raft';
import { memberOf } from '../../shared/membership/initial-membership.ts';
import { LEAVING_NOTE, type Member } from '../../shared/membership/members.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';
import { addressText } from './announcement.ts';

/** A replica that is, or wants to be, a member. */
export interface Candidate extends PeerAddress {
  /** Its entry in the current target membership. */
  readonly member: Member | undefined;
  /** One that is gone is removed, unless the minimum of copies needs its vote. */
  readonly state: 'up' | 'down' | 'gone';
  /** True if it votes already. */
  readonly isVoting: boolean;
  readonly isLeader: boolean;
  readonly isLeaving: boolean;
  /** True if it has been up for longer than the probation. */
  readonly isEstablished: boolean;
  /** True unless it has reported that it can use the witness. */
  readonly lacksWitness?: boolean;
  /** True if the leader cannot reach it at its address, and so would not promote it. */
  readonly isUnreached?: boolean;
}

export interface VoteRules {
  readonly maxVoters: 3 | 5;
  /** Up to this many replicas vote without probation, and keep their votes when they stop. */
  readonly votersKept: number;
  /** Up to this many replicas vote without probation. */
  readonly votersAwaited: number;
  readonly isDurable: boolean;
  /** True if the membership lets either of two voters continue without the other. */
  readonly hasWitness?: boolean;
  /** The replicas that share the leader's `dataDir`. */
  readonly neighbours: readonly NodeId[];
}

type Candidates = readonly Candidate[];

const hasVote = ({ member }: Candidate): boolean => member?.role === 'voter';

/**
 * Assigns the roles, by the rules in docs/internals/formation.md.
 *
 * @returns undefined if no replica that is up is staying, and all may stop with their votes
 */
export function planMembers(
  candidates: Candidates,
  rules: VoteRules,
): readonly Member[] | undefined {
  const ranked = withoutSharedAddresses(candidates.toSorted(byRank));
  const eligible = ranked.filter(({ isVoting, isUnreached }) => isVoting || !isUnreached);
  const staying = eligible.filter(({ state, isLeaving }) => state === 'up' && !isLeaving);
  const present =
    staying.length === 0
      ? lastVoter(ranked, rules)
      : chooseVoters(staying, candidates.filter(hasVote).length, rules);
  if (present.length === 0) return undefined;
  const absent = eligible.filter((it) => !staying.includes(it) && !present.includes(it));
  const voters = withAbsentVoters(present, absent, rules);
  return ranked
    .filter((candidate) => candidate.state !== 'gone' || voters.includes(candidate))
    .map((candidate): Member => {
      const { id, host, port, member, isLeaving } = candidate;
      const role = voters.includes(candidate) ? 'voter' : 'learner';
      const note = isLeaving ? LEAVING_NOTE : '';
      return { ...(member ?? memberOf({ id, host, port })), host, port, role, note };
    })
    .sort((a, b) => a.id - b.id);
}

/** True if both lists, sorted by id, have the same addresses, roles and notes. */
export function isSamePlan(one: readonly Member[], other: readonly Member[]): boolean {
  const textOf = (members: readonly Member[]): string =>
    members.map((it) => `${it.id} ${addressText(it)} ${it.role} ${it.note}`).join();
  return textOf(one) === textOf(other);
}

/** If all voters of one `dataDir` stop, one keeps its vote, so that any number can start again. */
function lastVoter(ranked: Candidates, { neighbours, votersKept }: VoteRules): Candidates {
  const voting = ranked.filter(({ isVoting }) => isVoting);
  const isShared = voting.length > 1 && voting.every(({ id }) => neighbours.includes(id));
  return isShared && votersKept === 1 ? voting.filter(({ isLeader }) => isLeader) : [];
}

/** A vacant vote is filled at once. Any other change must not depend on replicas on probation. */
function chooseVoters(staying: Candidates, votes: number, rules: VoteRules): Candidates {
  // A third voter cannot stop the other two, unless a witness lets one of those suffice.
  const harmless = votes === 2 && !rules.hasWitness ? 3 : votes;
  const granted = Math.max(harmless, rules.votersKept, rules.votersAwaited);
  for (const count of voterCounts(staying, rules)) {
    const best = spread([], staying, count);
    if (outlastsNewcomers(best, staying)) return best;
    const filled = spread(spread([], staying.filter(hasVote), count), staying, count);
    if (count <= granted || isWitnessedPair(filled, rules) || outlastsNewcomers(filled, staying))
      return filled;
  }
  return staying.slice(0, 1);
}

/** True for two voters of which neither can stop the other. */
function isWitnessedPair(voters: Candidates, { hasWitness = false }: VoteRules): boolean {
  return hasWitness && voters.length === 2 && !voters.some(({ lacksWitness }) => lacksWitness);
}

/** The numbers of voters above one that are worth having, the best first. */
function voterCounts(staying: Candidates, { maxVoters, votersKept }: VoteRules): readonly number[] {
  const isBetterWithThree =
    isLopsided(spread([], staying, 5)) && !isLopsided(spread([], staying, 3));
  const large = votersKept > 3 ? [5, 4] : isBetterWithThree ? [] : [5];
  return [...large, 3, 2].filter((count) => count <= Math.min(maxVoters, staying.length));
}

/** True if the voters keep a majority when all replicas on probation fail, or if all are new. */
function outlastsNewcomers(voters: Candidates, staying: Candidates): boolean {
  if (2 * voters.filter(({ isEstablished }) => isEstablished).length > voters.length) return true;
  // Two voters tolerate no more failures than one.
  return voters.length > 2 && !staying.some(({ isEstablished }) => isEstablished);
}

/** Adds voters up to `count`: each from the zone, and then the host, that has the fewest. */
function spread(chosen: Candidates, ranked: Candidates, count: number): Candidates {
  const voters = [...chosen];
  // A new member has yet to report its zone, which must not look like another one.
  const inZone = ({ member }: Candidate): number =>
    voters.filter((it) => member?.zone === undefined || it.member?.zone === member.zone).length;
  const onHost = ({ host }: Candidate): number => voters.filter((it) => it.host === host).length;
  while (voters.length < count) {
    const [next] = ranked
      .filter((it) => !voters.includes(it))
      .sort((a, b) => inZone(a) - inZone(b) || onHost(a) - onHost(b));
    if (next === undefined) break;
    voters.push(next);
  }
  return voters;
}

/** True if one zone has a majority of the votes or, with fewer than three zones, one host. */
function isLopsided(voters: Candidates): boolean {
  const zones = voters.map(({ member }) => member?.zone);
  const places = new Set(zones).size >= 3 ? zones : voters.map(({ host }) => host);
  return places.some((place) => 2 * places.filter((it) => it === place).length > places.length);
}

/** A voter that stops or is down keeps its vote only for lack of a replacement. */
function withAbsentVoters(present: Candidates, absent: Candidates, rules: VoteRules): Candidates {
  const voting = absent.filter(({ isVoting }) => isVoting);
  const voters = [...present, ...voting.slice(0, Math.max(0, rules.votersKept - present.length))];
  if (voters.length % 2 === 1 || isWitnessedPair(voters, rules)) return voters;
  // Two of three voters are as many as two of two, and the third may return.
  const mayReturn = (it: Candidate): boolean =>
    !voters.includes(it) && it.state !== 'gone' && (rules.isDurable || !it.isLeaving);
  // A replica can learn of its promotion, and leave, before the leader's status shows it.
  const promoted = absent.filter((it) => hasVote(it) && it.state === 'up');
  return [...voters, ...[...voting, ...promoted].filter(mayReturn).slice(0, 1)];
}

function byRank(a: Candidate, b: Candidate): number {
  const rankOf = (it: Candidate): number =>
    [it.state === 'up', it.isVoting, hasVote(it), it.isLeader, it.isEstablished, it.member].reduce(
      (rank, trait) => 2 * rank + (trait ? 1 : 0),
      0,
    );
  return rankOf(b) - rankOf(a) || a.id - b.id;
}

/** Of two replicas with one address, the one that ranks lower is gone or has moved. */
function withoutSharedAddresses(ranked: Candidates): Candidates {
  const owners = new Map<string, NodeId>();
  for (const candidate of ranked.toReversed()) owners.set(addressText(candidate), candidate.id);
  return ranked.filter((candidate) => owners.get(addressText(candidate)) === candidate.id);
}

/** A voter in ZooKeeper's hierarchical quorums. */
export interface WeighedVoter {
  readonly id: number;
  readonly group: number;
  /** Positive: a server of weight 0 is not a voter. */
  readonly weight: number;
}

/** Larger ensembles have too many subsets to compare, and are assumed to differ from a majority. */
const COMPARED_VOTERS_MAX = 12;

/** A quorum has more than half of the weight in more than half of the groups. */
function isQuorum(present: readonly WeighedVoter[], voters: readonly WeighedVoter[]): boolean {
  const groups = [...new Set(voters.map(({ group }) => group))];
  const decided = groups.filter((group) => weightOf(present, group) * 2 > weightOf(voters, group));
  return decided.length * 2 > groups.length;
}

/** True if the hierarchical quorums are exactly the simple majorities. */
export function isPlainMajority(voters: readonly WeighedVoter[]): boolean {
  if (voters.length > COMPARED_VOTERS_MAX) return false;
  for (let combination = 0; combination < 2 ** voters.length; combination++) {
    const present = voters.filter((_voter, at) => (combination & (1 << at)) !== 0);
    if (isQuorum(present, voters) !== isMajority(present, voters)) return false;
  }
  return true;
}

/** The groups whose loss the hierarchical quorum survives, but a majority does not. */
export function groupsThatCount(voters: readonly WeighedVoter[]): readonly number[] {
  const groups = [...new Set(voters.map(({ group }) => group))];
  return groups.filter((lost) => {
    const present = voters.filter(({ group }) => group !== lost);
    return isQuorum(present, voters) && !isMajority(present, voters);
  });
}

function isMajority(present: readonly WeighedVoter[], voters: readonly WeighedVoter[]): boolean {
  return present.length * 2 > voters.length;
}

function weightOf(voters: readonly WeighedVoter[], group: number): number {
  const own = voters.filter((voter) => voter.group === group);
  return own.reduce((sum, { weight }) => sum + weight, 0);
}

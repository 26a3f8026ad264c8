/** A voter of ZooKeeper's hierarchical quorums. */
export interface WeighedVoter {
  readonly id: number;
  readonly group: number;
  /** Above 0: a server of weight 0 is no voter. */
  readonly weight: number;
}

/** Above so many nobody counts all combinations; such quorums are taken for different ones. */
const COMPARED_VOTERS_MAX = 12;

/** Whether these can decide: more than half of the weight, in more than half of the groups. */
function isQuorum(present: readonly WeighedVoter[], voters: readonly WeighedVoter[]): boolean {
  const groups = [...new Set(voters.map(({ group }) => group))];
  const decided = groups.filter((group) => weightOf(present, group) * 2 > weightOf(voters, group));
  return decided.length * 2 > groups.length;
}

/** Whether the same combinations of voters can decide as with a majority of their number. */
export function isPlainMajority(voters: readonly WeighedVoter[]): boolean {
  if (voters.length > COMPARED_VOTERS_MAX) return false;
  for (let combination = 0; combination < 2 ** voters.length; combination++) {
    const present = voters.filter((_voter, at) => (combination & (1 << at)) !== 0);
    if (isQuorum(present, voters) !== isMajority(present, voters)) return false;
  }
  return true;
}

/** Groups whose loss as a whole the hierarchical quorum outlives, and a majority does not. */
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

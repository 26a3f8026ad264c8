/** The members of the old ensemble, as its leader reports them since 3.5. */
export interface OldMembers {
  /** Including observers. */
  readonly count: number;
  readonly voters: readonly number[];
  /** The ensemble uses hierarchical quorums. */
  readonly hasGroups: boolean;
}

/** @param text lines as in zoo.cfg */
export function readOldMembers(text: string): OldMembers | undefined {
  const lines = [...text.matchAll(/^server\.(\d+)=(.*)$/gm)];
  if (lines.length === 0) return undefined;
  const voters = lines.filter(([line]) => !/:observer(;|$)/.test(line)).map(([, id]) => Number(id));
  return { count: lines.length, voters, hasGroups: /^group\./m.test(text) };
}

/**
 * True if every quorum includes one of these servers, so that their logs have every acknowledged
 * write.
 *
 * @param serverCount used if the members are unknown; any server may then be an observer
 */
export function meetsEveryQuorum(
  serverIds: readonly number[],
  members: OldMembers | undefined,
  serverCount: number,
): boolean {
  const ids = new Set(serverIds);
  if (members === undefined) return ids.size >= Math.max(2, serverCount - 1);
  const { voters, hasGroups } = members;
  const count = voters.filter((id) => ids.has(id)).length;
  return hasGroups ? count === voters.length : count * 2 > voters.length;
}

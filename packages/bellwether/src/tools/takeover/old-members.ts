/** Who the servers of the old ensemble are, as its leader says from 3.5 on. */
export interface OldMembers {
  /** With observers. */
  readonly count: number;
  readonly voters: readonly number[];
  /** Groups and weights make the quorums. */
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
 * Whether every quorum has one of these servers in it: then every acknowledged write is in one of their logs.
 *
 * @param serverCount stands in where the members are not known; any of them may be an observer then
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

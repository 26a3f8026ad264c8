import type { ServerAnswer } from '../server-answer.ts';

type Reports = Pick<ServerAnswer, 'groups'>;

/** An applied index for each named group. */
export type AppliedIndexes = ReadonlyMap<string, number>;

/** The highest index that any replica of each group has applied. */
export function appliedIndexes(answers: readonly Reports[]): AppliedIndexes {
  const indexes = new Map<string, number>();
  for (const { name, replica } of answers.flatMap(({ groups = [] }) => groups)) {
    if (replica !== undefined) indexes.set(name, Math.max(replica.applied, indexes.get(name) ?? 0));
  }
  return indexes;
}

/** True if a replica on this node is opening, lags, or could soon have a leader again. */
export function hasUnsettledGroup({ groups = [] }: Reports, targets: AppliedIndexes): boolean {
  return groups.some(({ name, state, replica }) => {
    if (replica === undefined) return state === 'opening';
    const { applied, voters, disconnected = [] } = replica;
    if (state === 'catchingUp') return true;
    if (state !== 'noLeader') return applied < (targets.get(name) ?? 0);
    const missing = voters.filter((node) => disconnected.includes(node));
    return missing.length === 0 || 2 * missing.length < voters.length;
  });
}

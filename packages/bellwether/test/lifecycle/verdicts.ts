import type { Journal, Write } from './workers.ts';

/** The writes that a restore may undo: acknowledged after its backup began, and sent before it ended. */
export interface Undone {
  readonly port: number;
  readonly fromNs: bigint;
  readonly toNs: bigint;
}

const writesAt = (journals: readonly Journal[], port: number): Write[] =>
  journals.filter((journal) => journal.port === port).flatMap(({ writes }) => writes);

/** The acknowledged writes of a group that are not among `present`. */
export function lostWrites(
  journals: readonly Journal[],
  port: number,
  present: ReadonlySet<string>,
  undone: readonly Undone[],
): string[] {
  const mayBeUndone = ({ acknowledgedNs, sentNs }: Write): boolean =>
    undone.some((it) => it.port === port && acknowledgedNs >= it.fromNs && sentNs <= it.toNs);
  const lost = writesAt(journals, port).filter((it) => !present.has(it.name) && !mayBeUndone(it));
  return lost.map(({ name }) => name);
}

/** The pairs of writes whose workers held a group's lock at the same time. */
export function overlappingHolds(journals: readonly Journal[], port: number): string[] {
  const holds = writesAt(journals, port).sort((a, b) => Number(a.acquiredNs - b.acquiredNs));
  return holds.flatMap((hold, at) => {
    const next = holds[at + 1];
    return next && next.acquiredNs < hold.sentNs ? [`${hold.name} and ${next.name}`] : [];
  });
}

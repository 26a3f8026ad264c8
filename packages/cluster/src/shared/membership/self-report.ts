import type { Member } from './members.ts';

/** The fields of a member that only the node itself can change. */
export type SelfReport = Pick<Member, 'zone' | 'stateMachineVersion'>;

/** The version of a state machine that declares none. */
export const FIRST_VERSION = 1;

export const versionOf = (report: SelfReport): number =>
  report.stateMachineVersion ?? FIRST_VERSION;

export function hasReport(member: Member, report: SelfReport): boolean {
  return member.zone === report.zone && versionOf(member) === versionOf(report);
}

/** Returns the same object if nothing changes. Omits default values. */
export function withReport(member: Member, report: SelfReport): Member {
  if (hasReport(member, report)) return member;
  const { zone: _zone, stateMachineVersion: _version, ...rest } = member;
  return {
    ...rest,
    ...(report.zone !== undefined && { zone: report.zone }),
    ...(versionOf(report) !== FIRST_VERSION && { stateMachineVersion: versionOf(report) }),
  };
}

/**
 * Merges the current members' reports into a request, which may be outdated. Until a new member
 * reports, it counts as having the lowest current version, which the log may already need.
 */
export function withCurrentReports(
  requested: readonly Member[],
  current: readonly Member[],
): Member[] {
  const stateMachineVersion = Math.min(...current.map(versionOf));
  return requested.map((member) => {
    const known = current.find(({ id }) => id === member.id);
    return withReport(member, known ?? { zone: member.zone, stateMachineVersion });
  });
}

import type { GroupHealth, GroupMember } from './group-health.ts';
import type { Finding, OfGroups } from './problem.ts';
import { NO_REASON, reasonOf } from './reasons.ts';

/** Reports reach every viewer of the dashboard, also with thousands of groups. */
const GROUPS_LISTED_MAX = 100;

/** The state of the default group. */
export interface Surroundings {
  /** While it is down, no group is known to be lost, and none can be removed. */
  readonly isServing: boolean;
  readonly toleranceMax: number;
}

const SERVING: Surroundings = { isServing: true, toleranceMax: 0 };

const ofGroup = ({ name, kind }: GroupHealth): OfGroups => ({
  groups: [name],
  groupCount: 1,
  ...(kind && { kind }),
});

/** The problems of one named group. A silent node is the cluster's problem, and is left out. */
export function groupProblems(group: GroupHealth, cluster = SERVING): readonly Finding[] {
  const { state, kind, members, divergence, voters, toleranceMax } = group;
  const about = ofGroup(group);
  const unusable = (group.unusable ?? []).map((it): Finding => {
    return { code: 'replicaUnusable', ...about, node: it.node, detail: it.problem };
  });
  if (kind && members.length === 0) return [...unusable, { code: 'groupNotOpen', ...about }];
  if (state === 'down') return [...unusable, outageOf(group, cluster)];
  const findings = [...unusable];
  if (state === 'unknown' && !kind) findings.push({ code: 'groupUnknown', ...about });
  if (divergence !== undefined) {
    const { message: detail, advice: remedy, waitsFor } = divergence;
    findings.push({ code: 'groupDiverged', ...about, detail, remedy, waitsFor });
  }
  const usable = members.filter(({ node }) => !group.unusable?.some((it) => it.node === node));
  findings.push(...usable.flatMap((member) => problemsOfReplica(member, about)));
  if (lacksCopies(group, cluster)) {
    findings.push({ code: 'fewCopies', ...about, voters, toleranceMax });
  }
  return findings;
}

/** Whether too few replicas open an application's group. A host's groups are placed on purpose. */
export function lacksCopies(
  { voters, votersWanted, toleranceMax }: GroupHealth,
  cluster: Pick<Surroundings, 'toleranceMax'>,
): boolean {
  if (votersWanted === undefined) return false;
  return voters < votersWanted || (toleranceMax === 0 && cluster.toleranceMax > 0);
}

function outageOf(group: GroupHealth, { isServing }: Surroundings): Finding {
  const { members, voters, votersAlive, tolerance, refusal, kind } = group;
  if (refusal !== undefined) return { code: 'groupRefused', ...ofGroup(group), detail: refusal };
  const about = { ...ofGroup(group), voters, votersAlive };
  const voting = members.filter(({ role }) => role === 'voter');
  if (tolerance >= 0) {
    const waiting = voting.find((it) => it.state === 'waiting' && it.reasonCode !== undefined);
    const reason = reasonOf(waiting ?? NO_REASON);
    return { code: 'groupNoLeader', ...about, node: waiting?.node ?? null, ...reason };
  }
  const silent = voting.filter(({ state }) => state === 'silent');
  // A program's replica that has left comes back by itself when it is started.
  const removed = silent.filter(({ reasonCode }) => reasonCode === 'notMember' && !kind);
  return {
    code: 'groupNoQuorum',
    ...about,
    missing: -tolerance,
    silent: silent.map(({ node }) => ({ node })),
    removed: removed.map(({ node }) => node),
    isRemovable: isServing && !kind,
  };
}

function problemsOfReplica(member: GroupMember, group: OfGroups): readonly Finding[] {
  const { node, role, state, behind, reasonCode } = member;
  const about = { ...group, node };
  if (state === 'waiting') return [{ code: 'replicaNotServing', ...about, ...reasonOf(member) }];
  if (reasonCode === 'notMember' && !group.kind) return [{ code: 'replicaLeft', ...about }];
  if (reasonCode === 'notOpened' && role === 'voter') {
    return [{ code: 'replicaNotOpened', ...about }];
  }
  return (behind ?? 0) > 0 ? [{ code: 'replicaLags', ...about }] : [];
}

/** Combines the findings that differ only in their group, at the place of the first. */
export function mergeGroups(findings: readonly Finding[]): readonly Finding[] {
  const merged = new Map<string | Finding, Finding>();
  for (const finding of findings) {
    if (!('groups' in finding)) {
      merged.set(finding, finding);
      continue;
    }
    const key = JSON.stringify({ ...finding, groups: [] });
    const first = merged.get(key) as typeof finding | undefined;
    const groups = [...(first?.groups ?? []), ...finding.groups].slice(0, GROUPS_LISTED_MAX);
    merged.set(key, { ...finding, groups, groupCount: (first?.groupCount ?? 0) + 1 });
  }
  return [...merged.values()];
}

/** The problems of these groups, without those of their cluster: outages first. */
export function problemsOfGroups(groups: readonly GroupHealth[]): readonly Finding[] {
  const isDown = ({ state }: GroupHealth): boolean => state === 'down';
  const ordered = [...groups.filter(isDown), ...groups.filter((it) => !isDown(it))];
  return mergeGroups(ordered.flatMap((group) => groupProblems(group)));
}

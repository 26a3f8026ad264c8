/*
 * Releases up to 0.4.0 send sentences without codes. Their texts are translated here, where they
 * arrive, and nowhere else. The texts are those of released versions, so they never change.
 */
import type { Problem, Words } from './cluster-check/problem.ts';
import type { Reason, ReasonCode } from './cluster-check/reasons.ts';
import type { NodeView, RepairView, StartingCode } from './reports/node-view.ts';

const REASON_CODES: ReadonlyMap<string, ReasonCode> = new Map([
  ['it is catching up', 'catchingUp'],
  ['its disk is full', 'diskFull'],
  ['it cannot repair itself', 'repairBlocked'],
  ['its client port is in use', 'portInUse'],
  ['its replica is not open', 'notOpen'],
  ['it runs without opening it', 'notOpened'],
  ['not a member of the cluster', 'notMember'],
  ['connection refused', 'refused'],
  ['connection closed without a response', 'closed'],
]);

function withReasonCode<T extends Reason>(it: T): T {
  const { reason } = it;
  if (reason === null || it.reasonCode !== undefined) return it;
  const reasonCode =
    REASON_CODES.get(reason) ?? (reason.startsWith('no answer') ? 'timeout' : 'failed');
  return { ...it, reasonCode };
}

interface SentGroup {
  readonly members: readonly Reason[];
}

interface SentHealth {
  readonly nodes: readonly Reason[];
  readonly problems: readonly Words[];
  readonly groups?: readonly SentGroup[];
}

export const groupWithCodes = <T extends SentGroup>(group: T): T => ({
  ...group,
  members: group.members.map(withReasonCode),
});

export const healthWithCodes = <T extends SentHealth>(health: T): T => ({
  ...health,
  nodes: health.nodes.map(withReasonCode),
  problems: health.problems.map((it): Problem => ({ code: 'other', ...it })),
  ...(health.groups && { groups: health.groups.map(groupWithCodes) }),
});

function withFinding<T extends RepairView>(repair: T): T {
  const lacksDescriptors = repair.finding === undefined && repair.message.includes('EMFILE');
  return lacksDescriptors ? { ...repair, finding: 'noDescriptors' } : repair;
}

export function viewWithCodes(view: NodeView): NodeView {
  const { repair, groupRepairs } = view;
  if (repair === undefined && groupRepairs === undefined) return view;
  return {
    ...view,
    ...(repair && { repair: withFinding(repair) }),
    ...(groupRepairs && { groupRepairs: groupRepairs.map(withFinding) }),
  };
}

export function startingCodeOf(text: string): StartingCode {
  if (text.includes('EMFILE')) return 'noDescriptors';
  return text.includes('the disk is full') ? 'diskFull' : 'starting';
}

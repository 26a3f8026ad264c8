import type { NodeStatus } from '@bellwether/cluster';
import type { MemberConfig, NodeConfig } from '../node-config.ts';

/**
 * The members at the addresses that operators and clients should use. In a cluster that was moved or
 * cloned, those are the configured ones. A moved member that is not configured is left out.
 */
export function atPresentAddresses(
  members: readonly MemberConfig[],
  status: NodeStatus | undefined,
  settings: Pick<NodeConfig, 'members' | 'groupName'>,
): MemberConfig[] {
  // The settings of a named group come from the log.
  const configured = settings.groupName === undefined ? settings.members : [];
  return members.flatMap((member) => {
    if (status?.moved?.includes(member.id) !== true) return member;
    const present = configured.find(({ id }) => id === member.id);
    return present === undefined ? [] : { ...present, role: member.role };
  });
}

import type { Members } from '@bellwether/cluster';
import { serverIdOf } from '../../common/server-id.ts';
import type { NodeConfig } from '../node-config.ts';
import { addCommand } from './unadded-nodes.ts';

const NO_EFFECT = 'editing the file changes no members';

/**
 * Describes the members that a node's configuration leaves out, or lists in another role. Call it
 * only at the start: the file is not read again when the members change.
 */
export function ignoredEdits(
  config: Pick<NodeConfig, 'nodeId' | 'members' | 'discovery'>,
  current: Members | undefined,
): string[] {
  if (config.discovery !== undefined || current === undefined) return [];
  if (current.members.every(({ id }) => id !== config.nodeId)) return [];
  return current.members.flatMap(({ id, role }) => {
    const listed = config.members.find((it) => it.id === id);
    const node = serverIdOf(id);
    if (listed === undefined) {
      return (
        `node ${node} is a ${role}, but the configuration does not list it, and ${NO_EFFECT}: ` +
        `list it, or run "bellwether members remove ${node}"`
      );
    }
    // A later change, such as the promotion of a standby, may have given it another role.
    if (listed.role === role || current.version !== 0) return [];
    return (
      `node ${node} is a ${role}, but the configuration lists it as a ${listed.role}, and ` +
      `${NO_EFFECT}: to change its role, run "${addCommand(listed)}"`
    );
  });
}

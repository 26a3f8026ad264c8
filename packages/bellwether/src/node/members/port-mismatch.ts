import { serverIdOf } from '../../common/server-id.ts';
import { nameOf } from '../../remote/ask-word.ts';
import type { MemberConfig, NodeConfig } from '../node-config.ts';
import { addCommand } from './unadded-nodes.ts';

/**
 * Describes a member list that names another peer port than this node's, with the remedy. Such a
 * node works as long as it is the one that dials. Behind a proxy or NAT the difference is intended.
 */
export function portMismatch(
  {
    nodeId,
    peerListen,
    members: configured,
  }: Pick<NodeConfig, 'nodeId' | 'peerListen' | 'members'>,
  members: readonly MemberConfig[],
): string | undefined {
  const own = members.find(({ id }) => id === nodeId);
  const port = peerListen?.port;
  if (!port || !own?.port || own.port === port) return undefined;
  if (configured.some((it) => it.id === nodeId && it.port === own.port)) return undefined;
  const id = serverIdOf(nodeId);
  return (
    `node ${id} listens for peers on port ${port}, but the member list has ${nameOf(own)}: ` +
    `unless that port is forwarded, run "${addCommand({ ...own, port })}" ` +
    '(without a quorum, see docs/operating/membership.md)'
  );
}

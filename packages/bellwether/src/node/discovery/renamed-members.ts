import { serverIdOf } from '../../common/server-id.ts';
import type { MemberConfig } from '../node-config.ts';
import type { NamedNode } from './named-nodes.ts';

/** True for a host such as `zk-0.zk.prod.svc`, given `zk.prod.svc` or `_client._tcp.zk.prod.svc`. */
export const isBelow = (host: string, name: string): boolean =>
  `${host}.`.toLowerCase().includes(`.${name.toLowerCase().replace(/^(_[^.]*\.)+|\.$/g, '')}.`);

/**
 * Gives the initial members the hosts that another discovery name has for them, so that a cloned
 * directory does not lead back to its source. A member that is not listed is named like this node.
 */
export function renamedMembers(
  members: readonly MemberConfig[],
  named: readonly NamedNode[],
  own: NamedNode,
): readonly MemberConfig[] {
  if (members.some(({ host }) => host === own.host)) return [...members];
  return members.map((member) => {
    const id = serverIdOf(member.id);
    const alike = own.host.replace(/\d+(?=\.|$)/, (it) => String(id).padStart(it.length, '0'));
    return { ...member, host: named.find((node) => node.id === id)?.host ?? alike };
  });
}

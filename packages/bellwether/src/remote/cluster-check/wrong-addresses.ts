import type { ExaminedNode } from './node-health.ts';
import { leaderAmong } from './observation.ts';
import type { Finding } from './problem.ts';

/** The members that run, but that the leader cannot reach at their addresses in the list. */
export function wrongAddresses(nodes: readonly ExaminedNode[]): readonly Finding<'wrongAddress'>[] {
  const peers = leaderAmong(nodes.flatMap(({ answer }) => answer ?? []))?.view?.peers ?? [];
  return nodes.flatMap(({ health: { node, clients, role, phase } }) => {
    const fault = peers.find((it) => it.node === node)?.addressFault;
    if (fault === undefined || role === null || phase === 'leaves') return [];
    const { address, reason: detail, listensAt, hasFallback } = fault;
    const isJoining = phase === 'joins';
    // Without a direct connection, the link is the problem, unless this keeps a vote from the node.
    if (listensAt === undefined && !isJoining) return [];
    return {
      code: 'wrongAddress',
      node,
      clients,
      address,
      detail,
      listensAt: listensAt ?? null,
      role: isJoining ? 'joining' : role,
      ...(hasFallback && { hasFallback }),
    };
  });
}

/** Nodes may know each other under different names on purpose, as behind proxies. */
export const isHarmless = ({ hasFallback, role }: Finding<'wrongAddress'>): boolean =>
  hasFallback === true && role !== 'joining';

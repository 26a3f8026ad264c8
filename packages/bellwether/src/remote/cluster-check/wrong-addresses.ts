import { nameOf } from '../ask-word.ts';
import type { ServerAnswer } from '../server-answer.ts';
import { isListedAt } from './configuration-text.ts';
import type { ExaminedNode } from './node-health.ts';
import { leaderAmong } from './observation.ts';
import type { Finding } from './problem.ts';

/** The members that run, but that the leader cannot reach at their addresses in the list. */
export function wrongAddresses(nodes: readonly ExaminedNode[]): readonly Finding<'wrongAddress'>[] {
  const peers = leaderAmong(nodes.flatMap(({ answer }) => answer ?? []))?.view?.peers ?? [];
  return nodes.flatMap(({ health: { node, clients, role, phase } }) => {
    const { addressFault: fault, answeredBy } = peers.find((it) => it.node === node) ?? {};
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
      ...(answeredBy !== undefined && { answeredBy }),
    };
  });
}

/** What answers at the addresses of silent members, as their peers or this check have found. */
export function occupiedAddresses(
  nodes: readonly ExaminedNode[],
  answers: readonly ServerAnswer[],
): readonly Finding<'wrongNode' | 'handshakeFails'>[] {
  const peers = nodes.flatMap(({ view }) => view?.peers ?? []);
  const memberOf = (id: number | undefined) => nodes.find((it) => it.member?.id === id)?.member;
  return nodes.flatMap(({ member, health: { node, clients, state, phase } }) => {
    if (member === undefined || state !== 'silent' || phase === 'leaves') return [];
    const seen = peers.filter((it) => it.node === node);
    const place = { node, clients, address: nameOf(member) };
    const answeredBy = seen.find((it) => it.answeredBy !== undefined)?.answeredBy;
    if (answeredBy !== undefined) return { code: 'wrongNode', ...place, answeredBy } as const;
    // Members may share a client address, such as localhost or that of a load balancer.
    const { id, server } =
      answers.find(
        (it) => isListedAt(member, it.server) && !isListedAt(memberOf(it.id), it.server),
      ) ?? {};
    if (id !== undefined && server !== undefined) {
      return { code: 'wrongNode', ...place, address: nameOf(server), answeredBy: id } as const;
    }
    const detail = seen.find(({ link }) => link?.refusal !== undefined)?.link?.refusal;
    return detail === undefined ? [] : ({ code: 'handshakeFails', ...place, detail } as const);
  });
}

/** Nodes may know each other under different names on purpose, as behind proxies. */
export const isHarmless = ({ hasFallback, role }: Finding<'wrongAddress'>): boolean =>
  hasFallback === true && role !== 'joining';

import { readZooServer, type ZooServer } from '../../common/server-line.ts';
import type { Server } from '../ask-word.ts';
import type { NodeView } from '../reports/node-view.ts';

/** A line of /zookeeper/config. */
export interface ListedMember extends ZooServer {
  readonly id: number;
  /** Where clients reach it; undefined where nobody has said. */
  readonly clients: Server | undefined;
  /** Counts in decisions now. */
  readonly votes: boolean;
  /** joins: it votes once it keeps up. leaves: it takes part until the others can do without it. */
  readonly phase: 'member' | 'joins' | 'leaves';
}

/** What /zookeeper/config says. */
export interface MemberList {
  /** As it stands there: hexadecimal. */
  readonly version: string;
  readonly members: readonly ListedMember[];
}

/** Undefined when the text has no members: the server is on its own. */
export function readMemberList(text: string): MemberList | undefined {
  const lines = text.split('\n');
  const version = lines.find((line) => line.startsWith('version='))?.slice('version='.length);
  const members = lines.flatMap(readMember);
  if (version === undefined || members.length === 0) return undefined;
  return { version, members };
}

/** The same as a node tells it, with who joins and who leaves just now. */
export function memberListOf(view: NodeView): MemberList | undefined {
  const list = readMemberList(view.configuration);
  if (list === undefined) return undefined;
  const now = (member: ListedMember): ListedMember => {
    const votes = view.voters.includes(member.id);
    const phase = member.role === 'voter' && !votes ? 'joins' : member.phase;
    return { ...member, votes, phase };
  };
  const leaving = view.leaving.split('\n').flatMap(readMember);
  const members = [
    ...list.members.map(now),
    ...leaving.map((member) => ({ ...now(member), phase: 'leaves' as const })),
  ];
  return { version: list.version, members: members.sort((a, b) => a.id - b.id) };
}

function readMember(line: string): readonly ListedMember[] {
  const match = /^server\.(\d+)=(.*)$/.exec(line);
  const server = readZooServer(match?.[2] ?? '');
  if (match === null || 'mistake' in server) return [];
  const votes = server.role === 'voter';
  return [{ id: Number(match[1]), ...server, clients: clientsOf(server), votes, phase: 'member' }];
}

function clientsOf({ host, clientAddress, clientPort }: ZooServer): Server | undefined {
  if (clientPort === undefined) return undefined;
  // Where it listens on every address, its peers' is one of them.
  const isAny = clientAddress === undefined || /^(0\.0\.0\.0|::)$/.test(clientAddress);
  return { host: isAny ? host : clientAddress, port: clientPort };
}

/**
 * A zoo.cfg rarely says where clients reach the others: on hosts of their own that is the same port everywhere, as a
 * rule.
 */
export function withUsualPort({ version, members }: MemberList, port: number): MemberList {
  return {
    version,
    members: members.map((member) => {
      const usual = isAlone(member, members) ? { host: member.host, port } : undefined;
      return { ...member, clients: member.clients ?? usual };
    }),
  };
}

/**
 * The list has the ports without TLS. Where a member is reached by TLS at another one, so are the others, as a rule,
 * unless they share a host.
 *
 * @param asked where the member `id` has answered by TLS
 */
export function withTlsPort(
  { version, members }: MemberList,
  { host, port }: Server,
  id: number,
): MemberList {
  const own = members.find((member) => member.id === id);
  if (own === undefined || own.clients?.port === port) return { version, members };
  const placeOf = (member: ListedMember): Server | undefined => {
    if (member === own) return { host, port };
    return isAlone(member, members)
      ? { host: member.clients?.host ?? member.host, port }
      : undefined;
  };
  return { version, members: members.map((one) => ({ ...one, clients: placeOf(one) })) };
}

function isAlone({ host }: ListedMember, members: readonly ListedMember[]): boolean {
  return members.filter((member) => member.host === host).length === 1;
}

import { readZooServer, type ZooServer } from '../../common/server-line.ts';
import { nameOf, type Server } from '../ask-word.ts';
import type { NodeView } from '../reports/node-view.ts';

/** A line of /zookeeper/config. */
export interface ListedMember extends ZooServer {
  readonly id: number;
  /** Its client address; undefined if unknown. */
  readonly clients: Server | undefined;
  /** Its `host` may be that of the cluster from which this one was cloned. */
  readonly mayHaveMoved?: true;
  /** It currently counts towards the quorum. */
  readonly votes: boolean;
  /** joins: it will vote once it has caught up. leaves: it takes part until its removal commits. */
  readonly phase: 'member' | 'joins' | 'leaves';
}

export const isListedAt = (member: ListedMember | undefined, server: Server): boolean =>
  member?.clients !== undefined && nameOf(member.clients) === nameOf(server);

/** The parsed contents of /zookeeper/config. */
export interface MemberList {
  /** Hexadecimal. */
  readonly version: string;
  readonly members: readonly ListedMember[];
}

/** Returns undefined if the text has no members, as on a standalone server. */
export function readMemberList(text: string): MemberList | undefined {
  const lines = text.split('\n');
  const version = lines.find((line) => line.startsWith('version='))?.slice('version='.length);
  const members = lines.flatMap(readMember);
  if (version === undefined || members.length === 0) return undefined;
  return { version, members };
}

/** The member list from a node's view, including members that are joining or leaving. */
export function memberListOf(view: NodeView): MemberList | undefined {
  const list = readMemberList(view.configuration);
  if (list === undefined) return undefined;
  const present = view.present?.split('\n').flatMap(readMember);
  const now = (member: ListedMember): ListedMember => {
    const votes = view.voters.includes(member.id);
    const phase = member.role === 'voter' && !votes ? 'joins' : member.phase;
    if (present === undefined) return { ...member, votes, phase };
    const clients = present.find(({ id }) => id === member.id)?.clients;
    return { ...member, votes, phase, clients, mayHaveMoved: true };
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
  if (match === null || 'error' in server) return [];
  const votes = server.role === 'voter';
  return [{ id: Number(match[1]), ...server, clients: clientsOf(server), votes, phase: 'member' }];
}

function clientsOf({ host, clientAddress, clientPort }: ZooServer): Server | undefined {
  if (clientPort === undefined) return undefined;
  // A server that listens on all interfaces is reachable at its peer host.
  const isAny = clientAddress === undefined || /^(0\.0\.0\.0|::)$/.test(clientAddress);
  return { host: isAny ? host : clientAddress, port: clientPort };
}

/**
 * Guesses missing client addresses. A zoo.cfg rarely lists them, but servers on separate hosts
 * usually use the same port.
 */
export function withUsualPort(
  { version, members }: MemberList,
  port: number,
  isSameHost?: (one: string, other: string) => boolean,
): MemberList {
  return {
    version,
    members: members.map((member) => {
      const usual = isAlone(member, members, isSameHost) ? { host: member.host, port } : undefined;
      return { ...member, clients: member.clients ?? usual };
    }),
  };
}

/**
 * Guesses the TLS client addresses, which the list lacks. Members on separate hosts usually use the
 * same TLS port.
 *
 * @param asked the address at which member `id` answered over TLS
 */
export function withTlsPort(list: MemberList, asked: Server, id: number): MemberList {
  const own = list.members.find((member) => member.id === id);
  if (own === undefined || own.clients?.port === asked.port) return list;
  return withPort(list, asked.port, own, asked);
}

/**
 * Guesses the plaintext addresses in the same way if the list has TLS ports, as it does after a time
 * without plaintext. The port of `asked` is no guide, because it may be a forwarded one.
 *
 * @param asked the address at which the node with this view answered in plaintext
 */
export function withPlainPort(list: MemberList, asked: Server, view: NodeView): MemberList {
  const { plain, tls } = view.clientPorts ?? {};
  const own = list.members.find((member) => member.id === view.node);
  if (own === undefined || !plain) return list;
  const ports = list.members.flatMap(({ clients }) => clients?.port ?? []);
  // A former TLS port shows only in that the members list it, although this node has another.
  const shared = ports.filter((port) => port === own.clients?.port);
  const isClosed = shared.length > 1 && !shared.includes(plain) && !shared.includes(asked.port);
  return isClosed || ports.some((port) => port === tls) ? withPort(list, plain, own, asked) : list;
}

/** Places `own` where it was asked, and each member that has a host to itself at `port`. */
function withPort(
  { version, members }: MemberList,
  port: number,
  own: ListedMember,
  asked: Server,
): MemberList {
  const placeOf = (member: ListedMember): Server | undefined => {
    if (member === own) return { host: asked.host, port: asked.port };
    if (member.mayHaveMoved && member.clients === undefined) return undefined;
    return isAlone(member, members)
      ? { host: member.clients?.host ?? member.host, port }
      : undefined;
  };
  return { version, members: members.map((one) => ({ ...one, clients: placeOf(one) })) };
}

function isAlone(
  { host }: ListedMember,
  members: readonly ListedMember[],
  isSameHost = (one: string, other: string): boolean => one === other,
): boolean {
  return members.filter((member) => isSameHost(member.host, host)).length === 1;
}

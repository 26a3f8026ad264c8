/*
 * A group's port lies at the same distance from the client port of every node. So it is the same
 * everywhere when the client ports are, and nodes on one machine get different ones.
 */
import { createServer } from 'node:net';
import type { Member, NodeStatus } from '@bellwether/cluster';
import { type GroupPlan, membersOfGroup } from '@bellwether/cluster/internal';
import { PORT_MAX } from '../../common/addresses.ts';
import { Refusal } from '../../common/refusal.ts';
import { SERVER_GROUP_LIMITS } from '../limits.ts';
import { consensusMemberOf, memberConfigOf } from '../members/member-note.ts';
import type { MemberConfig, NodeConfig } from '../node-config.ts';

type Placed = Omit<GroupPlan, 'founders'>;

/** With the group's own ports: clients that follow /zookeeper/config must stay in the group. */
export function serversOfGroup(group: Placed, members: readonly Member[]): Member[] {
  return membersOfGroup(group, members).map((member) => {
    const config = memberConfigOf(member);
    const clientPort = config.clientPort && config.clientPort + (group.portOffset ?? 0);
    return { ...member, note: consensusMemberOf({ ...config, clientPort }).note ?? '' };
  });
}

/** A member with the port at which it accepts clients. */
export type MemberEndpoint = MemberConfig & { readonly clientPort: number };

/** Members may name no client port, or a plain one where there is only TLS: they are taken to be like this node. */
export function endpointsOf({ members, raft }: NodeStatus, ownPort: number): MemberEndpoint[] {
  const all = members?.members.map(memberConfigOf) ?? [];
  const named = all.find(({ id }) => id === raft.id)?.clientPort ?? ownPort;
  return all.map((one) => ({ ...one, clientPort: (one.clientPort ?? named) - named + ownPort }));
}

/** A group's one port takes what the node's ports take at that address; TLS where they differ. */
export function listenerOfGroup(
  { client, security }: NodeConfig,
  port: number,
): Pick<NodeConfig, 'client' | 'security'> {
  const tls = security?.clients;
  if (security === undefined || tls?.listen === undefined) {
    return { client: { ...client, port }, security };
  }
  if (client.port !== undefined && client.address === tls.listen.address) {
    const clients = { ...tls, listen: undefined, otherPort: 'both' } as const;
    return { client: { ...client, port }, security: { ...security, clients } };
  }
  const clients = { ...tls, listen: { ...tls.listen, port } };
  return { client: { ...client, port: undefined }, security: { ...security, clients } };
}

/** What a new group's port must keep clear of. */
export interface PortsInUse {
  readonly own: { readonly address: string; readonly port: number };
  readonly members: readonly MemberEndpoint[];
  readonly groups: Iterable<Placed>;
}

/** `wanted` if it can be had, or the first that can when it is undefined. @throws Refusal */
export async function chooseOffset(wanted: number | undefined, use: PortsInUse): Promise<number> {
  const { own, members, groups } = use;
  const endpoints = members.map(({ host, clientPort }) => ({ host, port: clientPort }));
  const holders = new Map(
    [...members, ...endpoints].map((it) => [`${it.host} ${it.port}`, 'a node']),
  );
  for (const { name, portOffset = 0 } of groups) {
    for (const { host, port } of endpoints)
      holders.set(`${host} ${port + portOffset}`, `group ${name}`);
  }
  const whyNot = async (offset: number): Promise<string | undefined> => {
    for (const endpoint of endpoints) {
      const port = endpoint.port + offset;
      const holder = holders.get(`${endpoint.host} ${port}`);
      if (holder !== undefined) return `port ${port} of ${endpoint.host} is that of ${holder}`;
      if (port < 1 || port > PORT_MAX) return `a node would have port ${port}, which there is not`;
    }
    return await whyTaken(own.address, own.port + offset);
  };
  if (wanted !== undefined) {
    const reason = await whyNot(wanted);
    if (reason === undefined) return wanted;
    throw new Refusal(409, reason);
  }
  const { portStep } = SERVER_GROUP_LIMITS;
  for (let offset = portStep; own.port + offset <= PORT_MAX; offset += portStep) {
    if ((await whyNot(offset)) === undefined) return offset;
  }
  throw new Refusal(409, 'no port above that of the nodes is free: name one');
}

function whyTaken(host: string, port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const probe = createServer((socket) => socket.destroy());
    probe.on('error', ({ message }) => resolve(`port ${port} can't be had: ${message}`));
    probe.listen({ host, port }, () => probe.close(() => resolve(undefined)));
  });
}

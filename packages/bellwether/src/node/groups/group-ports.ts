/*
 * A group's port has the same offset from the client port on every node. It is therefore the same
 * everywhere if the client ports are, and differs between nodes on one machine.
 */
import { createServer } from 'node:net';
import type { Member, NodeStatus } from '@bellwether/cluster';
import { type GroupPlan, membersOfGroup } from '@bellwether/cluster/internal';
import { PORT_MAX } from '../../common/addresses.ts';
import { Refusal } from '../../common/refusal.ts';
import { SERVER_GROUP_LIMITS } from '../limits.ts';
import { consensusMemberOf, memberConfigOf } from '../members/member-note.ts';
import { atPresentAddresses } from '../members/moved-members.ts';
import type { MemberConfig, NodeConfig } from '../node-config.ts';

type Placed = Omit<GroupPlan, 'founders'>;

/**
 * The members with the group's client ports, so that clients that follow /zookeeper/config stay in
 * the group.
 */
export function serversOfGroup(group: Placed, members: readonly Member[]): Member[] {
  return membersOfGroup(group, members).map((member) => {
    const config = memberConfigOf(member);
    const clientPort = config.clientPort && config.clientPort + (group.portOffset ?? 0);
    return { ...member, note: consensusMemberOf({ ...config, clientPort }).note ?? '' };
  });
}

/** A member with the port at which it accepts clients. */
export type MemberEndpoint = MemberConfig & { readonly clientPort: number };

/**
 * A member may list no client port, or a plaintext one although it has only TLS. Its real port is
 * assumed to differ from the listed one in the same way as this node's.
 */
export function endpointsOf(
  status: NodeStatus,
  settings: NodeConfig,
  ownPort: number,
): MemberEndpoint[] {
  const { members, raft } = status;
  const all = atPresentAddresses(members?.members.map(memberConfigOf) ?? [], status, settings);
  const named = all.find(({ id }) => id === raft.id)?.clientPort ?? ownPort;
  return all.map((one) => ({ ...one, clientPort: (one.clientPort ?? named) - named + ownPort }));
}

/**
 * A group's single port accepts what the node's ports accept at that address, or only TLS if their
 * addresses differ.
 */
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

/** The ports that a new group must avoid. */
export interface PortsInUse {
  readonly own: { readonly address: string; readonly port: number };
  readonly members: readonly MemberEndpoint[];
  readonly groups: Iterable<Placed>;
}

/**
 * Returns `wanted` if its ports are free, or else the first free offset when it is undefined.
 * @throws Refusal
 */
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
      if (holder !== undefined) return `port ${port} of ${endpoint.host} is used by ${holder}`;
      if (port < 1 || port > PORT_MAX)
        return `a node would have port ${port}, which is out of range`;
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
  throw new Refusal(409, 'no port above the client port is free: specify one');
}

function whyTaken(host: string, port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const probe = createServer((socket) => socket.destroy());
    probe.on('error', ({ message }) => resolve(`port ${port} is not available: ${message}`));
    probe.listen({ host, port }, () => probe.close(() => resolve(undefined)));
  });
}

import type { ConsensusMember, Member } from '@bellwether/cluster';
import { serverIdOf } from '../../common/server-id.ts';
import type { MemberConfig } from '../node-config.ts';

/*
 * A member's note carries the addresses that the consensus does not need:
 * `electionPort;clientAddress:clientPort`, with either half empty when unknown. The election port
 * is ZooKeeper's: nothing listens on it, but it is reported back as configured.
 */

export function consensusMemberOf(config: MemberConfig): ConsensusMember {
  const { id, host, port, role, priority, zone } = config;
  return { id, host, port, role, priority: priority ?? 1, note: noteOf(config), zone };
}

export function memberConfigOf({ id, host, port, role, priority, note }: Member): MemberConfig {
  const [election = '', client = ''] = note.split(';');
  const colon = client.lastIndexOf(':');
  const clientPort = portIn(client.slice(colon + 1));
  const electionPort = portIn(election);
  return {
    id,
    role,
    host,
    port,
    priority,
    clientPort,
    ...(clientPort === undefined ? {} : { clientAddress: client.slice(0, colon) }),
    ...(electionPort === undefined ? {} : { electionPort }),
  };
}

function noteOf({ electionPort, clientAddress, clientPort }: MemberConfig): string {
  if (electionPort === undefined && clientPort === undefined) return '';
  const client = clientPort === undefined ? '' : `${clientAddress ?? ANYWHERE}:${clientPort}`;
  return `${electionPort ?? ''};${client}`;
}

/** ZooKeeper's notation for a client port without an address. */
const ANYWHERE = '0.0.0.0';

function portIn(digits: string): number | undefined {
  return /^\d{1,5}$/.test(digits) ? Number(digits) : undefined;
}

/** Formats a member as a line of zoo.cfg and /zookeeper/config, with the id `id`. */
export function serverLine(config: MemberConfig, id: number = config.id): string {
  const { host, port, electionPort, role, clientAddress, clientPort } = config;
  const roleName = role === 'learner' ? 'observer' : 'participant';
  const address = clientAddress ?? ANYWHERE;
  const client = clientPort === undefined ? '' : `;${bracketed(address)}:${clientPort}`;
  return `server.${id}=${bracketed(host)}:${port}:${electionPort ?? port}:${roleName}${client}`;
}

/** The members as lines of a zoo.cfg, sorted by server id. */
export function memberLines(members: readonly MemberConfig[]): readonly string[] {
  const sorted = members.toSorted((a, b) => serverIdOf(a.id) - serverIdOf(b.id));
  return sorted.map((member) => serverLine(member, serverIdOf(member.id)));
}

function bracketed(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}

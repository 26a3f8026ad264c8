import type { ConsensusMember, Member } from '@bellwether/cluster';
import { serverIdOf } from '../../common/server-id.ts';
import type { MemberConfig } from '../node-config.ts';

/*
 * What the servers of a cluster tell each other of a member beyond what its peers need, in the member's
 * note: `electionPort;clientAddress:clientPort`, either half empty when it isn't known. The election
 * port is ZooKeeper's: nothing listens there, but whoever named it finds it again.
 */

/** A member of the settings as the consensus takes it. */
export function consensusMemberOf(config: MemberConfig): ConsensusMember {
  const { id, host, port, role, priority, zone } = config;
  return { id, host, port, role, priority: priority ?? 1, note: noteOf(config), zone };
}

/** A member as it is known to all, in the form of the settings. */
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

/** How ZooKeeper shows a client port without an address. */
const ANYWHERE = '0.0.0.0';

function portIn(digits: string): number | undefined {
  return /^\d{1,5}$/.test(digits) ? Number(digits) : undefined;
}

/** A member as a line of a zoo.cfg, and of /zookeeper/config, under the number `id`. */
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

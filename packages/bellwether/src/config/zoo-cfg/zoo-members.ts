import type { NodeId } from '@bellwether/raft';
import type { ListenConfig } from '../../common/addresses.ts';
import { nodeIdOf } from '../../common/server-id.ts';
import { readZooServer, type ZooServer } from '../../common/server-line.ts';
import type { MemberConfig } from '../../node/node-config.ts';
import type { Findings, Place } from '../findings.ts';
import type { Property } from '../properties.ts';
import { NODE_ID_MAX } from '../value-rules.ts';
import type { ZooSettings } from './zoo-settings.ts';

export interface ZooMember {
  readonly config: MemberConfig;
  readonly clientAddress: string | undefined;
  readonly secureClient?: ListenConfig | undefined;
  readonly place: Place;
}

/**
 * The `server.N` lines, in the order of the file; those with mistakes are reported and left out.
 */
export function readZooMembers(settings: ZooSettings, findings: Findings): ZooMember[] {
  return settings.serverLines.flatMap((line) => readMember(line, findings) ?? []);
}

/** The node that a key `server.N` is about. */
export function nodeIdIn(serverKey: string): NodeId {
  return nodeIdOf(Number(serverKey.slice('server.'.length)));
}

function readMember(line: Property, findings: Findings): ZooMember | undefined {
  const id = nodeIdIn(line.key);
  if (id > NODE_ID_MAX) {
    const advice = `ids are whole numbers from 0 to ${NODE_ID_MAX}`;
    findings.error(line.place, `"${line.key}" has no possible id`, advice);
    return undefined;
  }
  const server = readZooServer(line.value);
  if ('mistake' in server) {
    findings.error(line.valuePlace, `${line.key}=${line.value}`, server.mistake);
    return undefined;
  }
  reportOtherAddresses(line, server, findings);
  const { host, port, electionPort, role, clientPort, clientAddress, secureClient } = server;
  const config = { id, role, host, port, electionPort, clientAddress, clientPort };
  return { config, clientAddress, secureClient, place: line.place };
}

function reportOtherAddresses(line: Property, server: ZooServer, findings: Findings): void {
  if (server.otherAddresses.length === 0) return;
  const advice = `only the first is used, ${server.host} port ${server.port}`;
  findings.warn(line.valuePlace, `${line.key} has several addresses`, advice);
}

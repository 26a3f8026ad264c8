import type { NodeId } from '@bellwether/raft';
import type { ListenConfig } from '../../common/addresses.ts';
import { nodeIdOf } from '../../common/server-id.ts';
import { readZooServer, type ZooServer } from '../../common/server-line.ts';
import type { MemberConfig } from '../../node/node-config.ts';
import type { Findings, Place } from '../findings.ts';
import { type Property, readProperties } from '../properties.ts';
import { NODE_ID_MAX } from '../value-rules.ts';
import type { ZooSettings } from './zoo-settings.ts';
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { describeFileError } from '../../common/file-errors.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import { pathAdvice, templateIn } from '../common-errors.ts';

export interface ZooMember {
  readonly config: MemberConfig;
  readonly clientAddress: string | undefined;
  readonly secureClient?: ListenConfig | undefined;
  readonly place: Place;
}

/** The `server.N` lines in file order. Invalid ones are reported and skipped. */
export function readZooMembers(settings: ZooSettings, findings: Findings): ZooMember[] {
  return settings.serverLines.flatMap((line) => readMember(line, findings) ?? []);
}

/** The node id in a `server.N` key. */
export function nodeIdIn(serverKey: string): NodeId {
  return nodeIdOf(Number(serverKey.slice('server.'.length)));
}

function readMember(line: Property, findings: Findings): ZooMember | undefined {
  const id = nodeIdIn(line.key);
  if (id > NODE_ID_MAX) {
    const advice = `ids are whole numbers from 0 to ${NODE_ID_MAX}`;
    findings.error(line.place, `"${line.key}" has an invalid id`, advice);
    return undefined;
  }
  const server = readZooServer(line.value);
  if ('error' in server) {
    findings.error(line.valuePlace, `${line.key}=${line.value}`, server.error);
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

/**
 * Adds the `dynamicConfigFile`, where ZooKeeper keeps the `server.N` lines when reconfig is used.
 */
export function addDynamicConfig(settings: ZooSettings, file: string, findings: Findings): void {
  const property = settings.property('dynamicConfigFile');
  if (property === undefined || templateIn(property.value) !== undefined) return;
  const { value, valuePlace } = property;
  const advice = pathAdvice(value);
  if (advice !== undefined) {
    return findings.error(valuePlace, `dynamicConfigFile is "${value}"`, advice);
  }
  // Relative to the working directory, as in ZooKeeper, or else to the zoo.cfg.
  const path = existsSync(value) ? resolve(value) : resolve(dirname(file), value);
  try {
    settings.add(readProperties(readSettingsFile(path), path, findings));
    if (settings.serverLines.length > 0) return;
    // Otherwise a node that lost this file's contents would start as a standalone cluster.
    const advice = 'add the server lines there, or remove this key if the server is standalone';
    findings.error(valuePlace, `there are no server lines in ${path}`, advice);
  } catch (error) {
    const what = `dynamicConfigFile cannot be read (${describeFileError(error)})`;
    findings.error(valuePlace, what, 'correct the path, or write the server lines here');
  }
}

import { join } from 'node:path';
import type { NodeId } from '@bellwether/raft';
import { nodeIdOf, serverIdOf } from '../../common/server-id.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import { checkReservedId, type Placed } from '../checks.ts';
import type { Findings, Place } from '../findings.ts';
import { NODE_ID_MAX } from '../value-rules.ts';
import type { ZooMember } from './zoo-members.ts';
import type { ZooSettings } from './zoo-settings.ts';

/** The id of a server that has no `server.N` lines and no myid. */
const STANDALONE_ID: NodeId = 1;

/** Reads this node's id from `myid` in `dataDir`. A standalone server does not need the file. */
export function readNodeId(
  dataDir: Placed<string> | undefined,
  members: readonly ZooMember[],
  settings: ZooSettings,
  findings: Findings,
): Placed<NodeId> | undefined {
  if (dataDir === undefined) return undefined;
  const file = join(dataDir.value, 'myid');
  const text = readMyId(file);
  const lines = settings.serverLines.length;
  if (lines === 1) return idOfOnlyServer(text, file, members[0], findings);
  if (text !== undefined) return idIn(text, file, findings);
  if (lines === 0) return { value: STANDALONE_ID, place: settings.filePlace };
  const ids = members.map((member) => serverIdOf(member.config.id)).join(', ');
  const advice = `create it with this node's id (one of ${ids})`;
  findings.error(dataDir.place, `${file} does not exist`, advice);
  return undefined;
}

/** ZooKeeper runs the only listed server whatever its myid says, or without one. */
function idOfOnlyServer(
  text: string | undefined,
  file: string,
  only: ZooMember | undefined,
  findings: Findings,
): Placed<NodeId> | undefined {
  if (only === undefined) return undefined;
  const { config, place } = only;
  const id = serverIdOf(config.id);
  if (text !== undefined && text !== String(id)) {
    const advice = `the id ${id} of the only server line is used instead`;
    findings.warn({ file, line: 1, column: 1 }, `this node's id is "${text.slice(0, 40)}"`, advice);
  }
  return { value: config.id, place };
}

function idIn(text: string, file: string, findings: Findings): Placed<NodeId> | undefined {
  const place: Place = { file, line: 1, column: 1 };
  const id = Number(text);
  checkReservedId(id, place, findings);
  if (/^\d+$/.test(text) && id <= NODE_ID_MAX) return { value: nodeIdOf(id), place };
  const advice = `it must contain a whole number from 0 to ${NODE_ID_MAX} and nothing else`;
  findings.error(place, `"${text.slice(0, 40)}" is not a valid node id`, advice);
  return undefined;
}

function readMyId(file: string): string | undefined {
  try {
    return readSettingsFile(file).trim();
  } catch {
    return undefined;
  }
}

/*
 * ZooKeeper's format has no field for the tag of a history. It is therefore the first entry of the
 * ACL table, to which no znode refers, and which ZooKeeper discards when it loads the file.
 */
import { historyTag, OWN_CALLS, unpackedFile } from '@bellwether/cluster/internal';
import type { Acl } from '@bellwether/protocol';
import type { Replica } from '../../node/replica.ts';

const SCHEME = 'bellwether-history';
const TAG = new RegExp(`${SCHEME}.{4}([0-9a-f]{8})`, 's');
const SESSIONS_AT = 20;
const SESSION_BYTES = 12;
/** The table's size and its first entry. */
const TAG_BYTES = 36 + SCHEME.length;

export const tagAsAcl = (tag: string): readonly Acl[] => [{ perms: 0, scheme: SCHEME, id: tag }];

export function tagOfReplica({ settings, status }: Replica): string | undefined {
  const { dataDir, groupId } = settings;
  const identity = groupId === undefined ? status?.history?.id : undefined;
  return historyTag({ dataDir, groupId, identity });
}

/** Reads only the beginning of the file. @throws ClusterError; system errors */
export async function readTreeTag(path: string, files = OWN_CALLS): Promise<string | undefined> {
  let start = Buffer.alloc(0);
  for await (const chunk of unpackedFile(path, files)) {
    start = Buffer.concat([start, chunk]);
    if (start.length < SESSIONS_AT) continue;
    if (start.toString('latin1', 0, 4) !== 'ZKSN') return undefined;
    const at = SESSIONS_AT + SESSION_BYTES * start.readUInt32BE(SESSIONS_AT - 4);
    if (start.length < at + TAG_BYTES) continue;
    return TAG.exec(start.toString('latin1', at, at + TAG_BYTES))?.[1];
  }
  return undefined;
}

import { setImmediate as nextTurn } from 'node:timers/promises';
import { CONFIG_PATH, type FrozenState } from '@bellwether/coordination';
import type { Acl } from '@bellwether/protocol';
import { SnapshotWriter, ZNODE_BYTES, ZnodeRecord } from '@bellwether/zookeeper-files';
import { BACKUP_LIMITS } from './limits.ts';
import { tagAsAcl } from './tree-tag.ts';

/** A backup as a stream: a snapshot in the format of ZooKeeper 3.9. */
export interface BackupContent {
  readonly zxid: number;
  /** The size of all chunks. */
  readonly bytes: number;
  /** Can be iterated only once. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

const NO_BYTES = new Uint8Array(0);

/**
 * Yields to the event loop between slices. `state` must not be released before the last chunk.
 *
 * @param tag of the tree's history, if the backup may become a file of its own
 */
export async function backupOf(state: FrozenState, tag?: string): Promise<BackupContent> {
  return { zxid: state.zxid, bytes: await sizeOf(state, tag), chunks: chunksOf(state, tag) };
}

async function sizeOf(state: FrozenState, tag: string | undefined): Promise<number> {
  const withoutZnodes = writerFor(state, tag);
  withoutZnodes.end(state.zxid);
  let bytes = withoutZnodes.length;
  let count = 0;
  for (const znode of state.znodes(new ZnodeRecord())) {
    const { path, data } = withoutMembers(znode);
    bytes += ZNODE_BYTES + (path === '/' ? 0 : Buffer.byteLength(path)) + (data?.length ?? 0);
    if (++count % BACKUP_LIMITS.sliceZnodes === 0) await nextTurn();
  }
  return bytes;
}

async function* chunksOf(state: FrozenState, tag: string | undefined): AsyncGenerator<Uint8Array> {
  const writer = writerFor(state, tag);
  const aclIds = new Map(aclTableOf(state).map(([id, acls]) => [acls, id]));
  for (const znode of state.znodes(new ZnodeRecord())) {
    writer.add(withoutMembers(znode), aclIds.get(znode.acls)!);
    if (writer.length < BACKUP_LIMITS.sliceBytes) continue;
    yield writer.take();
    await nextTurn();
  }
  writer.end(state.zxid);
  yield writer.take();
}

const aclTableOf = ({ aclLists }: FrozenState): readonly (readonly [number, readonly Acl[]])[] =>
  aclLists.map((acls, at) => [at + 1, acls]);

function writerFor(state: FrozenState, tag: string | undefined): SnapshotWriter {
  const table = aclTableOf(state);
  const first = tag === undefined ? [] : [[table.length + 1, tagAsAcl(tag)] as const];
  return new SnapshotWriter({ sessions: state.sessions, acls: new Map([...first, ...table]) });
}

/**
 * A standalone ZooKeeper would serve the stored member list, and clients that follow it would
 * leave.
 */
function withoutMembers(znode: ZnodeRecord): ZnodeRecord {
  if (znode.path === CONFIG_PATH) znode.data = NO_BYTES;
  return znode;
}

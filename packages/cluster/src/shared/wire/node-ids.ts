import type { NodeId } from '@bellwether/raft';
import type { ByteReader, ByteWriter } from './bytes.ts';

/** Writes a path through the cluster, of at most 255 nodes. */
export function writeNodeIds(writer: ByteWriter, ids: readonly NodeId[]): void {
  writer.u8(ids.length);
  for (const id of ids) writer.u32(id);
}

export function readNodeIds(reader: ByteReader): readonly NodeId[] {
  const ids: NodeId[] = [];
  for (let left = reader.u8(); left > 0; left -= 1) ids.push(reader.u32());
  return ids;
}

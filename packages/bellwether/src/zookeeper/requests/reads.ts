import { type Coordinator, lastZxid } from '@bellwether/coordination';
import { ErrorCode, type JuteReader, OpCode, writeReplyHeader } from '@bellwether/protocol';
import type { Connection } from '../connections/connection.ts';
import { getAllChildrenNumber, getEphemerals, multiRead, whoAmI } from './collective-reads.ts';
import { writeHeaderReply } from './header-reply.ts';
import { type ReadOperation, SENT_IN_PARTS } from './read-operation.ts';
import {
  addWatch,
  checkWatches,
  removeWatches,
  setWatches,
  setWatches2,
} from './watch-requests.ts';
import { exists, getAcl, getChildren, getChildren2, getData } from './znode-reads.ts';

/** Every request that is answered from this node's own state. */
const OPERATIONS: readonly (readonly [OpCode, ReadOperation])[] = [
  [OpCode.getData, getData],
  [OpCode.exists, exists],
  [OpCode.getChildren, getChildren],
  [OpCode.getChildren2, getChildren2],
  [OpCode.getACL, getAcl],
  [OpCode.getAllChildrenNumber, getAllChildrenNumber],
  [OpCode.getEphemerals, getEphemerals],
  [OpCode.multiRead, multiRead],
  [OpCode.whoAmI, whoAmI],
  [OpCode.addWatch, addWatch],
  [OpCode.checkWatches, checkWatches],
  [OpCode.removeWatches, removeWatches],
  [OpCode.setWatches, setWatches],
  [OpCode.setWatches2, setWatches2],
];

/** A dense array by op code, because it is read a million times a second. */
const BY_CODE: readonly (ReadOperation | undefined)[] = Array.from(
  { length: Math.max(...OPERATIONS.map(([opCode]) => opCode)) + 1 },
  (_, opCode) => OPERATIONS.find(([known]) => known === opCode)?.[1],
);

/** Undefined unless the op code is a read. */
export function readOperation(opCode: number): ReadOperation | undefined {
  return opCode >= 0 && opCode < BY_CODE.length ? BY_CODE[opCode] : undefined;
}

/**
 * Appends the whole reply to the connection's output, as one frame.
 *
 * @param reader positioned after the request's header
 * @throws ProtocolError for a malformed request
 */
export function serveRead(
  operation: ReadOperation,
  coordinator: Coordinator,
  connection: Connection,
  xid: number,
  reader: JuteReader,
): void {
  const found = operation.run(coordinator, connection, reader, xid);
  if (found === SENT_IN_PARTS) return;
  // Read after `run`, because watch events may have flushed the output and begun a new one.
  const { output } = connection;
  const zxid = lastZxid(coordinator);
  if (typeof found === 'number') return writeHeaderReply(output, xid, zxid, found);
  const frame = output.beginFrame();
  writeReplyHeader(output, xid, zxid, ErrorCode.ok);
  operation.write(output, found);
  output.endFrame(frame);
}

import type { JuteReader } from '../jute-reader.ts';
import type { JuteWriter } from '../jute-writer.ts';
import { OpCode } from '../op-code.ts';
import { ProtocolError } from '../protocol-error.ts';
import type { Stat } from '../stat.ts';
import { readGetChildrenResponse, writeGetChildrenResponse } from './get-children.ts';
import { readGetDataResponse, writeGetDataResponse } from './get-data.ts';
import { readMultiParts, writeMultiEnd, writeMultiHeader } from './multi-header.ts';
import { readWatchedPath, writeWatchedPath } from './watched-path.ts';

/** One read of a multiRead. It never sets a watch, regardless of the request's flag. */
export interface MultiReadOperation {
  readonly opCode: typeof OpCode.getData | typeof OpCode.getChildren;
  readonly path: string;
}

/** Reads pairs of MultiHeader and request until a header has `done` set. */
export function readMultiReadRequest(reader: JuteReader): MultiReadOperation[] {
  return readMultiParts(reader, (_, type) => {
    if (type !== OpCode.getData && type !== OpCode.getChildren) {
      throw new ProtocolError('badOperation', `operation ${type} in a multiRead`);
    }
    return { opCode: type, path: readWatchedPath(reader).path };
  });
}

export function writeMultiReadRequest(
  writer: JuteWriter,
  operations: readonly MultiReadOperation[],
): void {
  for (const { opCode, path } of operations) {
    writeMultiHeader(writer, opCode, -1);
    writeWatchedPath(writer, { path, watch: false });
  }
  writeMultiEnd(writer);
}

/** The result of one read. A failure does not affect the others. */
export type MultiReadResult =
  | {
      readonly opCode: typeof OpCode.getData;
      readonly data: Uint8Array | null;
      readonly stat: Stat;
    }
  | { readonly opCode: typeof OpCode.getChildren; readonly children: readonly string[] }
  | { readonly opCode: typeof OpCode.error; readonly error: number };

/** Reads pairs of MultiHeader and response until a header has `done` set. */
export function readMultiReadResponse(reader: JuteReader): MultiReadResult[] {
  return readMultiParts(reader, readResult);
}

function readResult(reader: JuteReader, type: number): MultiReadResult {
  switch (type) {
    case OpCode.getData:
      return { opCode: type, ...readGetDataResponse(reader) };
    case OpCode.getChildren:
      return { opCode: type, ...readGetChildrenResponse(reader) };
    case OpCode.error:
      return { opCode: type, error: reader.readInt() };
    default:
      throw new ProtocolError('badOperation', `result ${type} in a multiRead`);
  }
}

function writeResult(writer: JuteWriter, result: MultiReadResult): void {
  const { opCode } = result;
  writeMultiHeader(writer, opCode, opCode === OpCode.error ? result.error : 0);
  switch (opCode) {
    case OpCode.getData:
      return writeGetDataResponse(writer, result.data, result.stat);
    case OpCode.getChildren:
      return writeGetChildrenResponse(writer, result.children, result.children.length);
    case OpCode.error:
      return writer.writeInt(result.error);
    default:
      opCode satisfies never;
  }
}

export function writeMultiReadResponse(
  writer: JuteWriter,
  results: Iterable<MultiReadResult>,
): void {
  for (const result of results) writeResult(writer, result);
  writeMultiEnd(writer);
}

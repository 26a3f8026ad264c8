/*
 * Layout of the data of a log entry of kind `command`:
 *
 *     origin u32 | incarnation u32 | sequence f64 | timeMs f64 | payload
 *
 * The origin is the node that proposed the command. The incarnation is a random number that the
 * origin chose at startup, and the sequence is its own counter, starting at 1. Together they
 * identify a command uniquely, which makes resending exactly-once. The leader stamps the time when
 * it orders the command. All numbers are big-endian.
 *
 * Commands travel in batches, from the service to the consensus and on to the leader:
 *
 *     { length u32 | command }*
 *
 * The batch reserves room for the time, so the leader stamps it in place and each entry's data is a
 * view into the batch. A command is copied once into the batch and once into the log.
 */
import type { NodeId } from '@bellwether/raft';

export const COMMAND_HEADER_BYTES = 24;
export const BATCH_ITEM_HEADER_BYTES = 4;

const INCARNATION_AT = 4;
const SEQUENCE_AT = 8;
const TIME_AT = 16;

const scratch = new DataView(new ArrayBuffer(8));

function readInt32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

export const readUint32 = (bytes: Uint8Array, at: number): number => readInt32(bytes, at) >>> 0;

export function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

export function readFloat64(bytes: Uint8Array, at: number): number {
  scratch.setInt32(0, readInt32(bytes, at));
  scratch.setInt32(4, readInt32(bytes, at + 4));
  return scratch.getFloat64(0);
}

/**
 * Converts to V8's small-integer form if the value fits. A term or index read as a float would
 * otherwise cost an allocation in every object that stores it.
 */
export const unboxed = (value: number): number => ((value | 0) === value ? value | 0 : value);

export function writeFloat64(bytes: Uint8Array, at: number, value: number): void {
  scratch.setFloat64(0, value);
  writeUint32(bytes, at, scratch.getInt32(0));
  writeUint32(bytes, at + 4, scratch.getInt32(4));
}

/** Header fields of the command that starts at `at`, read in place. */
export const commandOrigin = (data: Uint8Array, at = 0): NodeId => readUint32(data, at);
export const commandIncarnation = (data: Uint8Array, at = 0): number =>
  readUint32(data, at + INCARNATION_AT);
export const commandSequence = (data: Uint8Array, at = 0): number =>
  unboxed(readFloat64(data, at + SEQUENCE_AT));
export const commandTimeMs = (data: Uint8Array, at = 0): number => readFloat64(data, at + TIME_AT);

/** Stamps the leader's time on a command before it is appended. */
export function stampTime(data: Uint8Array, timeMs: number): void {
  writeFloat64(data, TIME_AT, timeMs);
}

/** Writes the length and header of a batch item. Returns the offset for its payload. */
export function writeItemHeader(
  bytes: Uint8Array,
  at: number,
  command: { origin: NodeId; incarnation: number; sequence: number; payloadBytes: number },
): number {
  writeUint32(bytes, at, COMMAND_HEADER_BYTES + command.payloadBytes);
  const start = at + BATCH_ITEM_HEADER_BYTES;
  writeUint32(bytes, start, command.origin);
  writeUint32(bytes, start + INCARNATION_AT, command.incarnation);
  writeFloat64(bytes, start + SEQUENCE_AT, command.sequence);
  writeFloat64(bytes, start + TIME_AT, 0);
  return start + COMMAND_HEADER_BYTES;
}

/**
 * Visits the commands of a batch as views into it. Stops and returns false at the first item that
 * overruns the batch: a peer's batch may be malformed.
 */
export function forEachCommand(batch: Uint8Array, onCommand: (data: Uint8Array) => void): boolean {
  let at = 0;
  while (at < batch.length) {
    if (at + BATCH_ITEM_HEADER_BYTES > batch.length) return false;
    const start = at + BATCH_ITEM_HEADER_BYTES;
    const end = start + readUint32(batch, at);
    if (end > batch.length || end - start < COMMAND_HEADER_BYTES) return false;
    onCommand(batch.subarray(start, end));
    at = end;
  }
  return true;
}

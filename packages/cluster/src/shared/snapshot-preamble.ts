/*
 * The first chunk of every snapshot belongs to the runtime, the others to the state machine:
 *
 *     timeMs f64    upper bound of the timestamps of the commands that the snapshot covers
 *     [u8 = 1]      only in a checkpoint
 *
 * A checkpoint holds no state. It records that a durable state machine has flushed its own files at
 * or after the snapshot's index, and is never sent to a peer.
 */
import { readFloat64, writeFloat64 } from './command.ts';

const TIME_BYTES = 8;
const CHECKPOINT = 1;

export interface SnapshotPreamble {
  /** ms since 1970. */
  readonly timeMs: number;
  readonly isCheckpoint?: boolean;
}

export function encodePreamble({ timeMs, isCheckpoint = false }: SnapshotPreamble): Uint8Array {
  const bytes = new Uint8Array(TIME_BYTES + Number(isCheckpoint));
  writeFloat64(bytes, 0, timeMs);
  if (isCheckpoint) bytes[TIME_BYTES] = CHECKPOINT;
  return bytes;
}

export function decodePreamble(chunk: Uint8Array | undefined): Required<SnapshotPreamble> {
  const isCheckpoint = chunk?.length === TIME_BYTES + 1 && chunk[TIME_BYTES] === CHECKPOINT;
  const hasTime = isCheckpoint || chunk?.length === TIME_BYTES;
  return { timeMs: hasTime ? readFloat64(chunk, 0) : 0, isCheckpoint };
}

import { JuteReader, JuteWriter, ProtocolError } from '@bellwether/protocol';
import { DIGEST_VERSION } from './digest.ts';
import type { Checkpoint } from './digest-history.ts';
import { DIGESTS_REPORTED_MAX } from './limits.ts';

/**
 * Marks a digest report between nodes. Format: int -1, int version, int count, then for each
 * checkpoint, oldest first: long index, int a, int b. The mark distinguishes it from a message of
 * touched sessions, which starts with a non-negative count.
 */
const MARK = -1;

/** `checkpoints` are ordered oldest first; there are at most DIGESTS_REPORTED_MAX. */
export function encodeDigestReport(checkpoints: readonly Checkpoint[]): Uint8Array {
  const writer = new JuteWriter();
  writer.writeInt(MARK);
  writer.writeInt(DIGEST_VERSION);
  writer.writeInt(checkpoints.length);
  for (const { index, a, b } of checkpoints) {
    writer.writeLong(index);
    writer.writeInt(a);
    writer.writeInt(b);
  }
  return writer.copy();
}

/** Distinguishes a digest report from a message of touched sessions. */
export function isDigestReport(bytes: Uint8Array): boolean {
  return bytes.length >= 4 && new JuteReader(bytes).readInt() === MARK;
}

/** Returns no checkpoints for a malformed report or one of another version. */
export function decodeDigestReport(bytes: Uint8Array): readonly Checkpoint[] {
  try {
    const reader = new JuteReader(bytes);
    reader.readInt();
    if (reader.readInt() !== DIGEST_VERSION) return [];
    const count = reader.readVectorLength(16);
    const checkpoints: Checkpoint[] = [];
    for (let i = 0; i < Math.min(count, DIGESTS_REPORTED_MAX); i++) {
      checkpoints.push({ index: reader.readLong(), a: reader.readInt(), b: reader.readInt() });
    }
    return checkpoints;
  } catch (error) {
    if (error instanceof ProtocolError) return [];
    throw error;
  }
}

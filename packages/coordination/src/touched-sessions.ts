import { JuteReader, JuteWriter, ProtocolError } from '@bellwether/protocol';
import { TOUCHED_SESSIONS_MAX } from './limits.ts';

/**
 * The sessions that were active on a follower since its last report to the leader. On the wire: int
 * count, then a long for each.
 */
export class TouchedSessions {
  private readonly ids = new Set<number>();
  private readonly writer = new JuteWriter(1024);

  get size(): number {
    return this.ids.size;
  }

  touch(sessionId: number): void {
    this.ids.add(sessionId);
  }

  /**
   * Removes up to TOUCHED_SESSIONS_MAX sessions and returns them as a message, valid until the next
   * call. Call it until it returns undefined.
   */
  drain(): Uint8Array | undefined {
    const count = Math.min(this.ids.size, TOUCHED_SESSIONS_MAX);
    if (count === 0) return undefined;
    this.writer.reset();
    this.writer.writeInt(count);
    let left = count;
    for (const id of this.ids) {
      if (left-- === 0) break;
      this.ids.delete(id);
      this.writer.writeLong(id);
    }
    return this.writer.view();
  }
}

/** Decodes a message from `drain`. Returns no sessions if it is malformed. */
export function decodeTouchedSessions(bytes: Uint8Array): readonly number[] {
  try {
    const reader = new JuteReader(bytes);
    const count = reader.readVectorLength(8);
    const ids: number[] = [];
    for (let i = 0; i < count; i++) ids.push(reader.readLong());
    return ids;
  } catch (error) {
    if (error instanceof ProtocolError) return [];
    throw error;
  }
}

import type { AppendEntries } from '@bellwether/raft';
import { LIMITS } from '../limits.ts';
import { ByteWriter } from './bytes.ts';
import { beginFrame, endFrame } from './frame.ts';
import { writeMessage } from './message-codec.ts';
import type { PeerMessage } from './peer-message.ts';

/**
 * Writes messages as frames. Followers at the same position receive the same entries in the same
 * turn, so that frame is encoded and checksummed once for all of them.
 */
export class PeerFrames {
  #shared: AppendEntries | undefined;
  readonly #bytes = new ByteWriter();

  write(writer: ByteWriter, message: PeerMessage): void {
    if (message.type !== 'AppendEntries' || message.entries.length === 0) {
      return writeFrameOf(writer, message);
    }
    if (!this.#isShared(message)) {
      this.#bytes.reset();
      writeFrameOf(this.#bytes, message);
      this.#shared = message;
    }
    writer.raw(this.#bytes.view());
  }

  /** Drops the shared frame, and keeps only its buffer for reuse. */
  endTurn(): void {
    this.#shared = undefined;
    this.#bytes.clear(LIMITS.writeBufferKeptBytesMax);
  }

  /** The core gives all followers at the same position the same array. */
  #isShared(message: AppendEntries): boolean {
    const shared = this.#shared;
    return (
      shared !== undefined &&
      shared.entries === message.entries &&
      shared.term === message.term &&
      shared.prevIndex === message.prevIndex &&
      shared.prevTerm === message.prevTerm &&
      shared.commit === message.commit
    );
  }
}

function writeFrameOf(writer: ByteWriter, message: PeerMessage): void {
  const frame = beginFrame(writer);
  writeMessage(writer, message);
  endFrame(writer, frame);
}

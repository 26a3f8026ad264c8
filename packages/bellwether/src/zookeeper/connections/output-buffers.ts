import { JuteWriter } from '@bellwether/protocol';
import { SERVER_LIMITS } from '../limits.ts';

/** The holder of a writer, flushed at the end of the turn. */
interface Flushable {
  flush(): void;
}

/**
 * A pool of the writers that collect replies during one turn (a chunk of requests, or a batch of
 * committed entries). At the end of the turn, each connection with output gets one socket write. A
 * connection holds a writer for one turn only, so idle connections hold none.
 */
export class OutputBuffers {
  readonly #free: JuteWriter[] = [];
  readonly #dirty: Flushable[] = [];

  /** A writer for `owner`, which is flushed with the others. */
  take(owner: Flushable): JuteWriter {
    this.#dirty.push(owner);
    return this.lend();
  }

  /** A writer for a caller that sends it at once. */
  lend(): JuteWriter {
    return this.#free.pop() ?? new JuteWriter(undefined, SERVER_LIMITS.outputBufferBytesMax);
  }

  release(writer: JuteWriter): void {
    if (writer.capacity > SERVER_LIMITS.outputBufferKeptBytesMax) return;
    if (this.#free.length >= SERVER_LIMITS.outputBuffersKept) return;
    writer.reset();
    this.#free.push(writer);
  }

  /** Makes one write per connection that has output. */
  flushAll(): void {
    const dirty = this.#dirty;
    if (dirty.length === 0) return;
    // A flush may resume a connection, which adds to the list, so its length is read each time.
    for (let i = 0; i < dirty.length; i++) dirty[i]?.flush();
    dirty.length = 0;
  }
}

import { JuteWriter } from '@bellwether/protocol';
import { SERVER_LIMITS } from '../limits.ts';

/** Whoever has taken a writer, and is told when the turn is over. */
interface Flushable {
  flush(): void;
}

/**
 * The writers that connections put their replies into during one turn (a chunk of requests, or a
 * batch of committed entries), and which connections those are. At the end of the turn each gets
 * one write to its socket. A writer is a connection's for one turn only, so idle connections hold
 * none.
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

  /** One write per connection that has something to say. */
  flushAll(): void {
    const dirty = this.#dirty;
    if (dirty.length === 0) return;
    // A flush may add to the list (a connection that reads on), so its length is read anew.
    for (let i = 0; i < dirty.length; i++) dirty[i]?.flush();
    dirty.length = 0;
  }
}

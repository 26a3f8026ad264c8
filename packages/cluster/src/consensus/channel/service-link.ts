import type { Entry } from '@bellwether/raft';
import type { ByteWriter } from '../../shared/wire/bytes.ts';
import { writeCommitted, writeToService } from '../../shared/channel/channel-frames.ts';
import type { ChannelSocket } from '../../shared/channel/channel-socket.ts';
import type { ToService } from '../../shared/messages.ts';

/**
 * The consensus's channel to a service in another process. Messages to the service are written
 * after the current work, so that messages to peers go out first. That matters during a failover,
 * where each election step serializes a log message and a status.
 */
export class ServiceLink {
  readonly #socket: ChannelSocket;
  #waiting: ToService[] = [];
  #isUrgent = false;
  readonly #write = (): void => this.#writeWaiting();
  // Defers twice, because the work caused by this turn's input runs in the next turn.
  readonly #writeSoon = (): void => void setImmediate(this.#write);

  constructor(socket: ChannelSocket) {
    this.#socket = socket;
  }

  /** @param message must not be modified afterwards */
  post(message: ToService): void {
    this.#waiting.push(message);
    // Clients are waiting for a read index, so it follows the current work directly.
    if (message.type === 'readIndex') this.#writeAfterWork();
    else if (this.#waiting.length === 1) setImmediate(this.#writeSoon);
  }

  /** Writes at once: delivery is the last step of the current work. */
  deliver(entries: readonly Entry[]): void {
    this.#writeWaiting();
    this.#socket.write((writer) => writeCommitted(writer, entries));
  }

  #writeAfterWork(): void {
    if (!this.#isUrgent) process.nextTick(this.#write);
    this.#isUrgent = true;
  }

  #writeWaiting(): void {
    this.#isUrgent = false;
    if (this.#waiting.length === 0) return;
    const messages = this.#waiting;
    this.#waiting = [];
    const bodies = messages.map((message) => (writer: ByteWriter): void => {
      writeToService(writer, message);
    });
    this.#socket.write(...bodies);
  }
}

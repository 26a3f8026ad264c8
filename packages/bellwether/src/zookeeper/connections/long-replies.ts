import type { JuteWriter } from '@bellwether/protocol';

/**
 * A reply that is built while it is sent, because building it at once would delay other clients.
 */
export interface LongReply {
  /** The memory that it holds. */
  readonly heldBytes: number;
  /** Appends the next part to `output`, or nothing yet. All parts together form one frame. */
  writePart(output: JuteWriter): 'more' | 'done';
  /** Called when it is complete or abandoned. */
  release(): void;
}

export interface PartSender {
  sendPart(): void;
}

/** Advances long replies round-robin, one part per turn of the event loop in total. */
export class LongReplies {
  readonly #soon: (action: () => void) => void;
  readonly #senders: PartSender[] = [];
  #isScheduled = false;

  /** @param soon runs an action after the events that are already pending */
  constructor(soon: (action: () => void) => void) {
    this.#soon = soon;
  }

  /** Calls `sendPart` once, in its turn. */
  queue(sender: PartSender): void {
    this.#senders.push(sender);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#senders.length === 0) return;
    this.#isScheduled = true;
    this.#soon(() => {
      this.#isScheduled = false;
      this.#senders.shift()?.sendPart();
      this.#schedule();
    });
  }
}

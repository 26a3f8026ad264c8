import type { JuteWriter } from '@bellwether/protocol';

/** A reply that is made while it is sent, since to make it at once would hold up everybody else. */
export interface LongReply {
  /** What is kept in memory for it. */
  readonly heldBytes: number;
  /** Appends the next part to `output`, or nothing yet. All parts together are one frame. */
  writePart(output: JuteWriter): 'more' | 'done';
  /** Nobody wants it any more, or it is done. */
  release(): void;
}

/** One who has a part to send now. */
export interface PartSender {
  sendPart(): void;
}

/**
 * Has long replies go on by turns, one part in each turn of the event loop, however many there are.
 */
export class LongReplies {
  readonly #soon: (action: () => void) => void;
  readonly #senders: PartSender[] = [];
  #isScheduled = false;

  /** @param soon runs an action when everything that waits now has had its turn */
  constructor(soon: (action: () => void) => void) {
    this.#soon = soon;
  }

  /** Calls `sendPart` once, when its turn has come. */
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

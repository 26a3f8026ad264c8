import type { NodeId } from '@bellwether/raft';

/**
 * - fault: an injected fault
 * - alarm: a node loses its leader, or steps down
 * - ask: pre-votes, votes and their responses
 * - good: a leader is elected, or writes resume
 * - note: everything else
 */
export type Tone = 'fault' | 'alarm' | 'ask' | 'good' | 'note';

/** An event, described in a sentence. */
export interface Event {
  readonly id: number;
  readonly atMs: number;
  readonly tone: Tone;
  readonly text: string;
  /** The node that the event concerns. */
  readonly node: NodeId | undefined;
}

const EVENTS_KEPT = 200;

/** The list of events shown to the user, oldest first. */
export class Chronicle {
  readonly #nowMs: () => number;
  #events: readonly Event[] = [];
  #count = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get events(): readonly Event[] {
    return this.#events;
  }

  /** Total number of events so far. */
  get count(): number {
    return this.#count;
  }

  report(tone: Tone, text: string, node?: NodeId): void {
    this.#count += 1;
    const event = { id: this.#count, atMs: this.#nowMs(), tone, text, node };
    this.#events = [...this.#events.slice(1 - EVENTS_KEPT), event];
  }

  /** Discards the events from before the story began. */
  clear(): void {
    this.#events = [];
  }
}

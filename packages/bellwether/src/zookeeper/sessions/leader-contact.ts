import type { Consensus } from '@bellwether/cluster/internal';
import { MessageKind, numbersIn, numbersMessage } from '../../node/peer-messages.ts';
import type { Replica } from '../../node/replica.ts';
import { SERVER_LIMITS } from '../limits.ts';

/**
 * Checks that the leader hears this node, and that this node hears the leader.
 *
 * The leader expires a session that no node reports as active. A node that cannot reach the leader
 * would otherwise keep answering the pings of a client whose session has expired, and whose lock
 * another client holds. Questions use the same ordered channel as the session reports, so an
 * answer also confirms every report that was sent before its question.
 *
 * A question carries an int64 sequence number, and the leader's answer repeats it.
 */
export class LeaderContact {
  readonly #consensus: Consensus;
  readonly #nowMs: () => number;
  readonly #askMs: () => number;
  #tickedMs: number;
  #askedMs: number;
  #number = 0;
  /** The send times of the open questions. The last one has the sequence number `#number`. */
  readonly #questionsMs: number[] = [];
  #contactMs: number;
  #isAsking = false;

  /**
   * @param isLeader whether this node is the one that expires sessions
   * @param askMs the interval between questions, while they are answered
   */
  constructor(
    { options: { consensus, nowMs }, messages }: Replica,
    isLeader: () => boolean,
    askMs = (): number => SERVER_LIMITS.contactAskMs,
  ) {
    this.#askMs = askMs;
    this.#consensus = consensus;
    this.#nowMs = nowMs;
    this.#tickedMs = nowMs();
    this.#askedMs = this.#tickedMs;
    this.#contactMs = this.#tickedMs;
    messages.on(MessageKind.contactQuestion, (from, message) => {
      if (!isLeader()) return;
      consensus.sendTo(from, numbersMessage(MessageKind.contactAnswer, ...numbersIn(message)));
    });
    messages.on(MessageKind.contactAnswer, (_from, message) => {
      this.#onAnswer(numbersIn(message)[0] ?? NaN);
    });
  }

  /** The session reports sent before this time have reached a leader. Monotonic. */
  get contactMs(): number {
    return this.#contactMs;
  }

  /**
   * The time since the leader last provably knew of a session here; 0 while there are no clients.
   *
   * @param openedMs when the session came to this node, which the leader learned through the log
   */
  lostForMs(openedMs: number): number {
    return this.#isAsking ? this.#nowMs() - Math.max(this.#contactMs, openedMs) : 0;
  }

  /** Sends a question if one is due and any client depends on it. */
  tick(dependants: number): void {
    const nowMs = this.#nowMs();
    // A session that arrived since the previous tick came through the log, so the leader knows it.
    if (!this.#isAsking) this.#contactMs = this.#tickedMs;
    this.#tickedMs = nowMs;
    this.#isAsking = dependants > 0;
    if (!this.#isAsking) return;
    const askMs = this.#questionsMs.length > 0 ? SERVER_LIMITS.contactAskMs : this.#askMs();
    if (nowMs - this.#askedMs < askMs) return;
    this.#askedMs = nowMs;
    this.#number += 1;
    this.#questionsMs.push(nowMs);
    if (this.#questionsMs.length > SERVER_LIMITS.contactQuestionsMax) this.#questionsMs.shift();
    this.#consensus.sendToLeader(numbersMessage(MessageKind.contactQuestion, this.#number));
  }

  #onAnswer(number: number): void {
    const position = this.#questionsMs.length - 1 - (this.#number - number);
    const askedMs = this.#questionsMs[position];
    if (askedMs === undefined) return;
    this.#questionsMs.splice(0, position + 1);
    this.#contactMs = Math.max(this.#contactMs, askedMs);
  }
}

import type { RaftNode, RequestId } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import { LIMITS } from '../../shared/limits.ts';
import type { ChangeRequest, SendMembersMessage } from '../../shared/membership/members-message.ts';
import type { MembersChange, MembersOutcome } from '../../shared/membership/members.ts';

/**
 * Unanswered membership changes requested through this node. They are held while there is no
 * leader, and resent until they are answered. Each has an id, so the leader applies it only once.
 */
export class PendingChanges {
  readonly #core: RaftNode;
  readonly #send: SendMembersMessage;
  readonly #onOutcome: (requestId: RequestId, outcome: MembersOutcome) => void;
  /** Makes change ids unique across nodes and restarts. */
  readonly #namePrefix: string;
  readonly #waiting = new Map<RequestId, ChangeRequest>();
  #ticksToRetry = 0;

  constructor(
    core: RaftNode,
    namePrefix: string,
    send: SendMembersMessage,
    onOutcome: (requestId: RequestId, outcome: MembersOutcome) => void,
  ) {
    this.#core = core;
    this.#namePrefix = namePrefix;
    this.#send = send;
    this.#onOutcome = onOutcome;
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  add(requestId: RequestId, { ifVersion, members }: MembersChange): void {
    const changeId = `${this.#namePrefix}.${requestId}`;
    this.#waiting.set(requestId, { kind: 'change', requestId, changeId, ifVersion, members });
    this.#sendAll();
  }

  onAnswer(requestId: RequestId, outcome: MembersOutcome): void {
    if (this.#waiting.delete(requestId)) this.#onOutcome(requestId, outcome);
  }

  tick(): void {
    if (this.#waiting.size > 0 && --this.#ticksToRetry <= 0) this.#sendAll();
  }

  #sendAll(): void {
    this.#ticksToRetry = LIMITS.membershipCheckTicks;
    const { leaderId } = this.#core;
    if (leaderId === NO_NODE) return;
    for (const request of this.#waiting.values()) this.#send(leaderId, request);
  }
}

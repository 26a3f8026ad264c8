import { readReplyHeader, type JuteReader } from '@bellwether/protocol';
import type { HostPort } from '../connect-string.ts';
import { ATTEMPT_MS_MAX, HISTORY_CHECK_MS } from '../limits.ts';
import { closeSessionOperation, confirmOperation } from '../operations/catalogue.ts';
import { Connection } from './connection.ts';
import { NO_SESSION, type HandshakeResponse } from './handshake.ts';
import type { HostList } from './host-list.ts';
import { submitOwn } from './request.ts';
import { RequestQueue } from './request-queue.ts';
import { authenticate } from './sasl-login.ts';
import type { SessionOptions } from './session-options.ts';

/**
 * Detects that the servers' data was deleted or restored from a backup.
 *
 * A server whose zxid is lower than the client's closes the connection without a reply. Usually it
 * only lags, and it or another server soon accepts the client. But if the data was replaced, all
 * servers would reject the client forever. Servers without a quorum close connections in the same
 * way, so rejections prove nothing.
 *
 * The check therefore commits a no-op write in a temporary session. That write is ordered after
 * everything any client has seen, so if its zxid is lower than ours, the history has diverged.
 */
export class HistoryCheck {
  readonly #options: SessionOptions;
  readonly #hosts: HostList;
  readonly #onOtherHistory: () => void;
  readonly #refused = new Set<HostPort>();
  readonly #failed = new Set<HostPort>();
  #sinceMs = 0;
  #askedMs = Number.NEGATIVE_INFINITY;
  #connection: Connection | undefined;
  #queue: RequestQueue | undefined;
  #zxid = 0;

  constructor(options: SessionOptions, hosts: HostList, onOtherHistory: () => void) {
    this.#options = options;
    this.#hosts = hosts;
    this.#onOtherHistory = onOtherHistory;
  }

  /** Resets the check, because a server accepted the session or the client closed. */
  stop(): void {
    this.#refused.clear();
    this.#failed.clear();
    this.#endProbe();
  }

  /**
   * @param how `refused` if the server accepted the connection and closed it without a reply
   * @param seenZxid the highest zxid that this client has seen
   */
  onFailed(target: HostPort, how: 'refused' | 'unreachable', seenZxid: number): void {
    const nowMs = this.#options.runtime.nowMs();
    if (this.#failed.size === 0) this.#sinceMs = nowMs;
    this.#failed.add(target);
    if (how === 'unreachable' || seenZxid === 0) return;
    this.#refused.add(target);
    if (!this.#isDoubtful(nowMs) || this.#connection !== undefined) return;
    this.#askedMs = nowMs;
    this.#ask(target, seenZxid);
  }

  /** True if all servers refuse, or some do and the rest are unreachable for a session timeout. */
  #isDoubtful(nowMs: number): boolean {
    const { sessionTimeoutMs } = this.#options;
    const { targets } = this.#hosts;
    if (!targets.every((target) => this.#failed.has(target))) return false;
    const isByAll = targets.every((target) => this.#refused.has(target));
    const limitMs = isByAll ? HISTORY_CHECK_MS : Math.max(sessionTimeoutMs, HISTORY_CHECK_MS);
    return nowMs - this.#sinceMs >= limitMs && nowMs - this.#askedMs >= HISTORY_CHECK_MS;
  }

  #ask(target: HostPort, seenZxid: number): void {
    const { runtime, replyBytesMax, sessionTimeoutMs: timeoutMs } = this.#options;
    const handshake = { key: NO_SESSION, timeoutMs, lastZxidSeen: 0, readOnly: false };
    this.#connection = new Connection(
      { runtime, target, handshake, replyBytesMax, attemptMs: ATTEMPT_MS_MAX },
      {
        onHandshake: (response) => void this.#judge(response, seenZxid),
        onReply: (reader) => this.#onReply(reader),
        onSent: () => undefined,
        onClosed: () => this.#endProbe(),
      },
    );
  }

  async #judge({ timeoutMs }: HandshakeResponse, seenZxid: number): Promise<void> {
    const connection = this.#connection;
    if (connection === undefined || timeoutMs <= 0) return this.#endProbe();
    const queue = new RequestQueue(this.#options);
    this.#queue = queue;
    queue.onConnected(connection.output);
    const deadlineMs = this.#options.runtime.nowMs() + ATTEMPT_MS_MAX;
    const { sasl } = this.#options;
    try {
      if (sasl !== undefined) await authenticate(queue, sasl, deadlineMs);
      await commitNoOp(queue, deadlineMs);
    } catch {
      // Inconclusive: there is no quorum, or authentication failed.
      return this.#endProbe();
    }
    if (connection !== this.#connection) return;
    const isOther = this.#zxid > 0 && this.#zxid < seenZxid;
    this.stop();
    if (isOther) this.#onOtherHistory();
  }

  #onReply(reader: JuteReader): void {
    const header = readReplyHeader(reader);
    this.#zxid = header.zxid;
    this.#queue?.onReply(header, reader);
  }

  #endProbe(): void {
    this.#connection?.abandon();
    this.#connection = undefined;
    this.#queue?.failAll('connectionLoss');
    this.#queue = undefined;
  }
}

/** Commits a no-op write, and closes the temporary session in the same batch. */
function commitNoOp(queue: RequestQueue, deadlineMs: number): Promise<void> {
  const decided = submitOwn(queue, confirmOperation, null, deadlineMs);
  submitOwn(queue, closeSessionOperation, null, deadlineMs).catch(() => undefined);
  return decided;
}

import { type CommittedBatch, membersInEntry } from '@bellwether/cluster/internal';
import type { Coordinator } from '@bellwether/coordination';
import { assert } from '../common/assert.ts';
import type { Replica } from '../node/replica.ts';
import type { AuditLog } from './audit/audit-log.ts';
import type { ClientConnections } from './connections/client-connections.ts';
import type { Connection } from './connections/connection.ts';
import type { ServerStats } from './connections/server-stats.ts';
import { type WaitingRequest, WaitKind } from './connections/waiting-request.ts';
import { configurationOf } from './members/configuration-view.ts';
import type { Admission } from './requests/admission.ts';
import type { OwnEntries } from './requests/own-entries.ts';
import type { ReplyOrder } from './requests/reply-order.ts';
import { withoutStaleExpiry } from './sessions/expiry-command.ts';
import type { SessionHandshake } from './sessions/session-handshake.ts';
import type { SessionManager } from './sessions/session-tracker.ts';

/** Applies committed entries, and answers this node's clients that wait for them. */
export class EntryApplier {
  readonly #coordinator: Coordinator;
  readonly #admission: Admission;
  readonly #own: OwnEntries;
  readonly #order: ReplyOrder;
  readonly #handshake: SessionHandshake;
  readonly #connections: ClientConnections;
  readonly #stats: ServerStats;
  readonly #replica: Replica;
  readonly #sessionManager: SessionManager;
  readonly #audit: AuditLog | undefined;
  readonly #onLost = (request: WaitingRequest): void => this.#lose(request);
  #applying: Connection | undefined;

  constructor(options: {
    readonly coordinator: Coordinator;
    readonly admission: Admission;
    readonly own: OwnEntries;
    readonly order: ReplyOrder;
    readonly handshake: SessionHandshake;
    readonly connections: ClientConnections;
    readonly stats: ServerStats;
    readonly replica: Replica;
    readonly sessionManager: SessionManager;
    readonly audit: AuditLog | undefined;
  }) {
    this.#coordinator = options.coordinator;
    this.#admission = options.admission;
    this.#own = options.own;
    this.#order = options.order;
    this.#handshake = options.handshake;
    this.#connections = options.connections;
    this.#stats = options.stats;
    this.#replica = options.replica;
    this.#sessionManager = options.sessionManager;
    this.#audit = options.audit;
  }

  /** The connection whose request is being applied. It learns the outcome from its reply. */
  get applying(): Connection | undefined {
    return this.#applying;
  }

  apply(entry: CommittedBatch): void {
    const isOfNode = this.#replica.applyNodeEntry(entry);
    if (entry.kind === 'membership') return this.#applyMembership(entry);
    const payload = isOfNode ? undefined : withoutStaleExpiry(entry.payload, entry.term);
    if (payload === undefined) return this.#coordinator.skip(entry.index);
    this.#stats.commits++;
    this.#stats.proposalBytes.add(payload.length);
    this.#sessionManager.onApplied(payload);
    this.#audit?.beforeApply(payload, this.#coordinator);
    const own = entry.isOwn ? this.#own.take(entry.sequence, this.#onLost) : undefined;
    if (own !== undefined) this.#admission.settle(own);
    if (own !== undefined) this.#order.beforeApply(own);
    if (own?.connection !== undefined) {
      return this.#applyOwn(own, own.connection, entry, payload);
    }
    const wanted = own?.lateReplies === undefined ? 'none' : 'outcome';
    const outcome = this.#admission.apply(entry.index, entry.timeMs, payload, wanted);
    if (own !== undefined) this.#order.onAppliedLate(own, outcome);
  }

  /** The entry may be one of several steps towards the same membership. */
  #applyMembership({ index, payload }: CommittedBatch): void {
    const members = membersInEntry(payload);
    if (members === undefined) return this.#coordinator.skip(index);
    const { version, timeMs } = members;
    const data = configurationOf(members);
    if (data === undefined) return this.#coordinator.skip(index);
    this.#coordinator.configure(index, { version, timeMs, data });
  }

  #applyOwn(
    own: WaitingRequest,
    connection: Connection,
    entry: CommittedBatch,
    payload: Uint8Array,
  ): void {
    const { index, timeMs } = entry;
    this.#applying = connection;
    const outcome = this.#admission.apply(index, timeMs, payload, 'outcome');
    this.#applying = undefined;
    assert(outcome !== undefined, 'an outcome was requested');
    if (own.kind === WaitKind.write)
      this.#audit?.onRequest(connection, payload, own.opCode, outcome);
    // The request's own watch events may have overflowed the connection and closed it.
    if (own.connection === undefined) return this.#order.onAppliedLate(own, outcome);
    const { zxid } = this.#order;
    if (own.kind !== WaitKind.write) {
      this.#handshake.onApplied(own, zxid, outcome);
      if (!connection.isOpen) return;
      this.#connections.onOpen(connection);
      this.#audit?.onSessionOpened(connection);
      return;
    }
    this.#order.onApplied(own, zxid, outcome);
    if (outcome.kind === 'sessionClosed') connection.end();
  }

  /**
   * The entry was never applied here, so the outcome is unknown, and the client is disconnected.
   */
  #lose(request: WaitingRequest): void {
    this.#admission.settle(request);
    request.connection?.destroy();
    this.#order.requests.release(request);
  }
}

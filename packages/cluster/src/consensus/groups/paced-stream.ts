/*
 * The groups' messages for one peer. A connection delivers in order, so whatever waits in its socket
 * or in the link's queue delays the lease renewals, heartbeats and default group's entries after it.
 * The messages therefore wait here, and leave in pieces as fast as the peer confirms their arrival.
 */
import type { GroupId } from '@bellwether/storage';
import { Bundle, THE_NODE } from '../../shared/groups/bundle.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import { ClusterError } from '../../shared/errors.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { ByteWriter } from '../../shared/wire/bytes.ts';
import { type Mark, type Piece, writeNotice } from './notices.ts';

export interface StreamParts {
  /** Receives a bundle, as a view that is valid until it returns. */
  readonly send: (bytes: Uint8Array) => void;
  /** Called when `flush` has something to do. */
  readonly planTurn: () => void;
  readonly nowMs: () => number;
}

/** Positions count the bytes of the ordered bundles: confirmed <= marked <= sent <= end. */
export class PacedStream {
  /** False for a peer of an older release, which gets everything at once. */
  isPaced = false;
  /** The number of the bundle that `add` fills. */
  bundles = 0;
  readonly #parts: StreamParts;
  readonly #ordered: Bundle;
  readonly #urgent: Bundle;
  #queue: Uint8Array[] = [];
  /** The part of the first queued bundle that has been sent. */
  #offset = 0;
  #confirmed = 0;
  #marked = 0;
  #sent = 0;
  #end = 0;
  /** The recent confirmations, each with the position that was confirmed before it. */
  #recent: { readonly atMs: number; readonly from: number }[] = [];
  #roundTripMsMin = Infinity;

  constructor(parts: StreamParts) {
    this.#parts = parts;
    this.#ordered = new Bundle((bytes) => this.#onBundle(bytes), parts.planTurn);
    this.#urgent = new Bundle(parts.send, parts.planTurn);
  }

  get queuedBytes(): number {
    return this.#end - this.#sent;
  }

  /** True if the bundle with this number is complete, and has not left in full. */
  isQueued(bundle: number): boolean {
    return bundle < this.bundles && bundle >= this.bundles - this.#queue.length;
  }

  /** The messages arrive in the order of these calls. */
  add<Body>(group: GroupId, write: (writer: ByteWriter, body: Body) => void, body: Body): void {
    this.#ordered.add(group, write, body);
  }

  /** Adds a short message that overtakes those that wait. */
  addUrgent<Body>(group: GroupId, write: (writer: ByteWriter, body: Body) => void, body: Body) {
    this.#urgent.add(group, write, body);
  }

  flush(): void {
    this.#ordered.flush();
    this.#sendPieces();
    if (this.#sent - this.#marked >= GROUP_LIMITS.markBytes) this.#mark();
    this.#urgent.flush();
  }

  /**
   * Call this regularly. It measures a new route before that is loaded, and replaces an echo that
   * was lost when only the peer changed its route.
   */
  remind(): void {
    if (this.queuedBytes > 0 || (this.isPaced && this.#roundTripMsMin === Infinity)) this.#mark();
  }

  onEcho({ position, atMs }: Mark): void {
    const nowMs = this.#parts.nowMs();
    this.#roundTripMsMin = Math.min(this.#roundTripMsMin, nowMs - atMs);
    if (position <= this.#confirmed || position > this.#sent) return;
    this.#recent.push({ atMs: nowMs, from: this.#confirmed });
    this.#confirmed = position;
    if (this.queuedBytes > 0) this.#parts.planTurn();
  }

  /** The route has changed, and what was on its way is lost. */
  discard(): void {
    this.#ordered.discard();
    this.#urgent.discard();
    this.#queue = [];
    this.bundles += 1;
    this.#offset = 0;
    this.#confirmed = this.#marked = this.#sent = this.#end;
    this.#recent = [];
    this.#roundTripMsMin = Infinity;
  }

  /**
   * The bytes that may be unconfirmed: those that the link has just delivered in one round trip and
   * the tolerated delay, and a few more. So it doubles with each round trip until the link is full,
   * and an idle link's former speed counts for nothing.
   */
  #windowBytes(): number {
    const { queueDelayMs, windowBytesMin } = GROUP_LIMITS;
    if (this.#recent.length === 0) return windowBytesMin;
    const sinceMs = this.#parts.nowMs() - this.#roundTripMsMin - queueDelayMs;
    while (this.#recent.length > 0 && this.#recent[0]!.atMs < sinceMs) this.#recent.shift();
    return windowBytesMin + this.#confirmed - (this.#recent[0]?.from ?? this.#confirmed);
  }

  /** The most that may leave next. Several marks in each window keep its measure fine. */
  #roomBytes(): number {
    const windowBytes = this.#windowBytes();
    if (this.#sent - this.#confirmed >= windowBytes) return 0;
    return Math.max(GROUP_LIMITS.pieceBytesMin, Math.floor(windowBytes / 8));
  }

  #onBundle(bytes: Uint8Array): void {
    this.bundles += 1;
    if (!this.isPaced) return this.#parts.send(bytes);
    const mustWait = this.queuedBytes > 0 || bytes.length > this.#roomBytes();
    this.#end += bytes.length;
    if (mustWait) return void this.#queue.push(new Uint8Array(bytes));
    this.#sent = this.#end;
    this.#parts.send(bytes);
  }

  #sendPieces(): void {
    for (let room; this.queuedBytes > 0 && (room = this.#roomBytes()) > 0;) {
      const [bundle, offset] = [this.#queue[0]!, this.#offset];
      const bytes = bundle.subarray(offset, offset + room);
      const piece = { position: this.#sent, offset, total: bundle.length, bytes };
      this.#urgent.add(THE_NODE, writeNotice, { kind: 'piece', ...piece });
      this.#sent += bytes.length;
      this.#offset = (offset + bytes.length) % bundle.length;
      if (this.#offset === 0) this.#queue.shift();
      if (this.#sent - this.#marked >= GROUP_LIMITS.markBytes) this.#mark();
    }
  }

  /** It ends its frame, so that the peer answers before the next piece has arrived. */
  #mark(): void {
    this.#marked = this.#sent;
    const mark = { position: this.#sent, atMs: this.#parts.nowMs() };
    this.#urgent.add(THE_NODE, writeNotice, { kind: 'mark', ...mark });
    this.#urgent.flush();
  }
}

/** Joins the pieces of a peer's bundles. */
export class PieceJoiner {
  #bundle: Uint8Array | undefined;
  /** The position at which the bundle begins, and that of its next piece. */
  #start = 0;
  #next = 0;

  /** Returns the bundle that this piece completes, if any. @throws ClusterError PEER_PROTOCOL */
  add({ position, offset, total, bytes }: Piece): Uint8Array | undefined {
    if (total > LIMITS.peerFrameBytesMax || offset + bytes.length > total)
      throw new ClusterError('PEER_PROTOCOL', 'a piece exceeds its bundle');
    if (offset === 0) {
      this.#bundle = new Uint8Array(total);
      this.#start = this.#next = position;
    }
    const bundle = this.#bundle;
    const isNext = position === this.#next && position - offset === this.#start;
    if (bundle?.length !== total || !isNext) return undefined;
    bundle.set(bytes, offset);
    this.#next += bytes.length;
    if (offset + bytes.length < total) return undefined;
    this.#bundle = undefined;
    return bundle;
  }
}

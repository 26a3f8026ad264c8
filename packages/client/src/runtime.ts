/** Callbacks through which a connection reports to the client. None follows `onClosed`. */
export interface TransportHandlers {
  /**
   * Marks the start and end of the DNS lookup, which does not count against the server's handshake
   * timeout. `begins` is followed by `ends` or by `onClosed`. Optional for runtimes without DNS.
   */
  onLookup?(phase: 'begins' | 'ends'): void;
  onConnected(): void;
  /** The bytes are valid only during the call. */
  onData(bytes: Uint8Array): void;
  onClosed(reason: Error): void;
}

/** One connection, from the moment it is dialled. */
export interface Transport {
  /**
   * Call only after `onConnected`, one write at a time. The transport owns the bytes until it calls
   * `onWritten`.
   */
  write(bytes: Uint8Array, onWritten: () => void): void;
  /** Closes the connection immediately, without calling `onClosed`. */
  destroy(): void;
  /** @internal By xid, the replies to writes that a server in this process applied after the close. */
  readonly lateReplies?: ReadonlyMap<number, Uint8Array> | undefined;
}

/** The host and port to connect to. The name is resolved again on every attempt. */
export interface DialTarget {
  readonly host: string;
  readonly port: number;
  /** The address to dial instead of `host`. The certificate must still match `host`. */
  readonly address?: string;
}

/** One of the servers that a name resolves to. */
export interface FoundServer {
  readonly target: DialTarget;
  /** The priority of its SRV record: the lowest is tried first. */
  readonly priority: number;
}

/** A time without a gap in which a lease was renewed. */
export interface LeasePeriod {
  /** The time for which it is certain to last. Not above 0 once it has ended. */
  leftMs(): number;
}

/** Keeps the servers from ending a session before its timeout. */
export interface Lease {
  /** The latest period, which may have ended. */
  readonly period: LeasePeriod | undefined;
  /** Aborts when the server has failed, so that holders need not wait for the period's end. */
  readonly failed: AbortSignal;
}

/**
 * The client's environment: clock, timers, randomness and connections. Applications use the default
 * Node.js runtime; tests and simulations supply their own.
 */
export interface Runtime {
  /** Monotonic time in ms. */
  nowMs(): number;
  /** Wall-clock time in ms since the Unix epoch. */
  wallMs(): number;
  /** Sets a one-shot timer. It must support delays beyond the 24.8-day limit of `setTimeout`. */
  setTimer(onTime: () => void, delayMs: number): unknown;
  clearTimer(timer: unknown): void;
  /** Runs `work` at the end of this event loop turn, so that requests can be batched. */
  defer(work: () => void): void;
  /** Returns a random number in [0, 1). */
  random(): number;
  /** Returns a UUID in RFC 9562 format. */
  uuid(): string;
  dial(target: DialTarget, handlers: TransportHandlers): Transport;
  /** Resolves a name to one or more servers. If omitted, each name is treated as one server. */
  discover?(target: DialTarget): Promise<readonly FoundServer[]>;
  /**
   * True if every connection reaches the same server. The client then stays with it while the
   * quorum is slow, since leaving would only fail the requests in flight.
   */
  readonly hasOneServer?: boolean;
  /** Set if the servers end a session early when its lease expires. A hold lasts for one period. */
  readonly lease?: Lease;
  /** @internal The shortest session timeout that the servers serve, if that is known. */
  readonly paceMs?: number;
  /** True while the session exists, and only a server on this very thread could end it. */
  isSessionAssured?(): boolean;
  /**
   * @internal Asks a server on this thread. True if the znode that `czxid` created is the
   * only child of `path`, and no child has come or gone since.
   */
  hasOnlyChild?(path: string, czxid: number): boolean;
  /** @internal Returns a unique id for a lock's znode in kazoo's layout. Default: a UUID. */
  shortId?(): string;
}

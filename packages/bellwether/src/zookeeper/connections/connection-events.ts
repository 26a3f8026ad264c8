import type { Connection } from './connection.ts';

/** The events that a connection reports to its server. */
export interface ConnectionEvents {
  /** A chunk begins. Per-turn measurements and output collection start here. */
  onTurnBegin(connection: Connection): void;
  onFrame(connection: Connection, bytes: Buffer, start: number, end: number): void;
  /**
   * A request exceeds the size limit. Its header starts at bytes[start], and the rest is discarded.
   */
  onRequestTooLong(connection: Connection, bytes: Buffer, start: number, length: number): void;
  /** `rest` is the part of the chunk after the length. */
  onBadLength(connection: Connection, length: number, rest: Buffer): void;
  /** All available frames of the chunk are handled, so the output can be flushed. */
  onTurnEnd(connection: Connection): void;
  /** Reading is paused. */
  onHeld(connection: Connection): void;
  /** A reply became too long, and is replaced by an error. */
  onReplyTooLong(connection: Connection, bytes: number): void;
  /** The client reads its replies again. */
  onDrained(connection: Connection): void;
  /** The unsent replies exceed the limit, and the connection is being closed. */
  onOverflow(connection: Connection): void;
  /** Nothing more is read or answered. Called once, before `onClosed`. */
  onEnding(connection: Connection): void;
  onClosed(connection: Connection): void;
}

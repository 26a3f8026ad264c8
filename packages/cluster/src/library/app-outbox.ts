/*
 * The interface between an application's queues and the outbox of its database, whose packages do
 * not import each other. docs/internals/outbox.md has the design.
 */

/**
 * Carries a `JoinedPut` through an ORM, as JSON. There is no such table: a transaction replaces the
 * statement with writes to its outbox, and any other database fails on it.
 */
export const PUT_STATEMENT = 'INSERT INTO __bellwether_put VALUES (?)';

/** A call of `put` or `putMany` with the option `transaction`. */
export interface JoinedPut {
  /** The id of the caller's replica or script. */
  readonly caller: string;
  readonly queue: string;
  readonly items: readonly OutboxItem[];
}

export interface OutboxItem {
  /** By the application's clock. A delay counts from here. */
  readonly putMs: number;
  /** Both are JSON. */
  readonly options: string;
  readonly value: string;
}

/** Identifies a row. Positions repeat in a database that was emptied or restored, and ids do not. */
export interface OutboxPlace {
  readonly position: number;
  readonly id: string;
}

export type OutboxRow = OutboxItem & OutboxPlace;

/** How far one queue has received the rows of one database. */
export interface OutboxCursor {
  /** Undefined before the first row. */
  readonly last: OutboxPlace | undefined;
  /** Of the cursor's last move; 0 before the first. */
  readonly zxid: number;
  /** Differs between clusters and between databases, and is the same after a restore. */
  readonly receiver: string;
}

/** A queue, as the outboxes see it. */
export interface QueueInlet {
  /** The result may be stale. */
  readCursor(database: string): Promise<OutboxCursor>;
  /**
   * Adds the first rows, at least one, and moves the cursor past them in the same transaction.
   *
   * @returns false, without any effect, if another writer was faster
   */
  receive(database: string, cursor: OutboxCursor, rows: readonly OutboxRow[]): Promise<boolean>;
  /** Makes the calls that look at the queue's items wait for `flush` first. */
  follow(database: string, flush: () => Promise<unknown>): void;
}

/** The committed items that have not reached one queue. */
export interface OutboxBacklog {
  readonly queue: string;
  readonly items: number;
  readonly oldestAgeMs: number;
  /** Set if the attempts to move them keep failing. */
  readonly problem: string | undefined;
}

/** The outbox of an open database, as the application sees it. */
export interface GroupOutbox {
  backlogs(): readonly OutboxBacklog[];
  /** Keeps the relayed rows, which a running backup needs, until the result is called. */
  retain(): () => void;
}

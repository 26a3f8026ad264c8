import { realTime } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import type { OutboxBacklog, OutboxCursor } from '@bellwether/cluster/internal';
import type { Application } from '../application.ts';
import { OUTBOX_LIMITS } from '../limits.ts';
import { readCurrent, type Replica, untimed, valueOf } from '../replica.ts';
import { batchCommand } from '../sql/commands.ts';
import { writeUpkeep } from '../writes/upkeep.ts';
import type { Statement } from '../types.ts';
import { hasOutbox, QueueRows, readable } from './rows.ts';

/** What the relays of one database share. */
export interface RelayOwner {
  readonly app: Application;
  readonly database: string;
  readonly replica: Replica;
  readonly isStopped: boolean;
  /** There are received rows to mark. */
  onReceived(): void;
}

/** Moves the rows of one queue, in order. Any number of replicas may do so at the same time. */
export class QueueRelay {
  readonly #owner: RelayOwner;
  readonly #queue: string;
  #cursor: OutboxCursor | undefined;
  #tidiedZxid: number | undefined;
  #waiting = { count: 0, sinceMs: 0 };
  /** The times are monotonic. */
  #failure: { readonly sinceMs: number; readonly cause: Error } | undefined;
  #reportedMs = -Infinity;
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<boolean> | undefined;

  constructor(owner: RelayOwner, queue: string) {
    this.#owner = owner;
    this.#queue = queue;
  }

  get backlog(): OutboxBacklog {
    const { count, sinceMs } = this.#waiting;
    const oldestAgeMs = count === 0 ? 0 : Math.max(0, this.#nowMs - sinceMs);
    return { queue: this.#queue, items: count, oldestAgeMs, problem: this.#problem };
  }

  get isFailing(): boolean {
    return this.#failure !== undefined;
  }

  get hasRowsToMark(): boolean {
    return this.#cursor?.zxid !== this.#tidiedZxid;
  }

  /** Resolves with true if the queue has all rows that were committed before the call. */
  run(): Promise<boolean> {
    this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      return this.#drain().catch((error: Error) => this.#onFailed(error));
    });
    this.#running = this.#next;
    return this.#next;
  }

  /** Marks and deletes rows. */
  async tidy(): Promise<void> {
    const cursor = this.#cursor;
    if (cursor === undefined) return;
    // With a fixed cursor and time, the loop ends however fast new rows arrive.
    const nowMs = this.#nowMs;
    for (let hasWritten = true; hasWritten && !this.#owner.isStopped;) {
      hasWritten = await this.#write(await this.#read(cursor, (rows) => rows.tidying(nowMs)));
    }
    this.#tidiedZxid = cursor.zxid;
  }

  /** Postpones the deletion of all rows. */
  async renew(): Promise<void> {
    if (this.#cursor === undefined) return;
    await this.#write(await this.#read(this.#cursor, (rows) => rows.renewal(this.#nowMs)));
  }

  get #nowMs(): number {
    return Math.floor(this.#owner.app.wallMs());
  }

  async #drain(): Promise<boolean> {
    const { app, database } = this.#owner;
    const { inlet } = app.queue(this.#queue);
    for (let end: number | undefined; !this.#owner.isStopped;) {
      // The cursor is read first, so that the rows include the one that it names.
      const cursor = await inlet.readCursor(database);
      if (cursor.zxid !== this.#cursor?.zxid) this.#onProgress(cursor);
      const { rows = [], count = 0 } = (await this.#read(cursor, (it) => it.waiting())) ?? {};
      const [first] = rows;
      this.#waiting = { count, sinceMs: first?.putMs ?? 0 };
      if (first === undefined) this.#failure = undefined;
      if (first === undefined || first.position >= (end ??= first.position + count)) return true;
      // The row is relayed again after a restore, and the next backup may need it too.
      if (first.relayedMs !== null) {
        await this.#write(await this.#read(cursor, (it) => it.renewal(this.#nowMs, first)));
      }
      // One item may fit where a batch did not.
      const batch = readable(this.isFailing ? [first] : rows);
      if (!(await inlet.receive(database, cursor, batch))) return false;
    }
    return false;
  }

  #onProgress(cursor: OutboxCursor): void {
    this.#cursor = cursor;
    this.#failure = undefined;
    this.#owner.onReceived();
  }

  #onFailed(cause: Error): false {
    const { app, database, isStopped } = this.#owner;
    const nowMs = realTime.nowMs();
    this.#failure = { sinceMs: this.#failure?.sinceMs ?? nowMs, cause };
    const problem = this.#problem;
    const isDue = !isStopped && nowMs - this.#reportedMs >= OUTBOX_LIMITS.reportMs;
    if (problem === undefined || !isDue) return false;
    this.#reportedMs = nowMs;
    const error = new ClusterError('OUTBOX_STUCK', problem, { cause });
    app.context?.reportError(error, `database "${database}"`);
    return false;
  }

  get #problem(): string | undefined {
    if (this.#failure === undefined) return undefined;
    const { sinceMs, cause } = this.#failure;
    if (realTime.nowMs() - sinceMs < OUTBOX_LIMITS.stuckMs) return undefined;
    return (
      `committed items for queue ${JSON.stringify(this.#queue)} wait in the outbox of database ` +
      `"${this.#owner.database}" until the queue accepts them: ${cause.message}`
    );
  }

  /** Resolves with undefined if the table has been dropped. */
  #read<T>(cursor: OutboxCursor, query: (rows: QueueRows) => T): Promise<T | undefined> {
    return readCurrent(
      this.#owner.replica,
      ({ store: { reading } }) =>
        hasOutbox(reading) ? query(new QueueRows(reading, this.#queue, cursor)) : undefined,
      untimed(),
    );
  }

  async #write(statements: readonly Statement[] = []): Promise<boolean> {
    if (statements.length === 0) return false;
    valueOf(await writeUpkeep(this.#owner.replica, batchCommand(statements)));
    return true;
  }
}

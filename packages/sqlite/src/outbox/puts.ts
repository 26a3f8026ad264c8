/* Turns the `PUT_STATEMENT` of a queue into writes to the outbox, inside the caller's transaction. */
import { type JoinedPut, PUT_STATEMENT } from '@bellwether/cluster/internal';
import type { Application } from '../application.ts';
import type { Step } from '../sql/rehearsal.ts';
import { misused, type RunStatement, TransactionEnded } from '../sql/transaction.ts';
import { type Session, stepOf } from '../transactions/session.ts';
import type { ResultSet } from '../types.ts';
import { CREATE_OUTBOX, encodeQueue, HAS_OUTBOX, LAST_POSITION, writesOf } from './format.ts';

/** The outbox of an application's database, on a replica or from a script. */
export interface Outbox {
  readonly app: Application;
  readonly database: string;
  /** Rejects if no replica is known to relay the rows. */
  checkRelay?(): Promise<void>;
  /** Resolves when the committed rows have reached the queue, or an attempt at that has failed. */
  flush(queue: string): Promise<unknown>;
}

const DONE: ResultSet = { changes: 0, lastInsertRowid: 0, columns: [], rows: [] };

/** For statements outside a transaction. @throws SqlError TRANSACTION_MISUSED */
export function refusePut(sql: string): void {
  if (sql !== PUT_STATEMENT) return;
  throw misused(
    "a put's `transaction` is the database itself, or a transaction that has ended: pass the " +
      "argument of the transaction's callback, and await the put there",
  );
}

/** A put stays one call of the session, so that no savepoint or commit comes between its steps. */
export function sessionWithPuts(session: Session, outbox: Outbox | undefined): Session {
  const query = async (sql: string, ...params: string[]) =>
    (await session.run([stepOf({ sql, params })]))[0]!;
  const add = async ({ values }: Step): Promise<ResultSet[]> => {
    const put = accept(values[0], outbox);
    await outbox?.checkRelay?.();
    if ((await query(HAS_OUTBOX)).rows.length === 0)
      await session.run(CREATE_OUTBOX.map((it) => stepOf(it)));
    const last = await query(LAST_POSITION, encodeQueue(put.queue));
    await session.run(writesOf(put, last).map((it) => stepOf(it)));
    return [DONE];
  };
  return {
    timeMs: session.timeMs,
    signal: session.signal,
    run: (steps) =>
      steps.length === 1 && steps[0]!.sql === PUT_STATEMENT ? add(steps[0]!) : session.run(steps),
    extend: (timeoutMs) => session.extend(timeoutMs),
    finish: (how) => session.finish(how),
  };
}

/** For a function of the `transactions` option. */
export function statementsWithPuts(run: RunStatement, outbox: Outbox | undefined): RunStatement {
  return (mode, sql, args) => {
    if (sql !== PUT_STATEMENT) return run(mode, sql, args);
    const put = accept(args[0], outbox);
    try {
      if (run('first', HAS_OUTBOX, []).rows.length === 0)
        for (const it of CREATE_OUTBOX) run('execute', it.sql, []);
      const last = run('first', LAST_POSITION, [encodeQueue(put.queue)]);
      for (const it of writesOf(put, last)) run('execute', it.sql, [it.params ?? []]);
      return DONE;
    } catch (cause) {
      // A function that catches the error must not commit a part of the items.
      throw cause instanceof TransactionEnded ? cause : new TransactionEnded('put', { cause });
    }
  };
}

/** Runs such a function, whose puts join its transaction until it has returned. */
export function takingPuts<T>(outbox: Outbox | undefined, calls: object, work: () => T): T {
  const enclosing = { calls, takesPuts: true };
  const context = outbox?.app.context;
  const result = context ? context.transactions.run(enclosing, work) : work();
  enclosing.takesPuts = false;
  return result;
}

function accept(json: unknown, outbox: Outbox | undefined): JoinedPut {
  const put = JSON.parse(json as string) as JoinedPut;
  const { queue, caller } = put;
  if (outbox?.app.replica.id !== caller) {
    throw misused(
      `queue ${JSON.stringify(queue)} cannot join a transaction of this database: open the ` +
        "database with openDatabase({ app, name }), where app is the queue's application",
    );
  }
  outbox.app.queue(queue).inlet.follow(outbox.database, () => outbox.flush(queue));
  return put;
}

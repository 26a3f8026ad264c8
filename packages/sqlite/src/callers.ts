/*
 * Keeps `last_insert_rowid()` and `changes()` for the callers of one database object.
 *
 * With a synchronous driver, no other request runs between two statements of a handler. To match
 * that, each answer is delivered in an immediate of its own. Node.js runs all code that awaits the
 * answer before the next immediate, so the calls in between are those of the same caller. Any other
 * call continues from the object's latest write, as on a connection of SQLite.
 */
import { realTime, rethrowLater } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { withSteps } from '@bellwether/cluster/internal';
import type { Runner } from './queries.ts';
import type { Command } from './sql/commands.ts';
import { type Counters, UNKNOWN_COUNTERS } from './sql/counters.ts';
import type { Outcome } from './sql/writer.ts';
import type { Session } from './transactions/session.ts';
import type { QueryOptions, ResultSet } from './types.ts';

const WAIT = { what: 'waiting for the previous write', afterwards: 'nothingHappens' } as const;

/** As in SQLite, a write that fails has changed no rows. */
const AFTER_FAILURE = { changes: 0 };

const setByFailure = (error: unknown): Partial<Counters> =>
  isClusterError(error) && error.indeterminate ? UNKNOWN_COUNTERS : AFTER_FAILURE;

const setBy = (outcome: Outcome): Partial<Counters> =>
  outcome.ok ? (outcome.counters ?? UNKNOWN_COUNTERS) : setByFailure(outcome.error);

/** The counters after a write. They are unknown until it has been answered. */
class After {
  counters = UNKNOWN_COUNTERS;
  isAnswered = false;
  /** Whether its caller has written again since the answer. */
  isContinued = false;
  #waiters: (() => void)[] | undefined;

  answer(before: Counters, set: Partial<Counters>): this {
    const { rowid = before.rowid, changes = before.changes } = set;
    this.counters = { rowid, changes };
    this.isAnswered = true;
    this.#waiters?.forEach((wake) => wake());
    return this;
  }

  answered(): Promise<void> {
    return new Promise((resolve) => (this.#waiters ??= []).push(resolve));
  }
}

interface Write {
  readonly before: After;
  /** For its caller, and for a call whose caller is not known. */
  readonly own: After;
  readonly shared: After;
}

export class Callers {
  readonly #runner: Runner;
  /** After all writes that have been answered. */
  #shared = new After().answer({ rowid: 0, changes: 0 }, {});
  /** After the write that was called last. */
  #latest = this.#shared;
  /** After the previous write of the code that is running, if that is known. */
  #current: After | undefined;
  /** Set while a write waits for its counters. Later ones wait too, to keep their order. */
  #held: Promise<unknown> | undefined;

  constructor(runner: Runner) {
    this.#runner = runner;
  }

  read(...args: Parameters<Runner['read']>): Promise<unknown> {
    const caller = this.#current;
    const result = this.#runner.read(...args);
    if (caller?.isAnswered !== true) return result;
    const resuming = (settle: (value: unknown) => void) => (value: unknown) => {
      if (this.#current === caller || caller.isContinued) settle(value);
      else this.#deliver(caller, settle, value);
    };
    return new Promise((resolve, reject) => void result.then(resuming(resolve), resuming(reject)));
  }

  write(command: Command, options: QueryOptions): Promise<Outcome> {
    const before = this.#before;
    const mustWait = !before.isAnswered && this.#runner.needsCounters(command);
    const send = () => this.#runner.write(command, options, before.counters);
    const outcome = this.#inOrder(mustWait ? before.answered() : undefined, options, send);
    return this.#answer(this.#add(before), outcome, (it) => {
      hideForeignRowid(it, before.counters);
      return setBy(it);
    });
  }

  transaction(name: string, args: unknown[], options: QueryOptions): Promise<Outcome> {
    const before = this.#before;
    const send = () => this.#runner.transaction(name, args, options, before);
    const outcome = this.#inOrder(undefined, options, send);
    return this.#answer(this.#add(before), outcome, setBy);
  }

  async begin(options: QueryOptions): Promise<Session> {
    const write = this.#add(this.#before);
    const onFailed = (): void => this.#record(write, AFTER_FAILURE);
    let session: Session;
    try {
      const beginner = { caller: write.before, hasWaitingWrites: () => this.#held !== undefined };
      const send = () => this.#runner.begin(options, beginner);
      session = await this.#inOrder(undefined, options, send);
    } catch (error) {
      onFailed();
      return rethrowLater(error);
    }
    const { timeMs, signal } = session;
    if (signal.aborted) onFailed();
    signal.addEventListener('abort', onFailed);
    return {
      timeMs,
      signal,
      run: (steps) => session.run(steps),
      extend: (timeoutMs) => session.extend(timeoutMs),
      finish: (how) =>
        this.#answer(write, session.finish(how), (set) =>
          how === 'commit' ? (set ?? UNKNOWN_COUNTERS) : AFTER_FAILURE,
        ),
    };
  }

  get #before(): After {
    return this.#current ?? (this.#latest.isAnswered ? this.#shared : this.#latest);
  }

  #add(before: After): Write {
    const write = { before, own: new After(), shared: new After() };
    before.isContinued = before.isAnswered;
    this.#latest = write.shared;
    if (this.#current !== undefined) this.#current = write.own;
    return write;
  }

  #inOrder<T>(
    awaited: Promise<void> | undefined,
    { signal, timeoutMs }: QueryOptions,
    send: () => Promise<T>,
  ): Promise<T> {
    if (awaited === undefined && this.#held === undefined) return send();
    const ready = Promise.all([this.#held, awaited]);
    const waited = withSteps(WAIT, { signal, timeoutMs }, () => ready);
    const result = waited.then(send);
    const held = (this.#held = Promise.allSettled([this.#held, waited]).then(() => {
      if (this.#held === held) this.#held = undefined;
      return undefined;
    }));
    return result;
  }

  #answer<T>(write: Write, result: Promise<T>, setOf: (value: T) => Partial<Counters>): Promise<T> {
    return new Promise((resolve, reject) => {
      const onValue = (value: T): void => {
        this.#record(write, setOf(value));
        this.#deliver(write.own, resolve, value);
      };
      result.then(onValue, (error: unknown) => {
        this.#record(write, setByFailure(error));
        this.#deliver(write.own, reject, error);
      });
    });
  }

  #record({ before, own, shared }: Write, set: Partial<Counters>): void {
    if (own.isAnswered) return;
    own.answer(before.counters, set);
    this.#shared = shared.answer(this.#shared.counters, set);
  }

  #deliver<T>(caller: After, settle: (value: T) => void, value: T): void {
    realTime.setImmediate(() => {
      this.#current = caller;
      settle(value);
    });
    realTime.setImmediate(this.#forgetCaller);
  }

  readonly #forgetCaller = (): void => {
    this.#current = undefined;
  };
}

/** A write that inserts nothing reports the connection's rowid, which ORMs return as the row's. */
function hideForeignRowid(outcome: Outcome, own: Counters): void {
  if (!outcome.ok || outcome.counters === undefined || outcome.counters.rowid !== undefined) return;
  for (const result of (outcome.value ?? []) as ResultSet[]) {
    if (result.lastInsertRowid !== 0) Object.assign(result, { lastInsertRowid: own.rowid ?? 0 });
  }
}

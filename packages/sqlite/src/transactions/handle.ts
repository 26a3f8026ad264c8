/* The `tx` of an interactive transaction. */
import { kindOf, rethrowLater } from '@bellwether/basics';
import { atStatement } from '../sql/failures.ts';
import { badArgument, parametersOf } from '../sql/parameters.ts';
import type { Step } from '../sql/rehearsal.ts';
import { toRunResult } from '../sql/rows.ts';
import { classifyScript } from '../sql/script.ts';
import { misused } from '../sql/transaction.ts';
import type { InteractiveTransaction, OpenTransaction, ResultSet } from '../types.ts';
import type { SqlArguments, Statement } from '../types.ts';
import type { Scope } from './scope.ts';
import { type Session, stepOf } from './session.ts';

export type Callback = (tx: InteractiveTransaction) => unknown;

type Run = (steps: () => readonly Step[]) => Promise<ResultSet[]>;

const ENDED = 'the transaction has ended: await every use of tx before its callback returns';

/** Runs a session's calls in order, whether or not the program awaits each. */
export class Handle {
  readonly #session: Session;
  readonly #scope: Scope;
  #last: Promise<unknown> = Promise.resolve();
  #isFinished = false;

  constructor(session: Session, scope: Scope) {
    this.#session = session;
    this.#scope = scope;
  }

  /** Commits if the callback returns, and does not wait for it once the transaction has failed. */
  async runCallback(callback: Callback): Promise<unknown> {
    const { signal } = this.#session;
    let value: unknown;
    try {
      value = await new Promise((resolve, reject) => {
        signal.throwIfAborted();
        signal.addEventListener('abort', () => reject(signal.reason));
        const tx = this.#statements();
        Promise.resolve(this.#scope.run(this, () => callback(tx))).then(resolve, reject);
      });
    } catch (error) {
      const finished = this.#finish('rollback');
      if (!signal.aborted) await finished;
      throw error;
    }
    await this.#finish('commit');
    return value;
  }

  open(): OpenTransaction {
    const { signal } = this.#session;
    const rollback = async (): Promise<void> => {
      if (!this.#isFinished) await this.#finish('rollback');
    };
    signal.addEventListener('abort', () => this.#scope.onEnded(this));
    return Object.assign(this.#statements(), {
      commit: () => (this.#isFinished ? Promise.reject(misused(ENDED)) : this.#finish('commit')),
      rollback,
      extend: (timeoutMs: number): void => {
        if (!(timeoutMs > 0)) throw badArgument('extend() takes a positive number of ms');
        this.#session.extend(timeoutMs);
      },
      within: <T>(work: () => T): T =>
        this.#isFinished || signal.aborted ? work() : this.#scope.run(this, work),
      [Symbol.asyncDispose]: rollback,
    });
  }

  #statements(): InteractiveTransaction {
    return statementsOf(this.#session.timeMs, 0, async (toSteps) => {
      const { signal } = this.#session;
      // A callback that retries in a loop must not block the event loop.
      if (signal.aborted) return rethrowLater(signal.reason);
      if (this.#isFinished) return rethrowLater(misused(ENDED));
      const steps = toSteps();
      return this.#inOrder(() => this.#session.run(steps));
    });
  }

  #finish(how: 'commit' | 'rollback'): Promise<void> {
    this.#isFinished = true;
    this.#scope.onEnded(this);
    return this.#inOrder(() => this.#session.finish(how));
  }

  #inOrder<T>(call: () => Promise<T>): Promise<T> {
    const result = this.#last.then(call);
    this.#last = result.catch(() => undefined);
    return result;
  }
}

function statementsOf(timeMs: number, depth: number, run: Run): InteractiveTransaction {
  const one = async (rows: 'execute' | 'first', sql: string, args: SqlArguments) =>
    toRunResult((await run(() => [stepOf({ sql, params: parametersOf(args) }, rows)]))[0]!);
  const executeBatch = (all: readonly (string | Statement)[]) => run(() => batchSteps(all));
  let isNested = false;
  const calls = {
    timeMs,
    run: (sql: string, ...args: SqlArguments) => one('execute', sql, args),
    all: async (sql: string, ...args: SqlArguments) => (await one('execute', sql, args)).rows,
    get: async (sql: string, ...args: SqlArguments) => (await one('first', sql, args)).rows[0],
    execute: async (statement: Statement) => (await run(() => [stepOf(statement)]))[0]!,
    batch: async (all: readonly Statement[]) => (await executeBatch(all)).map(toRunResult),
    executeBatch,
    exec: async (script: string) => void (await run(() => batchSteps(classifyScript(script)))),
    async transaction(callback: Callback): Promise<unknown> {
      if (typeof callback !== 'function') throw badArgument('tx.transaction() takes a callback');
      if (isNested) throw misused('a nested transaction is open: await it, or use its own tx');
      isNested = true;
      return runNested(timeMs, depth + 1, run, callback).finally(() => (isNested = false));
    },
  };
  return calls satisfies Record<keyof InteractiveTransaction, unknown> as InteractiveTransaction;
}

async function runNested(timeMs: number, depth: number, run: Run, callback: Callback) {
  const control = (verb: string) => run(() => [stepOf({ sql: `${verb} "level ${depth}"` })]);
  let isOpen = true;
  const runInside: Run = (steps) => (isOpen ? run(steps) : rethrowLater(misused(ENDED)));
  await control('SAVEPOINT');
  try {
    const value = await callback(statementsOf(timeMs, depth, runInside));
    isOpen = false;
    await control('RELEASE');
    return value;
  } catch (error) {
    isOpen = false;
    await Promise.allSettled([control('ROLLBACK TO'), control('RELEASE')]);
    throw error;
  }
}

function batchSteps(batch: readonly (string | Statement)[]): Step[] {
  if (!Array.isArray(batch)) throw badArgument(`the batch is ${kindOf(batch)}: pass an array`);
  return Array.from(batch, (statement: string | Statement, at) => {
    try {
      return stepOf(typeof statement === 'string' ? { sql: statement } : statement);
    } catch (error) {
      throw atStatement(error, at);
    }
  });
}

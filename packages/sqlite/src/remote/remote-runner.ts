import type { CallOptions } from '@bellwether/cluster';
import { type CallLink, withSteps } from '@bellwether/cluster/internal';
import { unknownFunction } from '../function-gate.ts';
import type { Placement } from '../open-replica.ts';
import { type Outbox, sessionWithPuts } from '../outbox/puts.ts';
import type { Runner } from '../queries.ts';
import { classify } from '../sql/classify.ts';
import { classifyCommand, type Command, callCodec, transactionCommand } from '../sql/commands.ts';
import { counterUseOf } from '../sql/counter-uses.ts';
import type { Caller, Counters } from '../sql/counters.ts';
import { valuesFor } from '../sql/parameters.ts';
import type { ReadMethod } from '../sql/reader.ts';
import { toRunResult } from '../sql/rows.ts';
import type { Outcome } from '../sql/writer.ts';
import { restoreThrown } from '../thrown.ts';
import type { Beginner, Session } from '../transactions/session.ts';
import type { QueryOptions, ResultSet, SqlParameters, TimeLimits } from '../types.ts';
import type { WriteOptions } from '../writes/write-queue.ts';
import type { Begun, Reply, Request } from './messages.ts';
import { remoteOutbox } from './remote-outbox.ts';
import { RemoteSession } from './remote-session.ts';

type CallKind = Parameters<CallLink['call']>[0];

const WAIT = { what: 'waiting for the write lock', afterwards: 'nothingHappens' } as const;

/** Runs a script's statements on a replica. */
export class RemoteRunner implements Runner {
  readonly #link: CallLink;
  readonly #timeoutMs: number | undefined;
  readonly #limits: TimeLimits;
  readonly #outbox: Outbox;
  #seen = 0;
  /**
   * Set until the last transaction has ended. Writes wait for it here, because they could take all of
   * the connection's places for running calls, and leave none for the transaction's statements.
   */
  #transactions: Promise<unknown> | undefined;
  #waiters = 0;

  /** The timeout and the limits apply to calls that have none of their own. */
  constructor(link: CallLink, { app, name, requestTimeoutMs }: Placement, limits: TimeLimits) {
    this.#limits = limits;
    this.#link = link;
    this.#timeoutMs = requestTimeoutMs;
    this.#outbox = remoteOutbox((request) => this.call('read', request, {}), app!, name!);
  }

  /** The highest index in any reply. */
  get seen(): number {
    return this.#seen;
  }

  async read(
    method: ReadMethod,
    sql: string,
    params: SqlParameters | undefined,
    options: QueryOptions,
  ): Promise<unknown> {
    const values = valuesFor(classify(sql).placeholders, params);
    const type = method === 'get' ? 'get' : 'execute';
    const { consistency = 'linearizable' } = options;
    const value = await this.call(
      'read',
      { type, sql, values, consistency, seen: this.#seen, limits: this.#limitsOf(options) },
      options,
    );
    return method === 'all' ? toRunResult(value as ResultSet).rows : value;
  }

  needsCounters(command: Command): boolean {
    return counterUseOf(classifyCommand(command), undefined).needed.length > 0;
  }

  async write(command: Command, options: QueryOptions, counters: Counters): Promise<Outcome> {
    const limits = this.#limitsOf(options);
    const request = {
      type: 'write',
      command: callCodec.encode(command),
      limits,
      counters,
    } as const;
    if (this.#transactions !== undefined) await this.#waitFor(this.#transactions, options);
    const reply = await this.#exchange('write', request, options);
    return { ok: true, value: reply.value, counters: reply.counters };
  }

  transaction(
    name: string,
    args: unknown[],
    options: QueryOptions,
    caller: Caller,
  ): Promise<Outcome> {
    if (typeof name !== 'string') throw unknownFunction(name, []);
    return this.write(transactionCommand(name, args), options, caller.counters);
  }

  async begin(options: QueryOptions, { caller, hasWaitingWrites }: Beginner): Promise<Session> {
    const earlier = this.#transactions;
    let onEnded!: () => void;
    const all = Promise.all([earlier, new Promise<void>((resolve) => (onEnded = resolve))]).then(
      () => {
        if (this.#transactions === all) this.#transactions = undefined;
        return undefined;
      },
    );
    this.#transactions = all;
    try {
      if (earlier !== undefined) await this.#waitFor(earlier, options);
      const { timeoutMs = this.#timeoutMs } = options;
      const request = {
        type: 'begin',
        limits: this.#limitsOf(options),
        timeoutMs,
        counters: caller?.counters,
      } as const;
      const begun = (await this.call('read', request, options)) as Begun;
      const session = new RemoteSession(begun, options, {
        call: (...args) => this.call(...args),
        hasWaiters: () => this.#waiters > 0 || hasWaitingWrites(),
        onEnded,
      });
      return sessionWithPuts(session, this.#outbox);
    } catch (error) {
      onEnded();
      throw error;
    }
  }

  #waitFor(ended: Promise<unknown>, { signal, timeoutMs = this.#timeoutMs }: CallOptions) {
    this.#waiters += 1;
    return withSteps(WAIT, { signal, timeoutMs }, () => ended).finally(() => (this.#waiters -= 1));
  }

  #limitsOf(options: TimeLimits): TimeLimits {
    const { statementTimeoutMs, transactionTimeoutMs } = { ...this.#limits, ...options };
    return { statementTimeoutMs, transactionTimeoutMs };
  }

  async call(kind: CallKind, request: Request, options: CallOptions): Promise<unknown> {
    return (await this.#exchange(kind, request, options)).value;
  }

  async #exchange(
    kind: CallKind,
    request: Request,
    { signal, timeoutMs = this.#timeoutMs, fence }: WriteOptions,
  ): Promise<Reply> {
    const options = { signal, timeoutMs, fence: kind === 'write' ? fence : undefined };
    const reply = (await this.#link.call(kind, request, options)) as Reply;
    this.#seen = Math.max(this.#seen, reply.index);
    if (reply.thrown !== undefined) throw restoreThrown(reply.thrown);
    return reply;
  }
}

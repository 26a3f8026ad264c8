import type { CallOptions } from '@bellwether/cluster';
import type { CallLink } from '@bellwether/cluster/internal';
import { unknownFunction } from '../function-gate.ts';
import type { ReadMethod, Runner } from '../queries.ts';
import { classify } from '../sql/classify.ts';
import { type Command, commandCodec, transactionCommand } from '../sql/commands.ts';
import { valuesFor } from '../sql/parameters.ts';
import { toRunResult } from '../sql/rows.ts';
import type { Outcome } from '../sql/writer.ts';
import type { QueryOptions, ResultSet, SqlParameters } from '../types.ts';
import { type Reply, type Request, restoreThrown } from './messages.ts';

/** Runs a script's statements on a replica. */
export class RemoteRunner implements Runner {
  readonly #link: CallLink;
  readonly #timeoutMs: number | undefined;
  #seen = 0;

  /** @param timeoutMs for calls that have none of their own */
  constructor(link: CallLink, timeoutMs: number | undefined) {
    this.#link = link;
    this.#timeoutMs = timeoutMs;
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
      { type, sql, values, consistency, seen: this.#seen },
      options,
    );
    return method === 'all' ? toRunResult(value as ResultSet).rows : value;
  }

  async write(command: Command, options: CallOptions): Promise<Outcome> {
    const request = { type: 'write', command: commandCodec.encode(command) } as const;
    return { ok: true, value: await this.call('write', request, options) };
  }

  transaction(name: string, args: unknown[], options: CallOptions): Promise<Outcome> {
    if (typeof name !== 'string') throw unknownFunction(name, []);
    return this.write(transactionCommand(name, args), options);
  }

  async call(
    kind: Parameters<CallLink['call']>[0],
    request: Request,
    { signal, timeoutMs = this.#timeoutMs }: CallOptions,
  ): Promise<unknown> {
    const reply = (await this.#link.call(kind, request, { signal, timeoutMs })) as Reply;
    this.#seen = Math.max(this.#seen, reply.index);
    if (reply.thrown !== undefined) throw restoreThrown(reply.thrown);
    return reply.value;
  }
}

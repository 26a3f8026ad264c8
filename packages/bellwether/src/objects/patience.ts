import type { Client } from '@bellwether/client';
import { retry } from '@bellwether/client/internal';
import type { AppContext } from './context.ts';

/**
 * A process's second session, which has a long timeout and no lease. Cron jobs and queue items
 * belong to it, and so outlast a network outage that ends the first.
 */
export class Patience {
  readonly #context: Pick<AppContext, 'client' | 'reportError'>;
  #connect: (() => Client | undefined) | undefined;
  #opened: Client | undefined;

  /** @param connect without a second client, the first one serves */
  constructor(
    context: Pick<AppContext, 'client' | 'reportError'>,
    connect?: () => Client | undefined,
  ) {
    this.#context = context;
    this.#connect = connect;
    context.client.on('state', (state) => void (state === 'closed' && this.close()));
  }

  /** The first use opens the session, so that a program that holds nothing has none. */
  get client(): Client {
    return (this.#opened ??= this.#open()) ?? this.#context.client;
  }

  /** For locks and singletons. Only a replica's first session is long, because a lease guards it. */
  get forLocks(): Client {
    const { client } = this.#context;
    return client.runtime.hasOneServer === true ? client : this.client;
  }

  get opened(): Client | undefined {
    return this.#opened;
  }

  /** True if the two sessions may be served by different servers, one of which may lag. */
  get mayDiffer(): boolean {
    return this.#opened !== undefined && this.#opened.runtime.hasOneServer !== true;
  }

  /** Lets the program, which uses the first session, see every write that the second has seen. */
  async catchUp(signal?: AbortSignal): Promise<void> {
    const { client } = this.#context;
    if (this.mayDiffer) await retry(client, () => client.sync('/', { signal }), signal);
  }

  async close(): Promise<void> {
    this.#connect = undefined;
    await this.#opened?.close();
  }

  #open(): Client | undefined {
    const { client: first } = this.#context;
    const client = this.#connect?.();
    client?.follow(first);
    client?.connected().catch((error: unknown) => {
      // A server's limit of connections may admit only the first.
      const isAlone = first.state === 'connected' && this.#connect !== undefined;
      if (isAlone) this.#context.reportError(error, 'the session for jobs and locks');
    });
    return client;
  }
}

import type { Change } from '@bellwether/simulator/oracle';
import zookeeper, { type Client } from 'node-zookeeper-client';
import type { ClientRecorder } from '../wire/client-recorder.ts';
import { Relay } from '../wire/relay.ts';
import type { Target } from '../wire/target.ts';
import type { ClientAdapter } from './client-adapter.ts';

export interface ThirdPartyAdapterOptions {
  readonly targets: readonly Target[];
  readonly sessionTimeoutMs: number;
}

/** ZooKeeper's clients leave a server after this share of the session timeout without data. */
const SILENT_SHARE = 2 / 3;
const SPIN_DELAY_MS = 200;
const CLOSE_MS_MAX = 2_000;

/**
 * Drives the third-party node-zookeeper-client through a recording relay. It sets no watches,
 * because when a connection ends, the library and the relay may have seen different events.
 */
export class ThirdPartyAdapter implements ClientAdapter {
  readonly kind = 'node-zookeeper-client';
  readonly canWatch = false;
  readonly acknowledged = new Set<string>();
  readonly problems: readonly string[] = [];
  readonly #recorder: ClientRecorder;
  readonly #options: ThirdPartyAdapterOptions;
  #client: Client | undefined;
  /** Each client has its own relay, so that an abandoned one cannot reconnect. */
  #relay: Relay | undefined;
  /** Counted per client, because the unsent requests of an abandoned one are never answered. */
  #unanswered = { count: 0 };
  #isOver = false;

  constructor(recorder: ClientRecorder, options: ThirdPartyAdapterOptions) {
    this.#recorder = recorder;
    this.#options = options;
    void this.#connect();
  }

  get isOpen(): boolean {
    return this.#client?.getState() === zookeeper.State.SYNC_CONNECTED;
  }

  get pending(): number {
    return this.#unanswered.count;
  }

  write(changes: readonly Change[]): void {
    const [first] = changes;
    if (first === undefined) return;
    const done = this.#answer(() => this.acknowledged.add(first.value));
    if (changes.length === 1) return this.#writeOne(first, done);
    let transaction = this.#client!.transaction();
    for (const { path, value, expectedVersion } of changes) {
      transaction = transaction.setData(path, Buffer.from(value), expectedVersion);
    }
    transaction.commit(done);
  }

  read(path: string, _watch: 'watch' | 'none', onRead: (version: number) => void): void {
    const done = this.#answer<[Buffer, { readonly version: number }]>((_data, stat) => {
      onRead(stat.version);
    });
    this.#client!.getData(path, done);
  }

  /** The library has no sync. */
  readNewest(path: string, onRead: (version: number) => void): void {
    this.read(path, 'none', onRead);
  }

  exists(path: string): void {
    this.#client!.exists(path, this.#answer());
  }

  list(path: string): void {
    this.#client!.getChildren(path, this.#answer());
  }

  renew(): void {
    void this.#closeClient().then(() => (this.#isOver ? undefined : this.#connect()));
  }

  abandon(): void {
    this.#isOver = true;
    this.#relay?.close();
    this.#client?.close();
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await this.#closeClient();
  }

  async #connect(): Promise<void> {
    this.#relay?.close();
    const relay = new Relay(this.#recorder, this.#options.sessionTimeoutMs * SILENT_SHARE);
    this.#relay = relay;
    const servers = await relay.listen(this.#options.targets);
    if (this.#isOver) return relay.close();
    const client = zookeeper.createClient(servers.join(','), {
      sessionTimeout: this.#options.sessionTimeoutMs,
      spinDelay: SPIN_DELAY_MS,
      // A retry after a connection loss could apply a write twice.
      retries: 0,
    });
    this.#client = client;
    this.#unanswered = { count: 0 };
    client.on('expired', () => {
      if (!this.#isOver && this.#client === client) void this.#connect();
    });
    client.connect();
  }

  /** Resolves when the server has replied, or after a timeout. */
  async #closeClient(): Promise<void> {
    const client = this.#client;
    this.#client = undefined;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, CLOSE_MS_MAX);
      client?.once('disconnected', () => {
        clearTimeout(timer);
        resolve();
      });
      client?.close();
    });
    this.#relay?.close();
  }

  #writeOne(change: Change, done: (error: Error | null) => void): void {
    const client = this.#client!;
    const { action, path, value, expectedVersion, kind } = change;
    const { PERSISTENT, PERSISTENT_SEQUENTIAL, EPHEMERAL } = zookeeper.CreateMode;
    const modes = {
      persistent: PERSISTENT,
      sequential: PERSISTENT_SEQUENTIAL,
      ephemeral: EPHEMERAL,
    };
    switch (action) {
      case 'create':
        return client.create(path, Buffer.from(value), modes[kind], done);
      case 'set':
        return client.setData(path, Buffer.from(value), expectedVersion, done);
      case 'delete':
        return client.remove(path, expectedVersion, done);
      default:
        action satisfies never;
    }
  }

  /** Returns a callback for one request. Errors are left to the recorder. */
  #answer<T extends readonly unknown[]>(
    onDone: (...result: T) => void = () => undefined,
  ): (error: Error | null, ...result: T) => void {
    const unanswered = this.#unanswered;
    unanswered.count += 1;
    return (error, ...result) => {
      unanswered.count -= 1;
      if (error === null || error === undefined) onDone(...result);
    };
  }
}

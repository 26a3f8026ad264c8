import { setTimeout as sleep } from 'node:timers/promises';
import { Client, isClientError } from '@bellwether/client';
import type { RandomSource } from '@bellwether/simulator';
import { ClientRecorder } from '../wire/client-recorder.ts';
import type { History } from '../wire/history.ts';
import type { Target } from '../wire/target.ts';
import { RecordedRuntime } from '../wire/recorded-runtime.ts';
import {
  ACT_INTERVAL_MS,
  FOREIGN_CLIENTS,
  OWN_CLIENTS,
  REPLACE_MS,
  SESSION_MS_MAX,
  SESSION_MS_MIN,
} from '../limits.ts';
import { ChaosClient } from './chaos-client.ts';
import { ThirdPartyAdapter } from './third-party-adapter.ts';
import { OwnAdapter } from './own-adapter.ts';
import type { Paths } from './paths.ts';

const SETUP_CLIENT = 1;
const SETUP_MS_MAX = 20_000;
const RETRY_MS = 50;

export interface ClientPoolOptions {
  readonly targets: readonly Target[];
  readonly paths: Paths;
  readonly history: History;
  readonly random: RandomSource;
}

/** All clients of one round. Some crash and are replaced by new ones that use the same library. */
export class ClientPool {
  readonly #options: ClientPoolOptions;
  readonly #random: RandomSource;
  readonly #servers: string;
  #clients: ChaosClient[] = [];
  readonly #gone: ChaosClient[] = [];
  #newest = SETUP_CLIENT;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: ClientPoolOptions) {
    this.#options = options;
    this.#random = options.random;
    this.#servers = options.targets.map(({ host, port }) => `${host}:${port}`).join(',');
  }

  /** Creates the shared znodes, then starts the clients. */
  async start(): Promise<void> {
    await this.#createSharedZnodes();
    for (let i = 0; i < OWN_CLIENTS; i++) this.#add('own');
    for (let i = 0; i < FOREIGN_CLIENTS; i++) this.#add('foreign');
    this.#replaceSoon();
  }

  /** Stops replacing clients. */
  settle(): void {
    clearTimeout(this.#timer);
  }

  /** See ChaosClient.finish. Returns an empty list when all clients are done. */
  finish(): readonly string[] {
    return this.#clients.map((client) => client.finish()).filter((text) => text !== undefined);
  }

  /** Lists unexpected library errors, and acknowledged writes that no server confirmed. */
  problems(): readonly string[] {
    const acknowledged = new Set<string>();
    for (const record of this.#options.history.records) {
      if (record.type !== 'write' || record.outcome !== 'done' || record.error !== 0) continue;
      for (const { value } of record.changes) acknowledged.add(value);
    }
    return [...this.#clients, ...this.#gone].flatMap(({ id, adapter }) => {
      const unfounded = [...adapter.acknowledged].filter(
        (value) => value !== '' && !acknowledged.has(value),
      );
      const who = `client ${id} (${adapter.kind})`;
      return [
        ...adapter.problems.map((problem) => `${who}: ${problem}`),
        ...unfounded.map(
          (value) => `${who} says that ${value} was written, but no server confirmed it`,
        ),
      ];
    });
  }

  /** Closes all open sessions. */
  async end(): Promise<void> {
    this.settle();
    await Promise.all(this.#clients.map(({ adapter }) => adapter.end()));
  }

  /** Abandons all clients immediately. */
  drop(): void {
    this.settle();
    for (const client of this.#clients) client.abandon();
  }

  async #createSharedZnodes(): Promise<void> {
    const { paths, history, random } = this.#options;
    const recorder = new ClientRecorder(history, SETUP_CLIENT);
    const runtime = new RecordedRuntime(recorder, () => random.next());
    const client = new Client(this.#servers, { runtime });
    const untilMs = performance.now() + SETUP_MS_MAX;
    for (const path of [...paths.registers, paths.queue, paths.ephemerals]) {
      // Each attempt writes a different value, since one whose reply was lost may have succeeded.
      for (let attempt = 1; ; attempt += 1) {
        try {
          await client.create(path, `${path} ${attempt}`);
          break;
        } catch (error) {
          if (isClientError(error, 'nodeExists')) break;
          if (performance.now() > untilMs) throw error;
          await sleep(RETRY_MS);
        }
      }
    }
    await client.close();
    recorder.end();
  }

  #add(kind: 'own' | 'foreign'): void {
    const { targets, paths, history } = this.#options;
    const id = ++this.#newest;
    const random = this.#random.fork(`client ${id}`);
    const recorder = new ClientRecorder(history, id);
    const sessionTimeoutMs = random.between(SESSION_MS_MIN, SESSION_MS_MAX);
    const draws = random.fork('library');
    const adapter =
      kind === 'foreign'
        ? new ThirdPartyAdapter(recorder, { targets: draws.shuffled(targets), sessionTimeoutMs })
        : new OwnAdapter(recorder, {
            servers: this.#servers,
            keys: targets[0]?.keys,
            sessionTimeoutMs,
            random: () => draws.next(),
          });
    const client = new ChaosClient(id, adapter, { paths, random, intervalMs: ACT_INTERVAL_MS });
    this.#clients.push(client);
    client.start();
  }

  #replaceSoon(): void {
    this.#timer = setTimeout(() => {
      const leaving = this.#random.pick(this.#clients);
      this.#clients = this.#clients.filter((client) => client !== leaving);
      this.#gone.push(leaving);
      leaving.abandon();
      this.#add(leaving.adapter.canWatch ? 'own' : 'foreign');
      this.#replaceSoon();
    }, this.#random.exponential(REPLACE_MS));
  }
}

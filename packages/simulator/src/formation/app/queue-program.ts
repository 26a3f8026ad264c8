import type { App } from 'bellwether/internal';
import type { SimulatedReplica } from '../simulated-replica.ts';
import type { BadJobs } from './bad-jobs.ts';
import type { Bystander } from './bystander.ts';
import { CLUSTER_CONCURRENCY, type Item, type ItemLedger, QUEUES } from './item-ledger.ts';
import { pause } from './pause.ts';
import { type Held, heldOf } from './promises.ts';
import type { SimulatedProcess } from './simulated-process.ts';

const WORK = { concurrency: 2, backoffMs: 200, timeoutMs: 2_000 };
const RUN_MS = [0, 0, 20, 300, 1_200];
/** For each replica, so that the load is the same at any size. */
const PUT_INTERVAL_MS = 1_500;
const FAILED_MAX = 1_000;

const pick = <T>(choices: readonly T[]): T => choices[Math.floor(Math.random() * choices.length)]!;

export interface QueueProgramParts {
  readonly id: string;
  readonly replica: SimulatedReplica;
  readonly ledger: ItemLedger;
  readonly process: SimulatedProcess;
  readonly badJobs: BadJobs;
  readonly bystander: Bystander;
}

/** One replica's producers and consumers. */
export class QueueProgram {
  readonly #app: App;
  readonly #parts: QueueProgramParts;
  #puts = 0;

  constructor(app: App, parts: QueueProgramParts) {
    this.#app = app;
    this.#parts = parts;
    for (const name of QUEUES) {
      const clusterConcurrency = name === 'limited' ? CLUSTER_CONCURRENCY : undefined;
      app.queue<Item>(name).work((job) => this.#run(job.value, heldOf(job), job.attempt), {
        ...WORK,
        clusterConcurrency,
      });
    }
    app.queue<Item>('long').work((job) => this.#run(job.value, heldOf(job), job.attempt));
  }

  /** Puts one item or several, and pauses. */
  async produce(): Promise<void> {
    const { replica, ledger } = this.#parts;
    const name = pick(QUEUES);
    if (Math.random() < 0.7) await this.put({ queue: name });
    else {
      const items = Array.from({ length: 3 }, () => this.#draw({ queue: name }));
      const acknowledgements = items.map((item) => ledger.onPut(replica, item));
      await this.#app
        .queue(name)
        .putMany(items.map((value) => Object.assign(optionsOf(value), { value })));
      for (const acknowledge of acknowledgements) acknowledge();
    }
    await pause(2 * Math.random() * PUT_INTERVAL_MS * Math.max(1, this.#app.members.list().length));
  }

  /** An item with a key is put twice. */
  async put(given: Partial<Item>): Promise<void> {
    const item = this.#draw(given);
    const [queue, options] = [this.#app.queue<Item>(item.queue), optionsOf(item)];
    const acknowledge = this.#parts.ledger.onPut(this.#parts.replica, item);
    await queue.put(item, options);
    acknowledge();
    if (options.key !== undefined) await queue.put({ ...item, isDuplicate: true }, options);
  }

  /** Consumes one item without a worker. */
  async consume(signal: AbortSignal): Promise<void> {
    const queue = this.#app.queue<Item>('mixed');
    const run = (taken: Awaited<ReturnType<typeof queue.take>>): Promise<void> =>
      this.#run(taken.value, heldOf(taken));
    if (Math.random() < 0.5) return queue.use(run, { signal });
    const taken = await queue.take({ signal });
    await run(taken).then(
      () => taken.complete(),
      () => taken.release(),
    );
  }

  async failedIds(): Promise<string[]> {
    const lists = await Promise.all(
      QUEUES.map((name) => this.#app.queue<Item>(name).failed({ limit: FAILED_MAX })),
    );
    return lists.flat().map(({ value }) => value.id);
  }

  /** Describes the items that are neither done nor failed. If there are none, checks the ledger. */
  async audit(): Promise<string | undefined> {
    for (const name of QUEUES) {
      const { waiting, running, delayed, suspects } = await this.#app.queue(name).status();
      if (waiting + running + delayed + suspects === 0) continue;
      return `${name} has ${JSON.stringify({ waiting, running, delayed, suspects })}`;
    }
    this.#parts.ledger.onDrained(this.#parts.replica, await this.failedIds());
    return undefined;
  }

  #draw(given: Partial<Item>): Item {
    const isBad = Math.random() < 0.25;
    return {
      id: `${this.#parts.id}.${this.#puts++}`,
      queue: pick(QUEUES),
      behaviour: isBad
        ? pick(['throws', 'throws', 'throws-once', 'throws-once', 'hangs'])
        : 'succeeds',
      attempts: pick([1, 2, 2, 3]),
      delayMs: pick([0, 0, 0, 100, 2_000]),
      ...given,
    };
  }

  async #run(item: Item, held: Held, attempt?: number): Promise<void> {
    const { replica, process, ledger, badJobs, bystander } = this.#parts;
    const { client } = this.#app.context.patience;
    const [path, { sessionNumber }] = [process.latest?.path, client];
    const { behaviour } = item;
    if (!held.isHeld()) throw new Error('the item is lost');
    const onEnd = ledger.onRun(replica, item, held, attempt);
    try {
      if (behaviour === 'crashes') await badJobs.run('crashing-item', process, path);
      else if (behaviour === 'blocks') await badJobs.run('blocking-item', process, path);
      else if (behaviour === 'lasts') {
        bystander.onRun(process, held);
        while (!bystander.isFinished && !held.signal.aborted) await pause(500);
      }
      // Only a worker has a timeout.
      else if (behaviour === 'hangs' && attempt !== undefined)
        await pause(3 * WORK.timeoutMs, pick([held.signal, undefined]));
      else await pause(pick(RUN_MS), pick([held.signal, undefined]));
      if (behaviour === 'throws' || (behaviour === 'throws-once' && attempt === 1)) {
        const isAlive = () =>
          !replica.thread.isDead && !process.hasFailed && client.sessionNumber === sessionNumber;
        const isSafe = () => replica.clock.nowMs() < thrownMs + client.sessionTimeoutMs / 2;
        const thrownMs = replica.clock.nowMs();
        if (held.isHeld() && !held.signal.aborted)
          ledger.onError(item, () => isAlive() && isSafe());
        throw new Error('a bad item');
      }
      // A worker must notice by itself that the function returned after an abort.
      if (attempt === undefined) held.signal.throwIfAborted();
      if (!held.signal.aborted) ledger.onSuccess(item);
    } finally {
      onEnd();
    }
  }
}

function optionsOf({ id, attempts, delayMs }: Item) {
  return { attempts, delayMs, key: pick([id, undefined]), priority: pick([1, 100, 100]) };
}

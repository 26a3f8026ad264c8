import { asSeenBy } from '../../event-loops.ts';
import type { Deployment } from '../deployment.ts';
import type { SimulatedReplica } from '../simulated-replica.ts';
import type { Held, Promises } from './promises.ts';

/** `mixed` has workers beside consumers that call `use` and `take`. `limited` has only workers. */
export const QUEUES = ['mixed', 'limited'] as const;
/** `long` has one item at most, and its workers have no timeout. */
export type QueueName = (typeof QUEUES)[number] | 'long';
export const CLUSTER_CONCURRENCY = 2;

/** The replicas' clocks drift, and they follow the cluster's time only roughly. */
const EARLY_MS_MAX = 500;

/** The value of an item, which tells its consumer what to do. */
export interface Item {
  readonly id: string;
  readonly queue: QueueName;
  readonly behaviour:
    'succeeds' | 'throws' | 'throws-once' | 'hangs' | 'blocks' | 'crashes' | 'lasts';
  readonly attempts: number;
  readonly delayMs: number;
  /** Marks the second put with a key. */
  readonly isDuplicate?: true;
}

interface Entry {
  readonly putMs: number;
  /** Only a cluster with this history must remember the item's key and attempts. */
  readonly history: string | undefined;
  isAcknowledged: boolean;
  hasSucceeded: boolean;
  /** The number of the latest attempt that a worker has started. */
  attempt: number;
  /** For each run that threw: whether the cluster is sure to count that. */
  readonly errors: (() => boolean)[];
  fencingToken: number;
}

interface Run extends Held {
  readonly item: Item;
  readonly replica: SimulatedReplica;
}

/** Checks the promises of the queues against what their producers and consumers report. */
export class ItemLedger {
  readonly #deployment: Deployment;
  readonly #promises: Promises;
  readonly #entries = new Map<string, Entry>();
  readonly #runs = new Set<Run>();

  constructor(deployment: Deployment, promises: Promises) {
    this.#deployment = deployment;
    this.#promises = promises;
  }

  /** Returns the function to call when the put is acknowledged. */
  onPut(replica: SimulatedReplica, item: Item): () => void {
    const unstarted = () => ({
      history: this.#promises.historyOf(replica),
      attempt: 0,
      errors: [],
      fencingToken: 0,
    });
    const putMs = this.#deployment.world.nowMs;
    const entry = { ...unstarted(), putMs, isAcknowledged: false, hasSucceeded: false };
    this.#entries.set(item.id, entry);
    return () => {
      replica.note(`has put ${JSON.stringify(item)}`);
      entry.isAcknowledged = true;
      // A put that outlasts its cluster belongs to the one that acknowledges it.
      if (entry.history !== this.#promises.historyOf(replica)) Object.assign(entry, unstarted());
    };
  }

  /**
   * Returns the function to call when the run's function ends.
   *
   * @param attempt undefined for `use` and `take`
   */
  onRun(replica: SimulatedReplica, item: Item, held: Held, attempt?: number): () => void {
    replica.note(`runs ${item.id} of ${item.queue}, which ${item.behaviour}: attempt ${attempt}`);
    const { fencingToken, signal, isHeld } = held;
    const run = { fencingToken, signal, isHeld, item, replica };
    const entry = this.#entries.get(item.id)!;
    this.#checkOtherRuns(run);
    if (entry.history === this.#promises.historyOf(replica)) this.#checkStart(entry, run, attempt);
    this.#runs.add(run);
    return () => this.#runs.delete(run);
  }

  onSuccess({ id }: Item): void {
    this.#entries.get(id)!.hasSucceeded = true;
  }

  onError({ id }: Item, isCounted: () => boolean): void {
    this.#entries.get(id)!.errors.push(isCounted);
  }

  hasSucceeded(id: string): boolean {
    return this.#entries.get(id)?.hasSucceeded === true;
  }

  /** The replica has found the queues empty, except for these failed items. */
  onDrained(replica: SimulatedReplica, failedIds: readonly string[]): void {
    const history = this.#promises.historyOf(replica);
    for (const [id, entry] of this.#entries) {
      if (!entry.isAcknowledged || entry.history !== history) continue;
      if (entry.hasSucceeded || failedIds.includes(id)) continue;
      this.#promises.fail('itemsKept', `${id} is neither done nor failed`);
    }
  }

  #checkOtherRuns({ item, replica }: Run): void {
    const deployment = this.#deployment;
    const others = [...this.#runs]
      .filter((it) => it.item.queue === item.queue && !it.replica.thread.isDead)
      .filter((it) => !deployment.isSplit || it.replica.cluster === replica.cluster)
      .filter((it) => asSeenBy(deployment, it.replica, it.isHeld));
    const rival = others.find((it) => it.item.id === item.id);
    if (rival !== undefined) {
      this.#promises.fail('oneHolder', `${rival.replica.name} still holds ${item.id}`);
    } else if (item.queue === 'limited' && others.length >= CLUSTER_CONCURRENCY) {
      const ids = others.map((it) => it.item.id).join(', ');
      this.#promises.fail('queueOptions', `${item.id} exceeds clusterConcurrency beside ${ids}`);
    }
  }

  #checkStart(entry: Entry, { item, fencingToken }: Run, attempt: number | undefined): void {
    const { world, settings } = this.#deployment;
    const fail = (what: string): void => this.#promises.fail('queueOptions', `${item.id} ${what}`);
    const earlyMs = entry.putMs + item.delayMs - world.nowMs;
    if (earlyMs > EARLY_MS_MAX && !settings.hasWrongClocks) fail(`runs ${earlyMs} ms early`);
    if (item.isDuplicate) fail('was added twice with one key');
    if (fencingToken <= entry.fencingToken) {
      this.#promises.fail(
        'risingTokens',
        `${item.id} has token ${fencingToken} after ${entry.fencingToken}`,
      );
    }
    entry.fencingToken = fencingToken;
    if (attempt === undefined) return;
    if (attempt <= entry.attempt) fail(`has attempt ${attempt} after ${entry.attempt}`);
    const errors = entry.errors.filter((isCounted) => isCounted()).length;
    if (errors >= item.attempts)
      fail(`runs after ${errors} errors, with ${item.attempts} attempts`);
    entry.attempt = attempt;
  }
}

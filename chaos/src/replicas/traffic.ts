import { setTimeout as sleep } from 'node:timers/promises';
import type { RandomSource } from '@bellwether/simulator';
import { nowMs } from './events.ts';
import type { Pod } from './pod.ts';

const USERS = 4;
/** Every replica applies every write, and here all share the machine's processors. */
const PAUSE_MS_PER_REPLICA = 15;
const LOCKS = 3;

interface State {
  readonly orders: readonly string[];
  readonly visits: number;
}

export interface TrafficOptions {
  readonly pods: () => readonly Pod[];
  readonly random: RandomSource;
  /** A request has failed, which is allowed only while a pod is being killed. */
  readonly onFailed: (text: string) => void;
  /** An answer is wrong. */
  readonly onProblem: (text: string) => void;
}

/** Users whose requests a load balancer sends to random ready pods, without retries. */
export class Traffic {
  answered = 0;
  failed = 0;
  /** The longest requests since the caller last reset this. */
  slowestMs = { write: 0, lock: 0 };
  readonly #options: TrafficOptions;
  readonly #orders: string[] = [];
  readonly #counts = new Set<number>();
  readonly #inFlight = new Set<Promise<void>>();
  readonly #users: readonly Promise<void>[];
  #visitsSent = 0;
  #ordersSent = 0;
  #isStopped = false;

  constructor(options: TrafficOptions) {
    this.#options = options;
    this.#users = Array.from({ length: USERS }, () => this.#use());
  }

  get acknowledgedWrites(): number {
    return this.#orders.length + this.#counts.size;
  }

  /** Waits for the requests that are in flight now. */
  async drain(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  /** Checks that the pod has every write that was acknowledged before this call. */
  async audit(pod: Pod): Promise<void> {
    const { onProblem } = this.#options;
    const orders = [...this.#orders];
    const visitsMin = [...this.#counts].reduce((max, count) => Math.max(max, count), 0);
    const state = await pod.call<State>('GET', '/state');
    const present = new Set(state.orders);
    const lost = orders.filter((key) => !present.has(key));
    if (lost.length > 0) onProblem(`${pod.name} lacks ${lost.length} orders, such as ${lost[0]}`);
    if (state.visits >= visitsMin && state.visits <= this.#visitsSent) return;
    onProblem(`${pod.name} counts ${state.visits} visits, not ${visitsMin} to ${this.#visitsSent}`);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#users);
  }

  async #use(): Promise<void> {
    while (!this.#isStopped) {
      const request = this.#request();
      this.#inFlight.add(request);
      await request;
      this.#inFlight.delete(request);
      await sleep(PAUSE_MS_PER_REPLICA * Math.max(1, this.#options.pods().length));
    }
  }

  async #request(): Promise<void> {
    const { pods, random, onFailed } = this.#options;
    const ready = pods().filter(({ isReady }) => isReady);
    const beganMs = nowMs();
    const pod = ready.length === 0 ? undefined : random.pick(ready);
    const operation = random.pick(['order', 'visit', 'invoice'] as const);
    try {
      if (pod === undefined) throw new Error(`no pod is ready (${pods()[0]?.condition})`);
      if (operation === 'order') await this.#order(pod);
      else if (operation === 'visit') await this.#visit(pod);
      else await pod.call('POST', `/invoices/${random.below(LOCKS)}`);
      this.answered += 1;
      const kind = operation === 'invoice' ? 'lock' : 'write';
      this.slowestMs[kind] = Math.max(this.slowestMs[kind], nowMs() - beganMs);
    } catch (error) {
      this.failed += 1;
      onFailed(`${operation} at ${pod?.name ?? 'the service'}: ${(error as Error).message.trim()}`);
    }
  }

  async #order(pod: Pod): Promise<void> {
    const key = `order-${(this.#ordersSent += 1)}`;
    const { own } = await pod.call<{ own: boolean }>('POST', `/orders/${key}`);
    this.#orders.push(key);
    if (!own) this.#options.onProblem(`${pod.name} did not read its own write of ${key}`);
  }

  async #visit(pod: Pod): Promise<void> {
    this.#visitsSent += 1;
    const { count } = await pod.call<{ count: number }>('POST', '/visits');
    if (this.#counts.has(count)) this.#options.onProblem(`the counter returned ${count} twice`);
    this.#counts.add(count);
  }
}

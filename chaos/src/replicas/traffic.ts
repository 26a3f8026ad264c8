import { setTimeout as sleep } from 'node:timers/promises';
import type { RandomSource } from '@bellwether/simulator';
import { nowMs } from './events.ts';
import type { Items } from './items.ts';
import type { Replica } from './replica.ts';

const USERS = 4;
/** Multiplied by the square of the size: all replicas apply each write on the same processors. */
const PAUSE_MS = 12;
const LOCKS = 3;

interface State {
  readonly orders: readonly string[];
  readonly visits: number;
  readonly shop?: { readonly paid: readonly string[]; readonly lostSeats: number };
}

interface Acknowledged<Value> {
  readonly value: Value;
  readonly atMs: number;
}

export interface TrafficOptions {
  readonly replicas: () => readonly Replica[];
  readonly items: Items;
  readonly random: RandomSource;
  /** Adds large writes, so that logs are compacted and histories fill up. */
  readonly hasUploads: boolean;
  /** A request has failed, which only a fault excuses. */
  readonly onFailed: (text: string) => void;
  /** An answer is wrong. */
  readonly onProblem: (text: string) => void;
}

/** Users whose requests a load balancer sends to random ready replicas, without retries. */
export class Traffic {
  answered = 0;
  failed = 0;
  acknowledgedWrites = 0;
  paidBookings = 0;
  /** The longest requests since the caller last reset this. */
  slowestMs = { write: 0, lock: 0 };
  readonly items: Items;
  readonly #options: TrafficOptions;
  #orders: Acknowledged<string>[] = [];
  #bookings: Acknowledged<string>[] = [];
  #counts: Acknowledged<number>[] = [];
  readonly #inFlight = new Set<Promise<void>>();
  readonly #users: readonly Promise<void>[];
  #visitsSent = 0;
  #ordersSent = 0;
  #isStopped = false;

  constructor(options: TrafficOptions) {
    this.#options = options;
    this.items = options.items;
    this.#users = Array.from({ length: USERS }, () => this.#use());
  }

  /** Stops expecting the writes that were acknowledged from that time until now. */
  forgetSince(sinceMs: number): void {
    this.items.forgetSince(sinceMs);
    this.#orders = this.#orders.filter(({ atMs }) => atMs < sinceMs);
    this.#bookings = this.#bookings.filter(({ atMs }) => atMs < sinceMs);
    this.#counts = this.#counts.filter(({ atMs }) => atMs < sinceMs);
  }

  /** Waits for the requests that are in flight now. */
  async drain(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  /** Checks that the replica has every write that was acknowledged before this call. */
  async audit(replica: Replica): Promise<void> {
    const { onProblem } = this.#options;
    const orders = this.#orders.map(({ value }) => value);
    const counts = this.#counts.map(({ value }) => value).sort((a, b) => a - b);
    const repeated = counts.find((count, at) => count === counts[at + 1]);
    if (repeated !== undefined) onProblem(`the counter returned ${repeated} twice`);
    const visitsMin = counts.at(-1) ?? 0;
    const bookings = this.#bookings.map(({ value }) => value);
    const state = await replica.call<State>('GET', '/state');
    const { paid = bookings, lostSeats = 0 } = state.shop ?? {};
    const unpaid = bookings.find((id) => !paid.includes(id));
    if (unpaid !== undefined) onProblem(`${replica.name} lacks the paid ${unpaid}`);
    if (lostSeats !== 0) onProblem(`${replica.name} has lost ${lostSeats} seats`);
    const present = new Set(state.orders);
    const lost = orders.filter((key) => !present.has(key));
    if (lost.length > 0)
      onProblem(`${replica.name} lacks ${lost.length} orders, such as ${lost[0]}`);
    if (state.visits >= visitsMin && state.visits <= this.#visitsSent) return;
    onProblem(
      `${replica.name} counts ${state.visits} visits, not ${visitsMin} to ${this.#visitsSent}`,
    );
  }

  /** Deletes the orders and bookings from before that time, so that the data does not grow. */
  async prune(replica: Replica, beforeMs: number): Promise<void> {
    const takeOld = (all: Acknowledged<string>[]): string[] =>
      all.splice(0, all.findLastIndex(({ atMs }) => atMs < beforeMs) + 1).map(({ value }) => value);
    await replica.call('POST', '/prune', {
      orders: takeOld(this.#orders),
      bookings: takeOld(this.#bookings),
    });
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
      await sleep(PAUSE_MS * Math.min(8, Math.max(3, this.#options.replicas().length)) ** 2);
    }
  }

  async #request(): Promise<void> {
    const { replicas, random, hasUploads, onFailed } = this.#options;
    const ready = replicas().filter(({ isReady }) => isReady);
    const beganMs = nowMs();
    const replica = ready.length === 0 ? undefined : random.pick(ready);
    const operation = random.pick([
      'order',
      'visit',
      'invoice',
      'item',
      ...(replica?.hasShop ? ['booking'] : []),
      ...(hasUploads ? ['upload'] : []),
    ]);
    try {
      if (replica === undefined)
        throw new Error(`no replica is ready (${replicas()[0]?.condition})`);
      if (operation === 'order') await this.#order(replica);
      else if (operation === 'visit') await this.#visit(replica);
      else if (operation === 'item') await this.items.put(replica, random);
      else if (operation === 'booking') await this.#book(replica);
      else if (operation === 'upload') await replica.call('POST', '/uploads');
      else await replica.call('POST', `/invoices/${random.below(LOCKS)}`);
      this.answered += 1;
      const kind = operation === 'invoice' ? 'lock' : 'write';
      if (kind === 'write') this.acknowledgedWrites += 1;
      this.slowestMs[kind] = Math.max(this.slowestMs[kind], nowMs() - beganMs);
    } catch (error) {
      this.failed += 1;
      onFailed(
        `${operation} at ${replica?.name ?? 'the service'}: ${(error as Error).message.trim()}`,
      );
    }
  }

  async #order(replica: Replica): Promise<void> {
    const key = `order-${(this.#ordersSent += 1)}`;
    const { own } = await replica.call<{ own: boolean }>('POST', `/orders/${key}`);
    this.#orders.push({ value: key, atMs: nowMs() });
    if (!own) this.#options.onProblem(`${replica.name} did not read its own write of ${key}`);
  }

  async #book(replica: Replica): Promise<void> {
    const id = `booking-${(this.#ordersSent += 1)}`;
    await replica.call('POST', '/bookings', { id, show: 3, name: replica.name, seats: 1 });
    const { outcome } = await replica.call<{ outcome: string }>('POST', `/bookings/${id}/payment`);
    if (outcome !== 'paid') throw new Error(`${id} is ${outcome}`);
    this.#bookings.push({ value: id, atMs: nowMs() });
    this.paidBookings += 1;
  }

  async #visit(replica: Replica): Promise<void> {
    this.#visitsSent += 1;
    const { count } = await replica.call<{ count: number }>('POST', '/visits');
    this.#counts.push({ value: count, atMs: nowMs() });
  }
}

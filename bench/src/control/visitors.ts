import type { Period, Visit } from './figures.ts';
import { PATIENCE_MS, type Pod } from './pod.ts';
import type { Job } from './website/backend.ts';
import type { Routes } from './website/main.ts';

const INTERVAL_MS = 200;
/** A majority is back only when the pods have reconnected. They get this long. */
const RECONNECT_MS = 2_000;

export interface PutOptions {
  readonly queue?: string;
  /** The request takes this long before it puts the job. */
  readonly afterMs?: number;
  /** The time that the job must wait for a worker in any system. */
  readonly queuedMs?: number;
}

/** Sends requests to the ready pods in turn, without retries, and records their outcomes. */
export class Visitors {
  readonly visits: Visit[] = [];
  readonly dueMs = new Map<string, number>();
  readonly outages: Period[] = [];
  /** The queue of each accepted job. */
  readonly queues = new Set<string>();
  readonly #pods: readonly Pod[];
  readonly #requests: Promise<unknown>[] = [];
  readonly #timers: NodeJS.Timeout[] = [];
  readonly #turns = new Map<string, number>();

  constructor(pods: readonly Pod[]) {
    this.#pods = pods;
  }

  /** Calls `visit` five times a second until `stop`, however long the answers take. */
  repeat(visit: (count: number) => Promise<unknown>): void {
    let count = 0;
    this.#timers.push(setInterval(() => this.#requests.push(visit(++count)), INTERVAL_MS));
  }

  async stop(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer);
    await Promise.all(this.#requests);
  }

  async put(
    job: Job,
    { queue = 'jobs', afterMs = 0, queuedMs = 0 }: PutOptions = {},
  ): Promise<void> {
    if (!(await this.visit('put', queue, job, afterMs))) return;
    this.queues.add(queue);
    this.expect(job, Date.now() + queuedMs);
  }

  expect({ id, waitMs = 0, blockMs = 0 }: Job, startMs: number): void {
    this.dueMs.set(id, startMs + waitMs + blockMs);
  }

  /** Marks the time in which `outage` runs as one without a majority. */
  async withoutMajority(outage: () => Promise<void>): Promise<void> {
    const startMs = Date.now();
    await outage();
    this.outages.push({ startMs, endMs: Date.now() + RECONNECT_MS });
  }

  /** Resolves with true if the request succeeded. */
  async visit<Name extends keyof Routes>(
    route: Name,
    ...args: Parameters<Routes[Name]>
  ): Promise<boolean> {
    const startMs = Date.now();
    const failure = await this.#send(route, args).then(() => undefined, String);
    const kind = route === 'page' ? 'page' : 'write';
    this.visits.push({ kind, startMs, endMs: Date.now(), failure });
    return failure === undefined;
  }

  async #send(route: string, args: unknown): Promise<void> {
    const ready = this.#pods.filter(({ isReady }) => isReady);
    if (ready.length === 0) throw new Error('no pod is ready');
    const turn = (this.#turns.get(route) ?? 0) + 1;
    this.#turns.set(route, turn);
    await ready[turn % ready.length]!.request(`/${route}`, PATIENCE_MS, args);
  }
}

import { readdirSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { setPriority } from 'node:os';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { signalProcess } from '@bellwether/testbed';
import type { AppEvent, EventOf } from './events.ts';
import type { Service } from './service.ts';

const PROBE_MS = 200;
const READY_PROBE_MS = 500;
const REQUEST_MS_MAX = 20_000;

/**
 * Real replicas have processors of their own. Here 20 of them may share two, so those that start
 * get only the time that the others leave.
 */
const JOINED_NICENESS = -10;

/** One process of the application, as a load balancer sees it. */
export class Replica {
  readonly name: string;
  readonly pid: number;
  readonly release: string;
  readonly service: Service;
  /** The last answer to the readiness probe. */
  condition = 'has not joined';
  joinedMs: number | undefined;
  isStopping = false;
  hasShop = false;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #inFlight = new Set<Promise<unknown>>();
  #hasEnded = false;
  #port: number | undefined;
  #exitCode: number | undefined;
  #isKilled = false;

  constructor({ replica, pid, release }: EventOf<'started'>, service: Service) {
    this.name = replica;
    this.pid = pid;
    this.release = release;
    this.service = service;
  }

  /** Whether requests are routed to it. */
  get isReady(): boolean {
    return !this.isStopping && !this.#isKilled && this.condition.startsWith('yes');
  }

  get isListening(): boolean {
    return this.#port !== undefined;
  }

  onEvent(event: AppEvent): void {
    if (event.kind === 'exit') this.#exitCode = event.code;
    else if (event.kind === 'crashing') this.#isKilled = true;
    else if (event.kind === 'joined') {
      this.joinedMs = event.atMs;
    } else if (event.kind === 'listening') {
      this.#port = event.port;
      this.hasShop = event.hasShop;
      void this.#probe();
    } else if (event.kind === 'stopping') this.isStopping = true;
  }

  get isKilled(): boolean {
    return this.#isKilled || this.service.state === 'killed';
  }

  /** Returns a problem if the process should not have ended, or not in this way. */
  onEnded(): string | undefined {
    this.#hasEnded = true;
    this.#agent.destroy();
    const { state, mayCrash } = this.service;
    if (this.isKilled || mayCrash) return undefined;
    const isClean = this.isStopping
      ? this.#exitCode === 0
      : state === 'stopped' && this.#exitCode !== 1;
    return isClean ? undefined : `${this.name} ended with ${this.#exitCode ?? 'a signal'}`;
  }

  /** @throws unless the status is 200 */
  async call<Answer>(method: 'GET' | 'POST', path: string, body?: object): Promise<Answer> {
    const answer = this.#send(method, path, body);
    this.#inFlight.add(answer);
    return JSON.parse(await answer.finally(() => this.#inFlight.delete(answer))) as Answer;
  }

  /** Returns the answer of a route of `app.handler`, or the reason why there is none. */
  ask(route: 'ready' | 'live' | 'metrics'): Promise<string> {
    return this.#send('GET', `/ops/${route}`).catch((error: Error) => error.message);
  }

  async metric(name: string): Promise<number> {
    return Number(
      new RegExp(`^bellwether_${name} (.+)$`, 'm').exec(await this.ask('metrics'))?.[1],
    );
  }

  /** Lets its requests finish, as a preStop hook would, and then lets it close. */
  async close(drainMsMax = REQUEST_MS_MAX): Promise<void> {
    await Promise.race([Promise.allSettled(this.#inFlight), sleep(drainMsMax)]);
    await this.#send('POST', '/close').catch(() => undefined);
  }

  signal(signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    this.#isKilled ||= signal === 'SIGKILL';
    if (!this.#hasEnded) signalProcess(this.pid, signal);
  }

  /** On Linux each thread has its own. */
  raisePriority(): void {
    try {
      const threads = readdirSync(`/proc/${this.pid}/task`);
      for (const thread of threads) setPriority(Number(thread), JOINED_NICENESS);
    } catch {
      // The process has ended.
    }
  }

  async #probe(): Promise<void> {
    while (!this.#hasEnded) {
      this.condition = (await this.ask('ready')).trim();
      await sleep(this.isReady ? READY_PROBE_MS : PROBE_MS);
    }
  }

  #send(method: string, path: string, json?: object): Promise<string> {
    if (this.#port === undefined) return Promise.reject(new Error(`${this.name} has not joined`));
    const signal = AbortSignal.timeout(REQUEST_MS_MAX);
    const to = { host: this.service.address, port: this.#port, agent: this.#agent };
    return new Promise((resolve, reject) => {
      const sent = request({ ...to, method, path, signal }, (response) => {
        if (response.statusCode === 200) return resolve(text(response));
        const fail = (body: string): void => reject(new Error(`${response.statusCode} ${body}`));
        text(response).then(fail, reject);
      });
      if (json !== undefined) sent.setHeader('content-type', 'application/json');
      sent.on('error', reject).end(JSON.stringify(json));
    });
  }
}

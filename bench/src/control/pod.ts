import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ManagedProcess, poll } from '@bellwether/testbed';
import type { PodSettings, Probe } from './manifest.ts';
import type { Routes } from './website/main.ts';

/** A visitor gives up after this time. */
export const PATIENCE_MS = 10_000;
export const WAIT_MS_MAX = 120_000;
/** The kubelet restarts a container at once, and then after a delay that doubles. */
const backOffMs = (restarts: number): number => (restarts === 0 ? 0 : 5_000 * 2 ** restarts);

/** `servedFile` stands for the manifest's `emptyDir`, which a new pod does not inherit. */
type OwnSettings = PodSettings & { readonly servedFile: string };

/** A process of the website, which is probed, restarted and stopped as by a kubelet. */
export class Pod {
  readonly id: number;
  readonly #host: string;
  readonly #process: ManagedProcess;
  readonly #settings: OwnSettings;
  /** Aborts when the pod is deleted. */
  #life = new AbortController();
  #isReady = false;

  constructor(id: number, host: string, process: ManagedProcess, settings: OwnSettings) {
    this.id = id;
    this.#host = host;
    this.#process = process;
    this.#settings = settings;
  }

  /** True while the load balancer sends it requests. */
  get isReady(): boolean {
    return this.#isReady && this.#process.isRunning && !this.#life.signal.aborted;
  }

  start(): void {
    rmSync(this.#settings.servedFile, { force: true });
    this.#life = new AbortController();
    this.#supervise(this.#life.signal).catch(ignoreAbort);
  }

  async untilReady(): Promise<void> {
    await poll(`pod ${this.id} is ready`, WAIT_MS_MAX, async () => this.isReady || undefined);
  }

  /** Deletes it gracefully. */
  stop(): Promise<void> {
    this.#life.abort();
    return this.#terminate();
  }

  /** It stays down until `start`. */
  kill(): Promise<void> {
    this.#life.abort();
    return this.#process.kill();
  }

  /** Lets a route end the process, and waits for that. */
  async crash(route: 'throw' | 'exit'): Promise<void> {
    await Promise.all([this.#process.process!.waitForEnd(), this.ask(route)]);
  }

  /** Calls a route past the load balancer. This does not count as a visitor's request. */
  async ask<Name extends keyof Routes>(
    route: Name,
    ...args: Parameters<Routes[Name]>
  ): Promise<unknown> {
    return JSON.parse(await this.request(`/${route}`, WAIT_MS_MAX, args));
  }

  /** Uses a new connection. Rejects unless the status is 200. */
  async request(path: string, timeoutMs: number, body?: unknown): Promise<string> {
    const [host, { port }] = [this.#host, this.#settings];
    const method = body === undefined ? 'GET' : 'POST';
    const signal = AbortSignal.timeout(timeoutMs);
    const sent = request({ host, port, path, method, signal, agent: false });
    sent.on('error', () => undefined).end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const answer = await text(response);
    if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${answer}`);
    return answer;
  }

  async #supervise(signal: AbortSignal): Promise<void> {
    for (let restarts = 0; ; restarts += 1) {
      const exited = new AbortController();
      this.#isReady = false;
      this.#process.start();
      this.#probe(AbortSignal.any([signal, exited.signal])).catch(ignoreAbort);
      await this.#process.process!.waitForEnd();
      exited.abort();
      await sleep(backOffMs(restarts), undefined, { signal });
    }
  }

  async #probe(signal: AbortSignal): Promise<void> {
    const { startup, liveness } = this.#settings;
    const { value: hasStarted } = await this.#verdicts(startup, signal).next();
    if (!hasStarted) return this.#terminate();
    this.#followReadiness(signal).catch(ignoreAbort);
    for await (const isLive of this.#verdicts(liveness, signal)) {
      if (!isLive) return this.#terminate();
    }
  }

  async #followReadiness(signal: AbortSignal): Promise<void> {
    for await (const isReady of this.#verdicts(this.#settings.readiness, signal)) {
      this.#isReady = isReady;
    }
  }

  /** Yields true for a success, and false for a failure that reaches the threshold. */
  async *#verdicts(probe: Probe | undefined, signal: AbortSignal): AsyncGenerator<boolean, void> {
    if (probe === undefined) return yield true;
    let [failures, atMs] = [0, performance.now() + probe.initialDelaySeconds * 1000];
    for (;;) {
      await sleep(Math.max(0, atMs - performance.now()), undefined, { signal });
      atMs = performance.now() + probe.periodSeconds * 1000;
      failures = await this.request(probe.httpGet.path, probe.timeoutSeconds * 1000).then(
        () => 0,
        () => failures + 1,
      );
      signal.throwIfAborted();
      if (failures === 0 || failures >= probe.failureThreshold) yield failures === 0;
    }
  }

  async #terminate(): Promise<void> {
    const { preStopMs, graceMs } = this.#settings;
    const running = this.#process.process!;
    if (await running.endsWithin(preStopMs)) return;
    void running.end('SIGTERM');
    if (!(await running.endsWithin(graceMs - preStopMs))) await running.end('SIGKILL');
  }
}

function ignoreAbort(error: Error): void {
  if (error.name !== 'AbortError') throw error;
}

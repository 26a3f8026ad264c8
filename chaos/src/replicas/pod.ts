import { readdirSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { ManagedProcess, type Network } from '@bellwether/testbed';
import { EVENTS_SUFFIX, nowMs } from './events.ts';

const HTTP_PORT = 8080;
const PROBE_MS = 250;
const REQUEST_MS_MAX = 20_000;
/** Kubernetes' default grace period. */
const STOP_MS_MAX = 30_000;
/** Kubernetes' default progress deadline. On two cores, a pod next to 20 others takes minutes. */
const READY_MS_MAX = 600_000;

/**
 * Real pods have processors of their own. Here 20 of them may share two, so those that start get
 * only the time that the others leave.
 */
const READY_NICENESS = -10;

export interface PodOptions {
  readonly name: string;
  readonly host: number;
  readonly network: Network;
  /** The directory with the application and its packages. */
  readonly project: string;
  /** The directory for its log and its events. */
  readonly logs: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly onProblem: (text: string) => void;
}

/** One replica: a process in its own network namespace, with the probes of a kubelet. */
export class Pod extends ManagedProcess {
  readonly host: number;
  readonly address: string;
  /** Whether requests are routed to it. */
  isReady = false;
  /** The last answer to the readiness probe. */
  condition = 'not started';
  readonly #onProblem: PodOptions['onProblem'];
  readonly #agent = new Agent({ keepAlive: true });
  readonly #inFlight = new Set<Promise<unknown>>();
  #isEnding = false;

  constructor({ name, host, network, project, logs, environment, onProblem }: PodOptions) {
    const { PATH } = process.env;
    const notInherited = Object.fromEntries(Object.keys(process.env).map((it) => [it, undefined]));
    const own = { POD_NAME: name, EVENTS_FILE: join(logs, name + EVENTS_SUFFIX) };
    super(network.commandOn(host, ['env', '-C', project, process.execPath, 'app.mjs']), {
      name,
      environment: { ...notInherited, PATH, NODE_ENV: 'production', ...environment, ...own },
      outputTo: { file: join(logs, `${name}.log`) },
      stopMsMax: STOP_MS_MAX,
      onProblem,
    });
    this.host = host;
    this.address = network.addressOf(host);
    this.#onProblem = onProblem;
    this.start();
    void this.#probe();
  }

  async untilReady(): Promise<void> {
    const deadlineMs = nowMs() + READY_MS_MAX;
    while (!this.isReady) {
      if (this.#isEnding || nowMs() > deadlineMs) {
        throw new Error(`${this.name} did not become ready: ${this.condition}`);
      }
      await sleep(20);
    }
    this.#setNiceness(READY_NICENESS);
  }

  /** @throws unless the status is 200 */
  call<Answer>(method: 'GET' | 'POST', path: string): Promise<Answer> {
    const answer = this.#send(method, path, json) as Promise<Answer>;
    const forget = (): boolean => this.#inFlight.delete(answer);
    this.#inFlight.add(answer);
    answer.then(forget, forget);
    return answer;
  }

  /** Stops routing to it, lets its requests finish as a preStop hook would, and sends SIGTERM. */
  async terminate(): Promise<void> {
    this.#withdraw();
    await Promise.allSettled(this.#inFlight);
    await this.stop();
    if (this.exitCode !== 0) this.#onProblem(`after SIGTERM, ${this.describeExit()}`);
  }

  override kill(): Promise<void> {
    this.#withdraw();
    return super.kill();
  }

  protected override onExit(): void {
    this.#withdraw();
    this.#agent.destroy();
    super.onExit();
  }

  /** On Linux each thread has its own. */
  #setNiceness(niceness: number): void {
    for (const thread of readdirSync(`/proc/${this.pid}/task`)) {
      try {
        setPriority(Number(thread), niceness);
      } catch {
        // The thread has ended.
      }
    }
  }

  #withdraw(): void {
    this.#isEnding = true;
    this.isReady = false;
  }

  async #probe(): Promise<void> {
    while (!this.#isEnding) {
      const answer = this.#send('GET', '/ops/ready', text);
      this.condition = String(await answer.catch((error: Error) => error.message)).trim();
      this.isReady = !this.#isEnding && this.condition.startsWith('yes');
      await sleep(PROBE_MS);
    }
  }

  #send(method: string, path: string, read: typeof json): Promise<unknown> {
    const signal = AbortSignal.timeout(REQUEST_MS_MAX);
    const to = { host: this.address, port: HTTP_PORT, agent: this.#agent, method, path, signal };
    return new Promise((resolve, reject) => {
      const sent = request(to, (response) => {
        if (response.statusCode === 200) return resolve(read(response));
        const fail = (body: string): void => reject(new Error(`${response.statusCode} ${body}`));
        text(response).then(fail, reject);
      });
      sent.on('error', reject).end();
    });
  }
}

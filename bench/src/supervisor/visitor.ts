import { Agent, request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { HOST } from './trio.ts';

const BETWEEN_REQUESTS_MS = 5;

export interface VisitorOptions {
  readonly pauseMs?: number;
  readonly onAnswer?: () => void;
}

/** A client with one connection, which sends a request shortly after each answer or error. */
export class Visitor {
  readonly method: 'GET' | 'POST';
  /** Of the program that has answered last. */
  pid: number | undefined;
  /** The longest time between two answers of the program. */
  gapMs = 0;
  failures = 0;
  readonly #port: number;
  readonly #options: VisitorOptions;
  readonly #agent = new Agent({ keepAlive: true });
  #answeredMs: number | undefined;
  #isStopped = false;

  constructor(port: number, method: 'GET' | 'POST', options: VisitorOptions = {}) {
    this.#options = options;
    this.#port = port;
    this.method = method;
    void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
    this.#agent.destroy();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const pid = await this.#ask();
      if (this.#isStopped) return;
      if (pid === undefined) this.failures += 1;
      else this.#onAnswer(pid);
      await sleep(this.#options.pauseMs ?? BETWEEN_REQUESTS_MS);
    }
  }

  #onAnswer(pid: number): void {
    const nowMs = performance.now();
    this.gapMs = Math.max(this.gapMs, nowMs - (this.#answeredMs ?? nowMs));
    this.#answeredMs = nowMs;
    this.pid = pid;
    this.#options.onAnswer?.();
  }

  /** Resolves with the program's pid, or with undefined if the request fails. */
  #ask(): Promise<number | undefined> {
    const options = { host: HOST, port: this.#port, method: this.method, agent: this.#agent };
    return new Promise((resolve) => {
      request(options, (response) => {
        let body = '';
        response.setEncoding('latin1').on('data', (text: string) => (body += text));
        response.on('close', () => resolve(Number(/^pid (\d+)\n$/.exec(body)?.[1]) || undefined));
      })
        .on('error', () => resolve(undefined))
        .end(this.method === 'POST' ? 'small' : undefined);
    });
  }
}

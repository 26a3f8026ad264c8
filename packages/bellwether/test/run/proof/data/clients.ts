import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Outcome } from '../traffic.ts';

const CLIENTS_EACH = 3;
const PAUSE_MS_MAX = 200;
/** Longer than any fault and the failover after it. */
const REQUEST_MS_MAX = 30_000;

/**
 * Writes and reads through every replica, until `stop`. Each client waits for its answer, because
 * the backlog of a failover would otherwise take longer than the failover.
 */
export class Clients {
  /** In the order of their ends. */
  readonly outcomes: Outcome[] = [];
  readonly #agent = new Agent({ keepAlive: true });
  #sent = 0;
  #isStopped = false;

  /** @param urls by host */
  constructor(urls: ReadonlyMap<number, string>) {
    for (const [via, url] of urls)
      for (let client = 0; client < CLIENTS_EACH; client++) void this.#keepSending(via, url);
  }

  /** The finished requests that were sent at this time or later. */
  since(timeMs: number): readonly Outcome[] {
    return this.outcomes.filter(({ sentMs }) => sentMs >= timeMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#agent.destroy();
  }

  async #keepSending(via: number, url: string): Promise<void> {
    for (let round = 1; !this.#isStopped; round++) {
      await this.#send(via, url, round % 4 === 0 ? 'GET' : 'POST');
      await sleep(Math.random() * PAUSE_MS_MAX);
    }
  }

  async #send(via: number, url: string, method: Outcome['method']): Promise<void> {
    const [id, sentMs] = [`${via}-${(this.#sent += 1)}`, Date.now()];
    const options = { method, agent: this.#agent, signal: AbortSignal.timeout(REQUEST_MS_MAX) };
    const answer = await new Promise<Pick<Outcome, 'status' | 'body'>>((resolve, reject) => {
      request(url, options, (response) => {
        text(response).then((body) => resolve({ status: response.statusCode!, body }), reject);
      })
        .on('error', reject)
        .end(method === 'POST' ? id : undefined);
    }).catch(({ code, message }: NodeJS.ErrnoException) => ({ status: `${code}`, body: message }));
    this.outcomes.push({ id, method, via, sentMs, endedMs: Date.now(), ...answer });
  }
}

import { setTimeout as sleep } from 'node:timers/promises';
import { Requests } from '../traffic.ts';

const CLIENTS_EACH = 3;
const PAUSE_MS_MAX = 200;

/**
 * Writes and reads through every replica, until `stop`. Each client waits for its answer, because
 * the backlog of a failover would otherwise take longer than the failover.
 */
export class Clients extends Requests {
  #isStopped = false;

  /** @param urls by host */
  constructor(urls: ReadonlyMap<number, string>) {
    super();
    for (const [via, url] of urls)
      for (let client = 0; client < CLIENTS_EACH; client++) void this.#keepSending(via, url);
  }

  override stop(): void {
    this.#isStopped = true;
    super.stop();
  }

  async #keepSending(via: number, url: string): Promise<void> {
    for (let round = 1; !this.#isStopped; round++) {
      await this.send(via, url, round % 4 === 0 ? 'GET' : 'POST');
      await sleep(Math.random() * PAUSE_MS_MAX);
    }
  }
}

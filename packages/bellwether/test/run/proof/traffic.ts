import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';

const INTERVAL_MS = 50;
/** For each replica. New requests go on while earlier ones wait, as those of real users do. */
const OPEN_MAX = 200;
/** Longer than any fault and the failover after it. */
const REQUEST_MS_MAX = 30_000;

export interface Outcome {
  readonly id: string;
  readonly method: 'GET' | 'POST';
  /** The host of the replica to which it was sent. */
  readonly via: number;
  readonly sentMs: number;
  readonly endedMs: number;
  /** Or the code of the error, if there was no whole answer. */
  readonly status: number | string;
  /** With 200, the token of the instance and the id of a POST. */
  readonly body: string;
}

/** Requests over keep-alive connections, and their outcomes. */
export class Requests {
  /** In the order of their ends. */
  readonly outcomes: Outcome[] = [];
  readonly #agent = new Agent({ keepAlive: true });
  #sent = 0;

  /** The finished requests that were sent at this time or later. */
  since(timeMs: number): readonly Outcome[] {
    return this.outcomes.filter(({ sentMs }) => sentMs >= timeMs);
  }

  stop(): void {
    this.#agent.destroy();
  }

  protected async send(via: number, url: string, method: Outcome['method']): Promise<void> {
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

/** Sends requests through every replica, until `stop`. */
export class Traffic extends Requests {
  readonly #open = new Map<Promise<unknown>, number>();
  readonly #timer: NodeJS.Timeout;

  /** @param urls by host */
  constructor(urls: ReadonlyMap<number, string>) {
    super();
    let round = 0;
    this.#timer = setInterval(() => {
      const method = (round += 1) % 4 === 0 ? 'GET' : 'POST';
      for (const [via, url] of urls) {
        if ([...this.#open.values()].filter((it) => it === via).length >= OPEN_MAX) continue;
        const sent: Promise<unknown> = this.send(via, url, method).then(() =>
          this.#open.delete(sent),
        );
        this.#open.set(sent, via);
      }
    }, INTERVAL_MS);
  }

  /** Waits for the requests that are under way now. */
  async untilAnswered(): Promise<void> {
    await Promise.all(this.#open.keys());
  }

  override stop(): void {
    clearInterval(this.#timer);
    super.stop();
  }
}

import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Address, Unavailable } from './application.ts';
import type { Ledger } from './ledger.ts';

/** A client's pause between two requests. */
const PAUSES_MS = {
  calm: { write: 400, upload: 4_000 },
  busy: { write: 0, upload: 400 },
} as const;
/** For each client and call of `setPace`. Otherwise a slow machine would get ever more data. */
const UPLOADS_MAX = { calm: 1, busy: 2 } as const;
const RETRY_MS = 50;

export type Kind = 'write' | 'upload';

export interface Outcome {
  readonly kind: Kind;
  /** The host of the replica to which it was sent. */
  readonly via: number;
  readonly sentMs: number;
  readonly endedMs: number;
  /** Undefined if it was acknowledged. */
  readonly error: Error | undefined;
}

/** One client that writes and one that uploads through each replica, until `stop`. */
export class Workload {
  /** In the order of their ends. */
  readonly outcomes: Outcome[] = [];
  readonly #ledger: Ledger;
  readonly #events = new EventEmitter();
  readonly #clients: readonly Promise<void>[];
  #pace: keyof typeof PAUSES_MS | 'stopped' = 'calm';
  #paceChange = new AbortController();

  /** @param addresses by host */
  constructor(ledger: Ledger, addresses: ReadonlyMap<number, Address>) {
    this.#ledger = ledger;
    this.#clients = [...addresses].flatMap(([via, address]) =>
      (['write', 'upload'] as const).map((kind) => this.#run(kind, via, address)),
    );
  }

  /** Also ends the clients' pauses, and allows further uploads. */
  setPace(pace: keyof typeof PAUSES_MS | 'stopped'): void {
    this.#pace = pace;
    this.#paceChange.abort();
    this.#paceChange = new AbortController();
  }

  /** Waits for the requests that are under way. */
  async stop(): Promise<void> {
    this.setPace('stopped');
    await Promise.all(this.#clients);
  }

  /** The finished requests that were sent at this time or later. */
  since(timeMs: number): readonly Outcome[] {
    return this.outcomes.filter(({ sentMs }) => sentMs >= timeMs);
  }

  /** Resolves right after the next acknowledgement of that kind. */
  async next(kind: Kind): Promise<void> {
    await once(this.#events, kind);
  }

  /** The failures that no failover explains. */
  get errors(): readonly string[] {
    return this.outcomes.flatMap(({ error }) =>
      error === undefined || error instanceof Unavailable ? [] : [error.message],
    );
  }

  /** The longest time without an acknowledgement since then. */
  longestPauseMs(sinceMs: number): number {
    const times = this.outcomes
      .filter(({ error, endedMs }) => error === undefined && endedMs >= sinceMs)
      .map(({ endedMs }) => endedMs);
    return Math.max(...times.map((timeMs, at) => timeMs - (times[at - 1] ?? sinceMs)));
  }

  async #run(kind: Kind, via: number, address: Address): Promise<void> {
    while (this.#pace !== 'stopped') {
      const [pace, { signal }] = [this.#pace, this.#paceChange];
      let left = kind === 'upload' ? UPLOADS_MAX[pace] : Infinity;
      while (left > 0 && !signal.aborted) {
        const isAcknowledged = await this.#send(kind, via, address);
        if (isAcknowledged) left -= 1;
        const pauseMs = isAcknowledged ? PAUSES_MS[pace][kind] : RETRY_MS;
        await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
      }
      if (!signal.aborted) await once(signal, 'abort');
    }
  }

  async #send(kind: Kind, via: number, address: Address): Promise<boolean> {
    const sentMs = Date.now();
    const error = await this.#ledger[kind](address).then(
      () => undefined,
      (reason: Error) => reason,
    );
    this.outcomes.push({ kind, via, sentMs, endedMs: Date.now(), error });
    if (error === undefined) this.#events.emit(kind);
    return error === undefined;
  }
}

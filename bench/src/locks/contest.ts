import { setTimeout as sleep } from 'node:timers/promises';
import { TTL_MS, type Coordination } from './coordination.ts';

const WORK_MS = 5;
const RETRY_MS = 10;
const BEFORE_MS = 2_000;
/** Long enough for an unreleased lock to expire. */
const AFTER_MS = 2 * TTL_MS;

/** The history of one lock as its holders saw it. They share one process, and so one clock. */
export class LockLedger {
  /** Times that the lock was granted while another client still held it. */
  heldByTwo = 0;
  #holders = 0;
  #takenMs: number;
  #pauseMsMax = 0;

  constructor(nowMs: number) {
    this.#takenMs = nowMs;
  }

  onTaken(nowMs: number): void {
    if (++this.#holders > 1) this.heldByTwo++;
    this.#pauseMsMax = this.pauseMsMax(nowMs);
    this.#takenMs = nowMs;
  }

  onDone(): void {
    this.#holders--;
  }

  /** The longest time without an acquisition, including the current one. */
  pauseMsMax(nowMs: number): number {
    return Math.max(this.#pauseMsMax, nowMs - this.#takenMs);
  }
}

export interface ContestResult {
  /** The longest pause of each lock. */
  readonly pausesMs: readonly number[];
  readonly heldByTwo: number;
}

/** Pairs of clients compete for one lock each, before and after `inject`. */
export async function measureContest(
  clients: readonly Coordination[],
  inject: () => void,
): Promise<ContestResult> {
  const over = new AbortController();
  const locks = Math.ceil(clients.length / 2);
  const ledgers = Array.from({ length: locks }, () => new LockLedger(performance.now()));
  const turn = async (client: Coordination, lock: number): Promise<void> => {
    const release = await client.lock(`contest-${lock}`);
    ledgers[lock]!.onTaken(performance.now());
    await sleep(WORK_MS);
    ledgers[lock]!.onDone();
    await release();
  };
  const contend = async (client: Coordination, lock: number): Promise<void> => {
    while (!over.signal.aborted) await turn(client, lock).catch(() => sleep(RETRY_MS));
  };
  for (const [at, client] of clients.entries()) void contend(client, at % locks);
  await sleep(BEFORE_MS);
  inject();
  await sleep(AFTER_MS);
  over.abort();
  return {
    pausesMs: ledgers.map((ledger) => ledger.pauseMsMax(performance.now())),
    heldByTwo: ledgers.reduce((sum, ledger) => sum + ledger.heldByTwo, 0),
  };
}

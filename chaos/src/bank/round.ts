import { setTimeout as sleep } from 'node:timers/promises';
import type { RandomSource } from '@bellwether/simulator';
import { problemInHistory, type BankOperation } from './history.ts';
import { ACCOUNTS, hasTotal, type Input, type Output } from './model.ts';
import { UNKNOWN, type BankReplica } from './replica.ts';

const CLIENTS_PER_REPLICA = 3;
const THINKING_MS_MAX = 20;
const AMOUNT_MAX = 60;
const RECOVERY_MS_MAX = 60_000;

/** The clients of one bank, and the checks of what they saw. */
export class Round {
  readonly history: BankOperation[] = [];
  staleReads = 0;
  readonly #bank: number;
  readonly #replicas: readonly BankReplica[];
  readonly #random: RandomSource;
  readonly #onProblem: (text: string) => void;
  #transfers = 0;
  #isOver = false;

  constructor(
    bank: number,
    replicas: readonly BankReplica[],
    random: RandomSource,
    onProblem: (text: string) => void,
  ) {
    this.#bank = bank;
    this.#replicas = replicas;
    this.#random = random;
    this.#onProblem = onProblem;
  }

  /** @throws if a replica does not recover after the faults */
  async run(injectFaults: () => Promise<void>): Promise<void> {
    await this.#onEach((replica) => replica.call('openBank', this.#bank));
    const work = async (replica: BankReplica): Promise<void> => {
      while (!this.#isOver) {
        await sleep(this.#random.below(THINKING_MS_MAX));
        if (replica.isOpen) await this.#act(replica);
      }
    };
    const clients = this.#replicas.flatMap((replica) =>
      Array.from({ length: CLIENTS_PER_REPLICA }, () => work(replica)),
    );
    await injectFaults().finally(() => (this.#isOver = true));
    await Promise.all(clients);
    await this.#check();
  }

  async #act(replica: BankReplica): Promise<unknown> {
    const choice = this.#random.next();
    if (choice < 0.15) return this.#readStale(replica);
    if (choice < 0.45) return this.#read(replica);
    const from = this.#random.below(ACCOUNTS);
    const to = (from + 1 + this.#random.below(ACCOUNTS - 1)) % ACCOUNTS;
    const transfer = {
      id: this.#transfers++,
      from,
      to,
      amount: 1 + this.#random.below(AMOUNT_MAX),
    };
    return this.#record(transfer, () => replica.call('transfer', this.#bank, transfer));
  }

  #read(replica: BankReplica): Promise<Output | typeof UNKNOWN> {
    return this.#record('read', () => replica.call('balances', this.#bank, 'linearizable'));
  }

  /** A replica whose disk was wiped may not have this bank yet. */
  async #readStale(replica: BankReplica): Promise<void> {
    const seen = await replica.call('balances', this.#bank, 'stale');
    if (seen === UNKNOWN || seen.balances.length === 0) return;
    this.staleReads += 1;
    if (!hasTotal(seen)) this.#onProblem(`replica ${replica.id} has ${seen.balances.join()}`);
  }

  async #record(input: Input, call: () => Promise<Output | typeof UNKNOWN>) {
    const invokedMs = performance.now();
    const result = await call();
    const output = result === UNKNOWN ? undefined : result;
    this.history.push({ input, output, invokedMs, endedMs: performance.now() });
    return result;
  }

  async #check(): Promise<void> {
    // After a write through each replica, no earlier transfer is still on its way.
    await this.#onEach((replica) => replica.call('openBank', this.#bank));
    await this.#onEach((replica) => this.#read(replica));
    const stored = await this.#onEach((replica) => replica.call('transfers', this.#bank));
    if (new Set(stored.map((rows) => JSON.stringify(rows))).size > 1) {
      this.#onProblem('the replicas have different transfers');
    }
    const problem = problemInHistory(this.history, stored[0]!);
    if (problem !== undefined) this.#onProblem(problem);
  }

  /** Repeats a call on each replica until it has a result. */
  #onEach<T>(call: (replica: BankReplica) => Promise<T | typeof UNKNOWN>): Promise<T[]> {
    const untilMs = performance.now() + RECOVERY_MS_MAX;
    const repeat = async (replica: BankReplica): Promise<T> => {
      while (performance.now() < untilMs) {
        const result = await call(replica);
        if (result !== UNKNOWN) return result;
        await sleep(50);
      }
      throw new Error(`replica ${replica.id} did not recover`);
    };
    return Promise.all(this.#replicas.map(repeat));
  }
}

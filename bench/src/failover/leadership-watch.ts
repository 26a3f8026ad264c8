import { setTimeout as sleep } from 'node:timers/promises';
import { POLL_INTERVAL_MS } from '../limits.ts';
import type { Stage } from './faults.ts';

type Watched = Pick<Stage, 'system' | 'ensemble'>;

/**
 * Counts leader changes by polling the servers' roles. Terms are compared too where the system
 * reports them, so that a re-election of the same leader counts.
 */
export class LeadershipWatch {
  readonly #stage: Watched;
  readonly #termBefore: number;
  #leader: number | undefined;
  #seen = 0;
  #isStopping = false;
  readonly #running: Promise<void>;

  private constructor(stage: Watched, leader: number, term: number) {
    this.#stage = stage;
    this.#leader = leader;
    this.#termBefore = term;
    this.#running = this.#run();
  }

  static async start(stage: Watched): Promise<LeadershipWatch> {
    const leader = await stage.ensemble.findLeader();
    if (leader === undefined) throw new Error(`${stage.system.name} has no leader`);
    return new LeadershipWatch(stage, leader, await newestTerm(stage));
  }

  /** @returns the number of leader changes */
  async stop(): Promise<number> {
    this.#isStopping = true;
    await this.#running;
    const terms = (await newestTerm(this.#stage)) - this.#termBefore;
    return Math.max(this.#seen, terms);
  }

  async #run(): Promise<void> {
    while (!this.#isStopping) {
      const leader = await this.#stage.ensemble.findLeader();
      if (leader !== undefined && leader !== this.#leader) {
        this.#seen += 1;
        this.#leader = leader;
      }
      await sleep(POLL_INTERVAL_MS);
    }
  }
}

/** The highest term known to any server; 0 if the system does not report terms. */
async function newestTerm({ system, ensemble }: Watched): Promise<number> {
  const { hosts } = ensemble;
  const { newestFailover } = system;
  if (newestFailover === undefined) return 0;
  const timelines = await Promise.all(hosts.map((host) => newestFailover(host)));
  return Math.max(...timelines.map((timeline) => timeline?.newTerm ?? 0));
}

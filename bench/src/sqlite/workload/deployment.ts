import { type Member, withReplicas } from '@bellwether/testbed';
import { say } from '../../program.ts';
import { whole } from '../../table.ts';
import type { Load, Setup, Tasks } from './caller-process.ts';
import { checkTotals } from './caller.ts';
import type { View } from './connections.ts';

/** Each size takes one of a member's three ports. */
export const SIZES_MAX = 3;

const CALLERS = 30;
/** Before each measurement, this share of its time restores leaders, caches and child processes. */
const LEAD_IN_SHARE = 0.1;
/** An operation's time at one size is divided into this many steps. */
const STEPS = 8;
/** A caller repeats each step of a cycle this often, which grows even a small shop but little. */
const CALLS_PER_STEP = 5;

export interface Plan extends Omit<Setup, 'callers'> {
  readonly name: string;
}

interface Step {
  readonly operations: number;
  readonly tookMs: number;
}

function rateOf(steps: readonly Step[]): number {
  const sumOf = (field: keyof Step) => steps.reduce((sum, step) => sum + step[field], 0);
  return (sumOf('operations') * 1000) / sumOf('tookMs');
}

/** The shops of all sizes on one system, with their callers. Frozen between its turns. */
export class Deployment {
  readonly plan: Plan;
  readonly #processes: readonly Member<Tasks>[];

  constructor(plan: Plan, processes: readonly Member<Tasks>[]) {
    this.plan = plan;
    this.#processes = processes;
    this.#signal('SIGSTOP');
  }

  /** Runs `work`, and then checks the data. Between turns, idle replicas would slow the others. */
  async takeTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#signal('SIGCONT');
    const result = await work();
    await this.#check();
    this.#signal('SIGSTOP');
    return result;
  }

  /** Operations per second of the whole load, at each size. */
  mixRates(view: View, ms: number): Promise<number[]> {
    return this.#atEachSize(async (shop) => {
      await this.#run({ shop, view, until: { ms: ms * LEAD_IN_SHARE } });
      return rateOf([await this.#run({ shop, view, until: { ms } })]);
    });
  }

  /**
   * The rate of each operation of a cycle, at each size. Both alternate in short steps, so that
   * the machine's drift affects all alike.
   */
  async cycleRates(cycle: readonly string[], msEach: number): Promise<number[][]> {
    const pass = (until: Load['until']) =>
      this.#atEachSize(async (shop) => {
        const steps: Step[] = [];
        for (const operation of cycle)
          steps.push(await this.#run({ shop, view: 'default', operation, until }));
        return steps;
      });
    await pass({ calls: 1 });
    const until = cycle.length === 1 ? { ms: msEach / STEPS } : { calls: CALLS_PER_STEP };
    const { shops } = this.plan;
    const passes: Step[][][] = [];
    const endMs = performance.now() + msEach * cycle.length * shops.length;
    while (performance.now() < endMs) passes.push(await pass(until));
    return cycle.map((_, at) =>
      [...shops.keys()].map((shop) => rateOf(passes.map((it) => it[shop]![at]!))),
    );
  }

  async #atEachSize<Result>(work: (shop: number) => Promise<Result>): Promise<Result[]> {
    const results: Result[] = [];
    for (const [shop, { rows }] of this.plan.shops.entries()) {
      const result = await work(shop).catch((cause: Error) => {
        throw new Error(`${this.plan.name}, ${whole(rows)} rows: ${cause.message}`, { cause });
      });
      results.push(result);
    }
    return results;
  }

  /** Throws unless every process finds exactly the acknowledged writes. */
  async #check(): Promise<void> {
    await this.#atEachSize(async (shop) => {
      const acknowledged = await this.#inEach((it) => it.ask('acknowledged', shop));
      const found = await this.#inEach((it) => it.ask('found', shop));
      for (const totals of found) checkTotals(totals, acknowledged.flat());
    });
  }

  async #run(load: Load): Promise<Step> {
    const beganMs = performance.now();
    const counts = await this.#inEach((it) => it.ask('run', load));
    const tookMs = performance.now() - beganMs;
    return { operations: counts.reduce((sum, count) => sum + count), tookMs };
  }

  #signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    for (const member of this.#processes) member.signal(signal);
  }

  #inEach<Result>(work: (member: Member<Tasks>) => Promise<Result>): Promise<Result[]> {
    return Promise.all(this.#processes.map(work));
  }
}

/** Runs `work` while all of the plans are deployed, and then removes them. */
export function withDeployments<Result>(
  [plan, ...others]: readonly Plan[],
  parentDirectory: string,
  work: (deployments: readonly Deployment[]) => Promise<Result>,
): Promise<Result> {
  if (plan === undefined) return work([]);
  const count = plan.system.kind === 'plain' ? 1 : 3;
  const setup: Setup = { ...plan, callers: CALLERS / count };
  const program = new URL('caller-process.js', import.meta.url);
  const options = { program, args: [JSON.stringify(setup)], count, parentDirectory };
  return withReplicas<Tasks, Result>(options, ({ all }) => {
    say(`${plan.name} is ready`);
    const deployment = new Deployment(plan, all);
    return withDeployments(others, parentDirectory, (rest) => work([deployment, ...rest]));
  });
}

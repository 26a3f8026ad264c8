import type { Act, TimedAct } from './acts.ts';
import { Cluster, NODES } from './cluster.ts';
import type { Story } from './stories.ts';

/** Warm-up time of a cluster without a story. */
const BEGINS_MS = 1_000;
/** Times in a URL have one decimal place. */
const TIMES_PER_MS = 10;

/** The inputs of a run. The same plan yields the same run, message for message. */
export interface Plan {
  readonly seed: number;
  readonly nodes: number;
  readonly story: Story | undefined;
  /** The user's actions in order, timed from the start of the run. */
  readonly acts: readonly TimedAct[];
}

/** Executes a plan on a cluster. Its clock starts at 0 after the cluster has warmed up. */
export class Run {
  readonly cluster: Cluster;
  readonly #beginsMs: number;
  readonly #plan: Plan;
  readonly #scenes: Story['scenes'];
  #scenesDone = 0;
  /** Time that the next scene has waited for its condition. */
  #waitedMs = 0;
  #acts: readonly TimedAct[];
  #actsDone = 0;
  #nowMs = 0;

  constructor(plan: Plan) {
    const { seed, story } = plan;
    const nodes = Math.min(NODES.max, Math.max(NODES.min, plan.nodes));
    this.#plan = { ...plan, nodes };
    this.#acts = plan.acts;
    this.#scenes = story?.scenes ?? [];
    this.#beginsMs = story?.beginsMs ?? BEGINS_MS;
    this.cluster = new Cluster({ seed, nodes });
    this.cluster.run(this.#beginsMs);
    this.cluster.beginStory();
  }

  /** The plan that reproduces this run, including the actions so far. */
  get plan(): Plan {
    return { ...this.#plan, acts: this.#acts };
  }

  /** Time since the start of the run. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Converts a time of the cluster to the time since the run began. */
  since(clusterMs: number): number {
    return clusterMs - this.#beginsMs;
  }

  /**
   * Applies and records an action. Later planned actions are dropped, since the run diverges here.
   */
  act(act: Act): void {
    this.#acts = [...this.#acts.slice(0, this.#actsDone), { atMs: this.#nowMs, act }];
    this.#actsDone += 1;
    this.cluster.act(act);
  }

  /** Advances time and executes the plan. If `isDone` returns true, stops at the next 0.1 ms. */
  run(untilMs: number, isDone: () => boolean = () => false): void {
    const endMs = Math.round(untilMs * TIMES_PER_MS) / TIMES_PER_MS;
    while (this.#nowMs < endMs && !isDone()) {
      let toMs = Math.min(endMs, this.#nextPlannedMs());
      this.cluster.run(this.#beginsMs + toMs, isDone);
      const reachedMs = this.since(this.cluster.nowMs);
      toMs = Math.min(toMs, Math.ceil(reachedMs * TIMES_PER_MS) / TIMES_PER_MS);
      this.cluster.run(this.#beginsMs + toMs);
      this.#nowMs = toMs;
      this.#doWhatIsDue();
    }
  }

  #nextPlannedMs(): number {
    const actMs = this.#acts[this.#actsDone]?.atMs ?? Infinity;
    return Math.min(this.#sceneMs, actMs);
  }

  get #sceneMs(): number {
    return (this.#scenes[this.#scenesDone]?.atMs ?? Infinity) + this.#waitedMs;
  }

  #doWhatIsDue(): void {
    while (this.#sceneMs <= this.#nowMs) this.#play(this.#scenes[this.#scenesDone]!);
    for (let timed = this.#acts[this.#actsDone]; timed !== undefined;) {
      if (timed.atMs > this.#nowMs) break;
      this.cluster.act(timed.act);
      this.#actsDone += 1;
      timed = this.#acts[this.#actsDone];
    }
  }

  #play({ when, acts, text }: Story['scenes'][number]): void {
    const { cluster } = this;
    if (when?.(cluster) === false) {
      this.#waitedMs += 1;
      return;
    }
    const wanted = acts(cluster);
    if (text === undefined) for (const act of wanted) cluster.act(act);
    else cluster.actTogether(wanted, text(cluster));
    this.#scenesDone += 1;
    this.#waitedMs = 0;
  }
}

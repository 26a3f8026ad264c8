import { assert } from '../assert.ts';
import { IDEAL_CONDITIONS } from '../conditions.ts';
import { EventLog } from '../event-log.ts';
import { RandomSource } from '../random.ts';
import { registerApplication } from '../services/register-application.ts';
import type {
  RunnableApplication,
  SimulationFailure,
  SimulationOptions,
  SimulationResult,
} from '../simulate.ts';
import { World } from '../world.ts';
import { AppWorkload } from './app/app-workload.ts';
import { runWithEventLoops } from '../event-loops.ts';
import { Deployment } from './deployment.ts';
import { drawFault, type ReplicaFault, strikeAlone, strikeSoon } from './faults.ts';
import {
  type DeploymentSettings,
  drawSettings,
  drawWitnessSettings,
  PLAIN_PODS,
} from './settings.ts';
import { BAD_JOB_STEPS, type Step, STEPS, strictOutage } from './steps.ts';
import { type Script, untilSettled } from './waits.ts';
import { confuseStart, interruptFounder } from './witness/founding-steps.ts';
import { WITNESS_STEPS } from './witness/witness-steps.ts';
import { REGISTER_WORKLOAD, type Workload } from './workload.ts';

const STEPS_PER_RUN = 2;
/** A bad job is a further step, so that the others are as frequent as without it. */
const BAD_JOB_CHANCE = 0.5;

const STARTS = { calm: () => [], confused: confuseStart, interrupted: interruptFounder };

/** Gives the replicas a witness. A test can fix what the seed would draw. */
export interface WitnessPlan {
  readonly settings?: Partial<DeploymentSettings>;
  readonly start?: keyof typeof STARTS;
  /** Names of steps, which then run without further faults, by default on pods without disks. */
  readonly steps?: readonly string[];
}

/** The register on nodes that form their cluster by discovery, through deploys and faults. */
export function formationApplication(plan?: WitnessPlan): RunnableApplication {
  const name = plan ? 'witness-formation' : 'formation';
  const run = (options: SimulationOptions): SimulationResult => {
    const scenario = new Scenario(name, options, plan, () => REGISTER_WORKLOAD);
    const { world } = scenario.deployment;
    try {
      for (const durationMs of scenario.script()) world.run(world.nowMs + durationMs);
      return scenario.result();
    } catch (error) {
      return scenario.result(error);
    }
  };
  return { ...registerApplication(), name, run };
}

/** The same with replicas of `joinCluster`: a lock, a singleton, a cron job, a map and queues. */
export function replicasApplication(plan?: WitnessPlan): RunnableApplication {
  const name = plan ? 'witness-replicas' : 'replicas';
  const runAsync = (options: SimulationOptions): Promise<SimulationResult> => {
    const scenario = new Scenario(name, options, plan, (deployment) => new AppWorkload(deployment));
    return runWithEventLoops(scenario.deployment, scenario.script()).then(
      () => scenario.result(),
      (error: unknown) => scenario.result(error),
    );
  };
  return { ...registerApplication(), name, runAsync };
}

/** A first start and some steps. Each step is an operation, a fault, or both at once. */
class Scenario {
  readonly deployment: Deployment;
  readonly #application: string;
  readonly #options: SimulationOptions;
  readonly #plan: WitnessPlan | undefined;
  readonly #nodes: number;
  readonly #faults = new Map<string, number>();
  readonly #strikes: number[] = [];

  constructor(
    application: string,
    options: SimulationOptions,
    plan: WitnessPlan | undefined,
    createWorkload: (deployment: Deployment) => Workload,
  ) {
    this.#application = application;
    this.#options = options;
    this.#plan = plan;
    this.#nodes = options.nodes ?? 3;
    const random = new RandomSource(options.seed);
    const roundTripMs = random.fork('distance').pick([0, 0, 0, 10, 60]);
    const conditions = { ...IDEAL_CONDITIONS, roundTripMs };
    const world = new World(random, new EventLog(options.onLine), conditions);
    const draw = plan ? drawWitnessSettings : drawSettings;
    const settings = {
      ...draw(world.random.fork('settings'), this.#nodes),
      ...(plan?.steps && PLAIN_PODS),
      ...plan?.settings,
    };
    this.deployment = new Deployment(world, settings, createWorkload);
    world.note(JSON.stringify({ roundTripMs, ...settings }));
  }

  *script(): Script {
    const { deployment } = this;
    yield* this.#start();
    const names = this.#plan?.steps;
    for (let number = 1; number <= (names?.length ?? STEPS_PER_RUN); number++) {
      const random = deployment.world.random.fork(`step ${number}`);
      yield* this.#strike(
        number,
        names ? this.#named(names[number - 1]!, random) : this.#step(random),
      );
    }
    const random = deployment.world.random.fork('bad job');
    const badJobs = BAD_JOB_STEPS.filter((it) => it.isPossible(deployment));
    if (this.#plan === undefined && badJobs.length > 0 && random.chance(BAD_JOB_CHANCE)) {
      yield* this.#strike(STEPS_PER_RUN + 1, this.#perform(random.pick(badJobs), random));
    }
    yield* deployment.workload.finish?.() ?? [];
  }

  result(error?: unknown): SimulationResult {
    return {
      application: this.#application,
      seed: this.#options.seed,
      nodes: this.#nodes,
      failure: error === undefined ? undefined : failureOf(error, this.deployment),
      faults: this.#faults,
      strikes: this.#strikes,
      ...totalsOf(this.deployment),
    };
  }

  *#start(): Script {
    const { deployment } = this;
    const { random } = deployment;
    const kind =
      this.#plan &&
      (this.#plan.start ??
        (random.chance(0.35)
          ? random.pick(['confused', 'confused', 'interrupted'] as const)
          : undefined));
    if (kind === undefined && random.chance(0.3)) strikeSoon(deployment, this.#drawFault());
    for (let at = 0; at < this.#nodes; at++) {
      deployment.add();
      if (kind === undefined) yield random.pick([0, 0, 0, 300, 2_000]);
    }
    if (kind !== undefined) {
      this.#count(`${kind}-start`);
      yield* STARTS[kind](deployment);
    }
    yield* untilSettled(deployment);
  }

  *#named(name: string, random: RandomSource): Script {
    const step = [...WITNESS_STEPS, ...STEPS, strictOutage].find((it) => it.name === name);
    assert(step?.isPossible(this.deployment) === true, `the step ${name} is possible`);
    yield* this.#perform({ ...step, allowsFault: false }, random);
  }

  /** Runs a step, unless the run has been shrunk to others. */
  *#strike(number: number, step: Script): Script {
    const { deployment } = this;
    if (this.#options.strikes?.includes(number) === false) return;
    this.#strikes.push(number);
    deployment.mayLoseMajority = false;
    deployment.mayLoseWrites = false;
    deployment.isCutOff = false;
    deployment.spared = [];
    yield* step;
    yield* untilSettled(deployment);
  }

  *#step(random: RandomSource): Script {
    const { deployment } = this;
    const steps = (this.#plan ? WITNESS_STEPS : STEPS).filter((it) => it.isPossible(deployment));
    if (steps.length === 0 || random.chance(this.#plan ? 0.15 : 0.35))
      return strikeAlone(deployment, this.#drawFault());
    yield* this.#perform(random.pick(steps), random);
  }

  *#perform(step: Step, random: RandomSource): Script {
    const { deployment } = this;
    this.#count(step.name);
    if (step.allowsFault && random.chance(0.6)) strikeSoon(deployment, this.#drawFault());
    else if (step.isSeamless) deployment.spared = deployment.pods.map(({ replica }) => replica);
    yield* step.run(deployment);
  }

  #drawFault(): ReplicaFault {
    const fault = drawFault(this.deployment);
    this.#count(fault.name);
    return fault;
  }

  #count(name: string): void {
    this.deployment.world.note(`step: ${name}`);
    this.#faults.set(name, (this.#faults.get(name) ?? 0) + 1);
  }
}

function failureOf(error: unknown, { world, pods }: Deployment): SimulationFailure {
  return {
    error: error instanceof Error ? error : new Error(String(error)),
    atMs: world.nowMs,
    recent: world.log.recent,
    nodes: pods.map(({ record, replica: { name, core, formation } }) => {
      const place = `node ${record?.id} of ${record?.cluster.id}, ${core?.role}`;
      const voters = `voters ${core?.membership.voters.join()}`;
      return `${name}: ${place}, ${voters}; ${formation?.problem ?? 'ready'}`;
    }),
  };
}

type Totals = Omit<
  SimulationResult,
  'application' | 'seed' | 'nodes' | 'failure' | 'faults' | 'strikes'
>;

function totalsOf({ world, clusters, pods, witness }: Deployment): Totals {
  const all = [...clusters.values()];
  const sum = (of: (cluster: (typeof all)[number]) => number): number =>
    all.reduce((total, cluster) => total + of(cluster), 0);
  const count = (kind: 'done' | 'pending' | 'indeterminate'): number =>
    sum(({ invariants }) => invariants.commands.counts[kind]);
  const [done, indeterminate] = [count('done'), count('indeterminate')];
  return {
    events: world.events,
    virtualMs: world.nowMs,
    safetyMs: Math.round(world.nowMs),
    elections: sum(({ invariants }) => invariants.elections.elections),
    committed: sum(({ invariants }) => invariants.committed.lastIndex),
    commands: { done, pending: count('pending'), indeterminate },
    operations: { done, failed: 0, indeterminate },
    reads: 0,
    clients: pods.length,
    recovery: undefined,
    traffic: { sent: sum(({ network }) => network.counts.sent) },
    witness: witness?.counts,
    digest: world.log.digest,
  };
}

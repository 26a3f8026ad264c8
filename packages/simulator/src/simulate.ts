import type { Application, Clients, OperationCounts } from './application.ts';
import { describeConditions, drawConditions, type Conditions } from './conditions.ts';
import { Aftermath } from './disasters/aftermath.ts';
import { awaitConvergenceOrHalt } from './disasters/halt.ts';
import { EventLog } from './event-log.ts';
import { Invariants } from './invariants/invariants.ts';
import { Violation } from './invariants/violation.ts';
import { awaitConvergence, type Bounds, describeNodes } from './liveness.ts';
import type { Fault } from './nemesis/cluster.ts';
import { Nemesis } from './nemesis/nemesis.ts';
import { NEXT_EDITION, THIS_EDITION } from './network/edition.ts';
import { Network } from './network/network.ts';
import { type Experiments, SimulatedNode } from './node/simulated-node.ts';
import { PartialPartitions } from './partial-partitions.ts';
import { RandomSource } from './random.ts';
import { registerApplication } from './services/register-application.ts';
import {
  type ClusterSettings,
  drawConfig,
  drawSettings,
  forWitness,
  stretchOf,
} from './settings.ts';
import { disturbancesOf } from './disturbances.ts';
import { checkLostPartner } from './witness/lost-partner.ts';
import { freezeRepeatedly } from './witness/short-freezes.ts';
import { witnessFaults } from './witness/witness-faults.ts';
import { WitnessedNodes } from './witness/witnessed-nodes.ts';
import { World } from './world.ts';

const DEFAULT_SAFETY_MS = 5_000;
/** Virtual time between full checks of all logs. */
const FULL_CHECK_MS = 1_000;

/** An application that may replace the standard run, whose set of nodes is fixed. */
export interface RunnableApplication extends Application {
  run?(options: SimulationOptions): SimulationResult;
  /** For code that awaits promises. Only `simulateAny` runs it. */
  runAsync?(options: SimulationOptions): Promise<SimulationResult>;
}

/** The options of one simulated run. */
export interface SimulationOptions {
  /** An integer from 0 to 2^53 - 1 that determines the whole run. */
  readonly seed: number;
  /** Number of voters. Default: 3. */
  readonly nodes?: number | undefined;
  /** Length of the fault phase, in ms of virtual time. */
  readonly safetyMs?: number | undefined;
  /** The service and its workload. Default: an append-only register. */
  readonly application?: RunnableApplication;
  /** The enabled kinds of fault. Default: all. */
  readonly faults?: readonly Fault[] | undefined;
  /** The numbers, from 1, of the fault injections to perform. Default: all. */
  readonly strikes?: readonly number[] | undefined;
  /** Number of clients. Default: drawn from the seed. */
  readonly clients?: number | undefined;
  /** Flush, round-trip and start-up times. Default: drawn from the seed. */
  readonly conditions?: Conditions | undefined;
  /** Receives every line of the event log. */
  readonly onLine?: ((line: string) => void) | undefined;
  readonly experiments?: Experiments;
}

/** A failure and its context. */
export interface SimulationFailure {
  readonly error: Error;
  readonly atMs: number;
  /** The last lines of the event log. */
  readonly recent: readonly string[];
  /** The state of each node at the time of the failure. */
  readonly nodes: readonly string[];
}

/** The result of one run. */
export interface SimulationResult {
  /** The application's name. */
  readonly application: string;
  readonly seed: number;
  readonly nodes: number;
  /** Undefined if all checks passed. */
  readonly failure: SimulationFailure | undefined;
  readonly events: number;
  readonly virtualMs: number;
  /** Length of the fault phase. */
  readonly safetyMs: number;
  readonly elections: number;
  readonly committed: number;
  readonly commands: { readonly done: number; readonly pending: number; indeterminate: number };
  /** Client operations by outcome. */
  readonly operations: OperationCounts;
  readonly reads: number;
  readonly faults: ReadonlyMap<string, number>;
  /** The numbers of the fault injections that took place. */
  readonly strikes: readonly number[];
  /** Number of concurrent clients. */
  readonly clients: number;
  /** Times from healing until a leader served and until convergence; undefined if not reached. */
  readonly recovery: Bounds | undefined;
  readonly traffic: Readonly<Record<string, number>>;
  /** What happened to the witness's requests and record, and what it decided. */
  readonly witness?: Readonly<Record<string, number>> | undefined;
  /** A hash of the event log: equal for equal runs. */
  readonly digest: string;
}

/**
 * Runs one seed: a safety phase with faults, in which no invariant may be violated, and then a
 * liveness phase without faults, in which the cluster must recover.
 */
export function simulate(options: SimulationOptions): SimulationResult {
  return options.application?.run?.(options) ?? new Simulation(options).run();
}

/** Like `simulate`, for any application. A thread can run only one at a time. */
export async function simulateAny(options: SimulationOptions): Promise<SimulationResult> {
  return options.application?.runAsync?.(options) ?? simulate(options);
}

function settingsOf(options: SimulationOptions, { random, conditions }: World): ClusterSettings {
  const { hasDisasters = false, hasWitness = false } = options.application ?? {};
  const usual = drawSettings(random.fork('settings'), options.nodes ?? 3, conditions);
  const drawn = hasWitness ? forWitness(usual, random.fork('witness settings')) : usual;
  const rotsDisks = drawn.rotsDisks || hasDisasters;
  return { ...drawn, rotsDisks, clients: options.clients ?? drawn.clients };
}

class Simulation {
  readonly #options: SimulationOptions;
  readonly #application: Application;
  readonly #world: World;
  readonly #network: Network;
  readonly #invariants: Invariants;
  readonly #nodes: readonly SimulatedNode[];
  readonly #nemesis: Nemesis;
  readonly #clients: Clients;
  readonly #settings: ClusterSettings;
  readonly #witnessed: WitnessedNodes | undefined;
  readonly #aftermath: Aftermath | undefined;
  #recovery: Bounds | undefined;

  constructor(options: SimulationOptions) {
    this.#options = options;
    const random = new RandomSource(options.seed);
    const conditions = options.conditions ?? drawConditions(random.fork('conditions'));
    const world = new World(random, new EventLog(options.onLine), conditions);
    world.note(describeConditions(conditions));
    const application = options.application ?? registerApplication();
    const { hasDisasters = false } = application;
    const settings = settingsOf(options, world);
    const { rotsDisks } = settings;
    const configOf = drawConfig(random.fork('config'), settings, conditions);
    this.#application = application;
    this.#world = world;
    this.#settings = settings;
    this.#witnessed = application.hasWitness === true ? new WitnessedNodes(world) : undefined;
    this.#network = new Network(world, settings.nodeIds);
    const disturbances = disturbancesOf(world, this.#network, () => this.#nodes);
    this.#invariants = new Invariants(disturbances);
    const aftermath = hasDisasters
      ? new Aftermath(this.#invariants, world, this.#network)
      : undefined;
    this.#aftermath = aftermath;
    this.#nodes = settings.nodeIds.map(
      (id, at) =>
        new SimulatedNode({
          world,
          network: this.#network,
          config: configOf(id),
          edition: settings.updated.includes(id) ? NEXT_EDITION : THIS_EDITION,
          tickMs: settings.tickMs,
          storageLimits: settings.storageLimits,
          retention: settings.retention,
          hasZones: settings.hasZones,
          bootstrap: () => (rotsDisks && aftermath?.hasBegun !== true ? 'all' : 'majority'),
          observer: aftermath?.observer ?? this.#invariants,
          experiments: options.experiments ?? {},
          application,
          ...this.#witnessed?.optionsOf(id, () => this.#nodes[at]!),
        }),
    );
    this.#clients = application.createClients({
      world,
      settings,
      nodes: this.#nodes,
      disturbances,
      random: random.fork('clients'),
    });
    const disturbed = random.fork('disturbed clients');
    const victim = {
      disturbClients: () => this.#clients.disturb?.(disturbed) ?? false,
      press: (node: SimulatedNode, count: number) => this.#clients.press(node, count),
      evict: (node: SimulatedNode) => this.#clients.evict?.(node),
      hasLastTrace: (node: SimulatedNode) => this.#clients.hasLastTrace?.(node) ?? false,
      world,
      hasDisasters,
      network: this.#network,
      nodes: this.#nodes,
      random: random.fork('nemesis'),
    };
    const { faults, strikes } = options;
    const extraFaults = this.#witnessed && witnessFaults(this.#witnessed, settings);
    this.#nemesis = new Nemesis(victim, { settings, faults, extraFaults, strikes });
  }

  get #safetyMs(): number {
    const stretch = stretchOf(this.#world.conditions);
    return this.#options.safetyMs ?? Math.round(stretch * DEFAULT_SAFETY_MS);
  }

  run(): SimulationResult {
    let failure: SimulationFailure | undefined;
    try {
      this.#safetyPhase();
      this.#livenessPhase();
      this.#aftermath?.run(this.#nodes, this.#clients);
    } catch (error) {
      failure = this.#failure(error);
    }
    return this.#result(failure);
  }

  #safetyPhase(): void {
    for (const node of this.#nodes) node.start();
    this.#clients.start();
    this.#nemesis.start();
    const untilMs = this.#safetyMs;
    while (this.#world.nowMs < untilMs) {
      this.#world.run(Math.min(untilMs, this.#world.nowMs + FULL_CHECK_MS));
      this.#checkEverything();
    }
  }

  #livenessPhase(): void {
    this.#nemesis.healAll();
    this.#witnessed?.heal(this.#nodes);
    this.#clients.finish();
    if (this.#witnessed !== undefined) return this.#convergeWith(this.#witnessed);
    const converge = this.#aftermath === undefined ? awaitConvergence : awaitConvergenceOrHalt;
    this.#recovery = converge(this.#world, this.#nodes, this.#clients);
    if (this.#application.hasPartialPartitions === true) {
      new PartialPartitions(this.#network, this.#nodes, this.#clients).run();
      awaitConvergence(this.#world, this.#nodes, this.#clients);
    }
    this.#checkEverything();
    this.#clients.check();
  }

  #convergeWith(witnessed: WitnessedNodes): void {
    const [world, nodes, clients] = [this.#world, this.#nodes, this.#clients];
    const { witness } = witnessed;
    // A repair and a start need the witness, so their bounds begin when lost requests have timed out.
    const needsAnswer = ({ disk, process }: SimulatedNode): boolean =>
      disk.isSpoiled || process?.driver.witness.isUnchecked === true;
    if (nodes.some(needsAnswer)) world.run(witness.calmMs);
    try {
      this.#recovery = awaitConvergence(world, nodes, clients);
    } catch (error) {
      const isStuck = error instanceof Violation && error.invariant === 'convergence';
      if (!isStuck || !witnessed.mustHalt(nodes)) throw error;
      witness.count('halted');
      return this.#checkEverything();
    }
    freezeRepeatedly(world, nodes, this.#settings);
    checkLostPartner({ network: this.#network, nodes, clients, settings: this.#settings, witness });
    awaitConvergence(world, nodes, clients);
    this.#checkEverything();
    clients.check();
  }

  #checkEverything(): void {
    const spoiled = this.#nodes.filter(({ disk }) => disk.isSpoiled).map(({ id }) => id);
    this.#invariants.checkEverything((nodeId) => !spoiled.includes(nodeId));
  }

  #failure(error: unknown): SimulationFailure {
    return {
      error: error instanceof Error ? error : new Error(String(error)),
      atMs: this.#world.nowMs,
      recent: this.#world.log.recent,
      nodes: [describeConditions(this.#world.conditions), ...describeNodes(this.#nodes)],
    };
  }

  #result(failure: SimulationFailure | undefined): SimulationResult {
    return {
      application: this.#application.name,
      seed: this.#options.seed,
      nodes: this.#nodes.length,
      failure,
      events: this.#world.events,
      virtualMs: this.#world.nowMs,
      safetyMs: this.#safetyMs,
      elections: this.#invariants.elections.elections,
      committed: this.#invariants.committed.lastIndex,
      commands: this.#invariants.commands.counts,
      operations: this.#clients.counts,
      reads: this.#invariants.readsDone,
      faults: this.#nemesis.counts,
      strikes: this.#nemesis.struck,
      clients: this.#settings.clients,
      witness: this.#witnessed?.witness.counts,
      recovery: this.#recovery,
      traffic: this.#network.counts as unknown as Readonly<Record<string, number>>,
      digest: this.#world.log.digest,
    };
  }
}

import { EventLog } from '../event-log.ts';
import { runWithEventLoops, type EventLoops, type Script } from '../event-loops.ts';
import { Violation } from '../invariants/violation.ts';
import { describeNodes } from '../liveness.ts';
import { LOSS_FAULTS } from '../nemesis/loss-faults.ts';
import { ALL_FAULTS, Nemesis } from '../nemesis/nemesis.ts';
import { RandomSource } from '../random.ts';
import { registerApplication } from '../services/register-application.ts';
import { drawConfig, drawSettings } from '../settings.ts';
import type { RunnableApplication, SimulationOptions, SimulationResult } from '../simulate.ts';
import { World } from '../world.ts';
import { LedgerCluster, type LedgerClusterOptions } from './ledger-cluster.ts';
import { ROLLBACK_FAULTS } from './rollback-faults.ts';
import { WriteTree } from './write-tree.ts';

const NAME = 'disks';
const SAFETY_MS = 4_000;
const POLL_MS = 50;
/** A repair reports that it is blocked after 30 s without progress. */
const SETTLED_MS_MAX = 45_000;
/** The share of the other kinds of fault that a run uses. */
const OTHER_FAULTS = 0.25;

/**
 * - swaps: a minority of the disks is damaged, emptied or swapped. No write may be lost.
 * - rollbacks: any disk may also go back in time, while members change. No loss may be silent.
 * - clones: like swaps, and then all disks are cloned.
 */
const PLOTS = ['swaps', 'swaps', 'rollbacks', 'rollbacks', 'clones'] as const;

/** The library's state machines, in memory or durable, on disks that an operator mishandles. */
export function disksApplication(): RunnableApplication {
  const runAsync = (options: SimulationOptions): Promise<SimulationResult> => {
    const scenario = new Scenario(options);
    return runWithEventLoops(scenario, scenario.script()).then(
      () => scenario.result(),
      (error: unknown) => scenario.result(error as Error),
    );
  };
  return { ...registerApplication(), name: NAME, runAsync };
}

class Scenario implements EventLoops {
  readonly world: World;
  running: EventLoops['running'];
  readonly #options: SimulationOptions;
  readonly #random: RandomSource;
  readonly #plot: (typeof PLOTS)[number];
  readonly #parts: LedgerClusterOptions;
  readonly #cluster: LedgerCluster;
  readonly #nemesis: Nemesis;

  constructor(options: SimulationOptions) {
    const world = new World(new RandomSource(options.seed), new EventLog(options.onLine));
    const random = world.random.fork(NAME);
    const drawn = drawSettings(random.fork('settings'), Math.max(3, options.nodes ?? 3));
    const settings = { ...drawn, rotsDisks: true, leaseReads: false };
    const plot = random.pick(PLOTS);
    const isDurable = random.chance(0.5);
    const trees = ['the default group', 'group 1'].map((name) => new WriteTree(name));
    const configOf = drawConfig(random.fork('config'), settings);
    world.note(`${plot}, ${isDurable ? 'durable' : 'in memory'}`);
    this.world = world;
    this.#options = options;
    this.#random = random;
    this.#plot = plot;
    this.#parts = { loops: this, settings, configOf, isDurable, trees };
    const cluster = (this.#cluster = new LedgerCluster(this.#parts));
    const usual = ALL_FAULTS.filter(
      (it) => LOSS_FAULTS.includes(it) || random.chance(OTHER_FAULTS),
    );
    const { faults: asked = ALL_FAULTS } = options;
    const isUnrestricted = ALL_FAULTS.every((it) => asked.includes(it));
    const ofPlot = plot === 'rollbacks' ? ROLLBACK_FAULTS : [];
    const faults = isUnrestricted ? [...usual, ...ofPlot] : asked;
    this.#nemesis = new Nemesis(
      {
        world,
        network: cluster.network,
        nodes: cluster.nodes,
        random: random.fork('nemesis'),
        press: (node, count) => cluster.write(node, count),
        mayLoseWrites: plot === 'rollbacks',
        disturbClients: () => false,
        evict: () => undefined,
      },
      { settings, faults, strikes: options.strikes },
    );
  }

  *script(): Script {
    const cluster = this.#cluster;
    const mayLose = this.#plot === 'rollbacks';
    for (const node of cluster.nodes) node.start();
    yield* this.#settle(cluster, false);
    for (const tree of this.#parts.trees) tree.mayFork = mayLose;
    this.#nemesis.start();
    yield* this.#load(cluster, this.#options.safetyMs ?? SAFETY_MS);
    this.#nemesis.healAll();
    yield* this.#settle(cluster, mayLose);
    if (this.#plot === 'clones') yield* this.#clone();
  }

  /** The clone runs beside its source, and records its addresses. One of its disks then strays. */
  *#clone(): Script {
    const source = this.#cluster;
    const clone = new LedgerCluster({ ...this.#parts, isClone: true });
    for (const tree of this.#parts.trees) tree.mayFork = true;
    clone.nodes.forEach((node, at) => node.wipe(source.nodes[at]!.disk.image()));
    for (const node of clone.nodes) node.start();
    for (const { id } of this.#random.shuffled(clone.nodes)) {
      yield* this.#settle(clone, false);
      checkKeepsApart(clone);
      const { driver, host, service } = clone.nodes.find((it) => it.process)!.process!;
      const { version: ifVersion, members: before } = driver.membership.members!;
      const members = before.map((it) => (it.id === id ? { ...it, ...clone.addressOf(id) } : it));
      service.post(0, () => host.changeMembers({ ifVersion, members }));
    }
    if (this.#random.chance(0.5)) yield* this.#settle(source, false);
    for (const node of clone.nodes) if (node.process !== undefined) node.crash('kill');
    const at = this.#random.below(source.nodes.length);
    source.nodes[at]!.wipe(clone.nodes[at]!.disk.image());
    source.nodes[at]!.start();
    yield* this.#settle(source, true);
  }

  *#load(cluster: LedgerCluster, durationMs: number): Script {
    const { burstIntervalMs, burstMax } = this.#parts.settings;
    for (const untilMs = this.world.nowMs + durationMs; this.world.nowMs < untilMs;) {
      cluster.write(this.#random.pick(cluster.nodes), this.#random.between(1, burstMax));
      yield this.#random.exponential(burstIntervalMs);
    }
  }

  /** Twice, with a write through each node, because a node may serve until it is contradicted. */
  *#settle(cluster: LedgerCluster, mayHalt: boolean): Script {
    for (let round = 0; round < 2; round += 1) {
      for (const node of cluster.nodes) cluster.write(node, 1);
      const untilMs = this.world.nowMs + SETTLED_MS_MAX;
      do yield POLL_MS;
      while (cluster.whatIsStuck(mayHalt).length > 0 && this.world.nowMs < untilMs);
      const stuck = cluster.whatIsStuck(mayHalt);
      if (stuck.length > 0) throw new Violation('convergence', stuck.join('\n  '));
    }
  }

  result(error?: Error): SimulationResult {
    const { world } = this;
    const { nodes, network, acknowledged: done, isBlocked } = this.#cluster;
    const { trees } = this.#parts;
    const isForked = this.#plot === 'rollbacks' && trees.some(({ hasForked }) => hasForked);
    const outcomes = { clonedDisks: this.#plot === 'clones', forked: isForked, blocked: isBlocked };
    const counts = Object.entries(outcomes).flatMap(([name, is]) =>
      is ? [[name, 1] as const] : [],
    );
    const { recent, digest } = world.log;
    return {
      application: NAME,
      seed: this.#options.seed,
      nodes: nodes.length,
      failure: error && { error, atMs: world.nowMs, recent, nodes: describeNodes(nodes) },
      events: world.events,
      virtualMs: world.nowMs,
      safetyMs: this.#options.safetyMs ?? SAFETY_MS,
      elections: Math.max(...nodes.map(({ process }) => process?.driver.elections ?? 0)),
      committed: trees.reduce((sum, { size }) => sum + size, 0),
      commands: { done, pending: 0, indeterminate: 0 },
      operations: { done, failed: 0, indeterminate: 0 },
      reads: 0,
      faults: new Map([...this.#nemesis.counts, ...counts]),
      strikes: this.#nemesis.struck,
      clients: nodes.length,
      recovery: undefined,
      traffic: { ...network.counts },
      digest,
    };
  }
}

/** The simulated network connects nodes by id, so this checks the addresses that they would dial. */
function checkKeepsApart(clone: LedgerCluster): void {
  for (const { id, process } of clone.nodes) {
    const dialled = process?.driver.membership.peers.filter(process.driver.history.mayDial);
    const stray = dialled?.find((it) => it.host !== clone.addressOf(it.id).host);
    if (stray) throw new Violation('oneHistory', `the clone of node ${id} dials ${stray.host}`);
  }
}

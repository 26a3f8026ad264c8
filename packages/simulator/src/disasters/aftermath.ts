import type { Clients } from '../application.ts';
import { OneHistory } from '../invariants/one-history.ts';
import { Violation } from '../invariants/violation.ts';
import { boundsUnder } from '../liveness.ts';
import type { Network } from '../network/network.ts';
import type { Observer } from '../node/observer.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { RandomSource } from '../random.ts';
import { stretchOf } from '../settings.ts';
import type { World } from '../world.ts';

const ROUNDS = 2;
const STEPS = 8;
const STEP_MS_MAX = 500;

/**
 * The final phase of a disaster run. Most or all nodes lose their disks, and may bootstrap a second
 * cluster while the others are down. Terms and indexes then repeat, so the only remaining invariant
 * is that two histories never mix.
 */
export class Aftermath {
  /** The nodes' observer. It checks the normal invariants only until this phase begins. */
  readonly observer: Observer;
  readonly #histories = new OneHistory();
  readonly #world: World;
  readonly #network: Network;
  readonly #random: RandomSource;
  hasBegun = false;

  constructor(invariants: Observer, world: World, network: Network) {
    this.#world = world;
    this.#network = network;
    this.#random = world.random.fork('aftermath');
    const histories = this.#histories;
    this.observer = new Proxy(invariants, {
      get:
        (_, name: keyof Observer) =>
        (...given: unknown[]): void => {
          for (const observer of this.hasBegun ? [histories] : [invariants, histories]) {
            const method = (observer as Partial<Observer>)[name];
            if (method !== undefined) Reflect.apply(method, observer, given);
          }
        },
    });
  }

  run(nodes: readonly SimulatedNode[], clients: Clients): void {
    const world = this.#world;
    const random = this.#random;
    this.hasBegun = true;
    for (let round = 0; round < ROUNDS; round += 1) {
      const lost = random
        .shuffled(nodes)
        .slice(0, random.between(nodes.length >> 1, nodes.length - 1) + 1);
      for (const node of lost) node.wipe();
      for (const node of nodes) if (node.process !== undefined) node.crash('power');
      for (const node of lost) node.start();
      for (let step = 0; step < STEPS; step += 1) this.#step(nodes, clients);
    }
    for (const link of this.#network.links()) link.heal();
    for (const node of nodes) if (node.process === undefined) node.start();
    for (const node of nodes) clients.press(node, 1);
    const untilMs = world.nowMs + boundsUnder(world.conditions).leaderMs;
    do world.run(world.nowMs + 2 * STEP_MS_MAX);
    while (this.#histories.unreported !== undefined && world.nowMs < untilMs);
    const { unreported } = this.#histories;
    if (unreported !== undefined) throw new Violation('oneHistory', unreported);
  }

  #step(nodes: readonly SimulatedNode[], clients: Clients): void {
    const world = this.#world;
    const random = this.#random;
    const stepMs = stretchOf(world.conditions) * random.range(0, STEP_MS_MAX);
    world.run(world.nowMs + stepMs);
    for (const node of nodes) clients.press(node, random.between(1, 4));
    const node = random.pick(nodes);
    const link = random.pick([...this.#network.links()]);
    if (node.process === undefined) node.start();
    else if (random.chance(0.15)) node.crash('power');
    else if (random.chance(0.3)) link.cut();
    else link.heal();
  }
}

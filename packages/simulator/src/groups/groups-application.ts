import type { Application, Stage } from '../application.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import { RegisterClients } from '../services/register-clients.ts';
import { Register } from '../services/register.ts';
import { awaitGroups, awakeOn } from './group-checks.ts';
import { PlacedGroup } from './placed-group.ts';

const GROUPS = 4;

/** One register in the default group, and one in each of several named groups. */
export function groupsApplication(groups = GROUPS): Application {
  return {
    name: 'groups',
    hasGroups: true,
    createService: () => new Register(),
    createClients: (stage) => new GroupsClients(stage, groups),
  };
}

class GroupsClients extends RegisterClients {
  readonly #stage: Stage;
  readonly #groups: readonly PlacedGroup[];

  constructor(stage: Stage, groups: number) {
    super(stage);
    this.#stage = stage;
    this.#groups = Array.from({ length: groups }, (_, at) => new PlacedGroup(at + 1, stage));
  }

  override start(): void {
    super.start();
    for (const group of this.#groups) group.start();
  }

  override press(node: SimulatedNode, count: number): void {
    super.press(node, count);
    for (const group of this.#groups) group.use(node);
  }

  override finish(): void {
    super.finish();
    for (const group of this.#groups) group.finish();
  }

  /** Groups must recover without traffic, go idle, and wake up when a node stops responding. */
  override check(): void {
    const { world, nodes, random, settings } = this.#stage;
    const able = (): SimulatedNode[] => nodes.filter(({ refusal }) => refusal === undefined);
    awaitGroups(world, 'convergence', () => this.whatIsStuckOn(able()));
    const hasHalted = this.#groups.some((group) => group.awaitsRecovery);
    if (!hasHalted) awaitGroups(world, 'groupsRest', () => able().flatMap(awakeOn));
    const isReadable = (id: number) => nodes.some((it) => it.id === id && !it.disk.isSpoiled);
    for (const { invariants } of this.#groups) invariants.checkEverything(isReadable);
    if (nodes.length < 3 || nodes.some(({ disk }) => disk.isSpoiled)) return;
    // A pause stops a simulated clock, on which the default group's leases rely.
    if (settings.leaseReads) return;
    const silent = random.pick(nodes);
    const others = nodes.filter((node) => node !== silent);
    silent.process?.consensus.pause();
    awaitGroups(world, 'convergence', () => this.whatIsStuckOn(others));
    for (const group of this.#groups) group.use(random.pick(others));
    awaitGroups(world, 'convergence', () => this.whatIsStuckOn(others));
    awaitGroups(world, 'groupsRest', () => others.flatMap(awakeOn));
  }

  whatIsStuckOn(nodes: readonly SimulatedNode[]): string[] {
    return this.#groups.flatMap((group) => group.whatIsStuck(nodes, this.#stage.settings.nodeIds));
  }
}

import type { Application, Stage } from '../application.ts';
import { Violation } from '../invariants/violation.ts';
import { boundsUnder } from '../liveness.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import { RegisterClients } from '../services/register-clients.ts';
import { Register } from '../services/register.ts';
import { SimulatedGroup } from './simulated-group.ts';

const GROUPS = 4;
const POLL_MS = 20;

/** One register in the default group, and one in each of several named groups. */
export function groupsApplication(): Application {
  return {
    name: 'groups',
    hasGroups: true,
    createService: () => new Register(),
    createClients: (stage) => new GroupsClients(stage),
  };
}

class GroupsClients extends RegisterClients {
  readonly #stage: Stage;
  readonly #groups: readonly SimulatedGroup[];

  constructor(stage: Stage) {
    super(stage);
    this.#stage = stage;
    this.#groups = Array.from({ length: GROUPS }, (_, at) => new SimulatedGroup(at + 1, stage));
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
    const { nodes, random, settings } = this.#stage;
    const able = (): SimulatedNode[] => nodes.filter(({ refusal }) => refusal === undefined);
    this.#await('convergence', () => this.#stuckOn(able()));
    this.#await('groupsRest', () => able().flatMap(awakeOn));
    const isReadable = (id: number) => nodes.some((it) => it.id === id && !it.disk.isSpoiled);
    for (const { invariants } of this.#groups) invariants.checkEverything(isReadable);
    if (nodes.length < 3 || nodes.some(({ disk }) => disk.isSpoiled)) return;
    // A pause stops a simulated clock, on which the default group's leases rely.
    if (settings.leaseReads) return;
    const silent = random.pick(nodes);
    const others = nodes.filter((node) => node !== silent);
    silent.process?.consensus.pause();
    this.#await('convergence', () => this.#stuckOn(others));
    for (const group of this.#groups) group.use(random.pick(others));
    this.#await('convergence', () => this.#stuckOn(others));
    this.#await('groupsRest', () => others.flatMap(awakeOn));
  }

  #stuckOn(nodes: readonly SimulatedNode[]): string[] {
    return this.#groups.flatMap((group) => group.whatIsStuck(nodes));
  }

  #await(invariant: 'convergence' | 'groupsRest', whatIsLeft: () => readonly string[]): void {
    const { world } = this.#stage;
    const untilMs = world.nowMs + boundsUnder(world.conditions).calmMs;
    for (let left = whatIsLeft(); left.length > 0; left = whatIsLeft()) {
      if (world.nowMs >= untilMs) throw new Violation(invariant, left.join('\n  '));
      world.run(world.nowMs + POLL_MS);
    }
  }
}

const awakeOn = ({ id, process }: SimulatedNode): string[] =>
  [...(process?.groups?.host.awake ?? [])].map(
    (group) => `group ${group.id} is awake on node ${id}`,
  );

import type { CatalogueCommand, GroupRecord } from '@bellwether/cluster/internal';
import { livesOn, moveCommand } from '@bellwether/cluster/internal';
import { foundersAmong, membersOfGroup } from '@bellwether/cluster/testing';
import type { GroupId } from '@bellwether/storage';
import type { Application, Stage } from '../application.ts';
import type { SimulatedNode, SimulatedProcess } from '../node/simulated-node.ts';
import type { RandomSource } from '../random.ts';
import { RegisterClients } from '../services/register-clients.ts';
import { stretchOf } from '../settings.ts';
import { CatalogueService } from './catalogue-service.ts';
import { awaitGroups, awakeOn } from './group-checks.ts';
import { OPEN_MS_MAX, SimulatedGroup } from './simulated-group.ts';
import { SimulatedKeeper } from './simulated-keeper.ts';

/** So few that a name is often removed and created again. The last is an application's group. */
const NAMES = ['a', 'b', 'c', 'database'];

/** Groups that are created, moved and removed through the catalogue, each with a register. */
export function catalogueApplication(): Application {
  return {
    name: 'catalogue',
    hasGroups: true,
    createService: () => new CatalogueService(),
    createClients: (stage) => new CatalogueClients(stage),
  };
}

class CatalogueClients extends RegisterClients {
  readonly #stage: Stage;
  readonly #random: RandomSource;
  readonly #keepers = new WeakMap<SimulatedProcess, SimulatedKeeper>();
  /** Every group that a node has opened, including the removed ones. */
  readonly #groups = new Map<GroupId, SimulatedGroup>();
  #isFinished = false;

  constructor(stage: Stage) {
    super(stage);
    this.#stage = stage;
    this.#random = stage.random.fork('catalogue');
  }

  override start(): void {
    super.start();
    this.#startKeepers();
    this.#operate(stretchOf(this.#stage.world.conditions) * this.#random.pick([100, 300, 800]));
  }

  override finish(): void {
    super.finish();
    this.#isFinished = true;
    for (const group of this.#groups.values()) group.finish();
  }

  /** Each group must end on exactly its nodes and go idle, and removed ones must be erased. */
  override check(): void {
    const { world, nodes } = this.#stage;
    const able = (): SimulatedNode[] => nodes.filter(({ refusal }) => refusal === undefined);
    awaitGroups(world, 'convergence', () => this.#stuckOn(able()));
    const hasHalted = [...this.#groups.values()].some((group) => group.awaitsRecovery);
    if (!hasHalted) awaitGroups(world, 'groupsRest', () => able().flatMap(awakeOn));
    const isReadable = (id: number) => nodes.some((it) => it.id === id && !it.disk.isSpoiled);
    for (const { invariants } of this.#groups.values()) invariants.checkEverything(isReadable);
  }

  /** Such a node would rightly bootstrap the group again, and lead its first term twice. */
  hasLastTrace(node: SimulatedNode): boolean {
    const { nodes } = this.#stage;
    const records = nodes.flatMap((it) => [
      ...(this.#keeperOn(it)?.catalogue.groups.values() ?? []),
    ]);
    return records.some(
      ({ id, founders, isFounded }) =>
        isFounded !== true &&
        founders.every((it) => it.role !== 'voter' || it.id === node.id) &&
        nodes.every((it) => it === node || this.#groups.get(id)?.hasEntriesOn(it) !== true),
    );
  }

  #startKeepers(): void {
    const { world, nodes } = this.#stage;
    for (const { process } of nodes) {
      if (process === undefined || this.#keepers.has(process)) continue;
      process.service.run(() => {
        if (this.#keepers.has(process)) return;
        const random = this.#random.fork(`keeper ${process.id.incarnation}`);
        const parts = { world, random, process, groupOf: this.#groupOf };
        this.#keepers.set(process, new SimulatedKeeper(parts));
      });
    }
    world.after(this.#random.range(1, OPEN_MS_MAX), () => this.#startKeepers());
  }

  readonly #groupOf = (id: GroupId): SimulatedGroup => {
    const known = this.#groups.get(id);
    if (known !== undefined) return known;
    const group = new SimulatedGroup(id, this.#stage);
    this.#groups.set(id, group);
    if (!this.#isFinished) group.start();
    return group;
  };

  #keeperOn({ process }: SimulatedNode): SimulatedKeeper | undefined {
    return process && this.#keepers.get(process);
  }

  /** An operator changes a group through a random node, whose catalogue may be out of date. */
  #operate(meanMs: number): void {
    this.#stage.world.after(this.#random.exponential(meanMs), () => {
      if (this.#isFinished) return;
      const node = this.#random.pick(this.#stage.nodes);
      const keeper = this.#keeperOn(node);
      node.process?.service.run(() => {
        const command = keeper && this.#commandFor(keeper);
        if (command !== undefined) keeper?.propose(command);
      });
      this.#operate(meanMs);
    });
  }

  #commandFor({ catalogue, defaultGroup }: SimulatedKeeper): CatalogueCommand | undefined {
    const random = this.#random;
    const members = defaultGroup.status.members?.members ?? [];
    const all = members.map(({ id }) => id);
    const name = random.pick(NAMES);
    if (name === 'database') {
      if (catalogue.groups.has(name))
        return random.chance(0.2) ? { type: 'remove', name } : undefined;
      const founders = membersOfGroup({ name, nodes: [defaultGroup.nodeId] }, members);
      const plan = { name, kind: 'sqlite', founders } as const;
      return founders[0]?.role === 'voter' ? { type: 'create', plan } : undefined;
    }
    const isPinned = all.length > 0 && random.chance(0.7);
    const nodes = isPinned
      ? random.shuffled(all).slice(0, random.between(1, all.length))
      : undefined;
    const founders = foundersAmong(membersOfGroup({ name, nodes }, members));
    if (!founders.some(({ role }) => role === 'voter')) return undefined;
    if (!catalogue.groups.has(name)) return { type: 'create', plan: { name, nodes, founders } };
    if (random.chance(0.3)) return { type: 'remove', name };
    return moveCommand(name, nodes, members);
  }

  #stuckOn(nodes: readonly SimulatedNode[]): string[] {
    const digests = new Set(nodes.map(({ process }) => process?.host.service.digest()));
    const catalogue = nodes[0] && this.#keeperOn(nodes[0])?.catalogue;
    if (catalogue === undefined || digests.size > 1) return ['the catalogues differ'];
    const records = [...catalogue.groups.values()];
    return [
      ...nodes.flatMap((node) => leftoversOn(node, records)),
      ...records.flatMap((record) => this.#whatIsStuckIn(record, nodes)),
    ];
  }

  #whatIsStuckIn(record: GroupRecord, able: readonly SimulatedNode[]): string[] {
    const { id, leaving, nodes = this.#stage.settings.nodeIds } = record;
    if (this.#groupOf(id).awaitsRecovery) return [];
    const own = able.filter((node) => livesOn(record, node.id));
    const stuck = this.#groupOf(id).whatIsStuck(own, nodes);
    if (leaving === undefined) return stuck;
    return [`group ${id} is still moving to ${nodes.join(' ')}`, ...stuck];
  }
}

/** Describes the replicas that should be closed, and the data that should be erased. */
function leftoversOn({ id, process }: SimulatedNode, records: readonly GroupRecord[]): string[] {
  if (process?.groups === undefined) return [`node ${id} is down`];
  const { replicas, host } = process.groups;
  const own = new Set(records.filter((it) => livesOn(it, id)).map((it) => it.id));
  const open = [...replicas.keys()].filter((group) => !own.has(group));
  const stored = host.useLog().groups.filter((group) => !records.some((it) => it.id === group));
  return [
    ...open.map((group) => `group ${group} is still open on node ${id}`),
    ...stored.map((group) => `node ${id} still has data of the removed group ${group}`),
  ];
}

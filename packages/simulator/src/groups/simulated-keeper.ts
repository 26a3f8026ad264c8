import type { NodeStatus } from '@bellwether/cluster';
import { type CatalogueCommand, type GroupRecord, LIMITS } from '@bellwether/cluster/internal';
import { type Catalogue, livesOn } from '@bellwether/cluster/internal';
import {
  type GroupControl,
  GroupReconciler,
  initialMembershipOf,
  membersOfGroup,
} from '@bellwether/cluster/testing';
import type { GroupId } from '@bellwether/storage';
import { assert } from '../assert.ts';
import type { SimulatedProcess } from '../node/simulated-node.ts';
import type { RandomSource } from '../random.ts';
import { ThreadHop } from '../thread.ts';
import type { World } from '../world.ts';
import { CatalogueService } from './catalogue-service.ts';
import type { ProcessGroups } from './process-groups.ts';
import { OPEN_MS_MAX, type SimulatedGroup } from './simulated-group.ts';

/** Maximum latency between the threads. */
const HOP_MS_MAX = 2;
/** An application's replica runs for this long before its program opens a group. */
const PROGRAM_START_MS_MAX = 1_500;

/** Runs on the consensus thread, and calls `onDone` there. */
type Step = (onDone: () => void) => void;

export interface KeeperParts {
  readonly world: World;
  readonly random: RandomSource;
  readonly process: SimulatedProcess;
  readonly groupOf: (id: GroupId) => SimulatedGroup;
}

/**
 * The production GroupReconciler in one simulated process. Like GroupKeeper, this class opens and
 * closes the replicas for it, but with callbacks instead of promises.
 */
export class SimulatedKeeper {
  readonly catalogue: Catalogue;
  readonly defaultGroup: { readonly nodeId: number; status: Pick<NodeStatus, 'members' | 'raft'> };
  readonly #parts: KeeperParts;
  readonly #groups: ProcessGroups;
  readonly #reconciler: GroupReconciler;
  readonly #toConsensus: ThreadHop;
  readonly #toService: ThreadHop;
  /** The groups that are open or being opened. */
  readonly #wanted = new Set<GroupId>();
  /** The pending steps of each group, of which the first is running. */
  readonly #steps = new Map<GroupId, Step[]>();

  /** Call on the service thread. */
  constructor(parts: KeeperParts) {
    const { world, random, process } = parts;
    const { service } = process.host;
    assert(service instanceof CatalogueService, 'the default group keeps the catalogue');
    assert(process.groups !== undefined, 'the process hosts groups');
    const delayMs = (): number => random.range(0, HOP_MS_MAX);
    this.#parts = parts;
    this.#groups = process.groups;
    this.#toConsensus = new ThreadHop(world, process.consensus, delayMs);
    this.#toService = new ThreadHop(world, process.service, delayMs);
    this.catalogue = service.catalogue;
    this.defaultGroup = { nodeId: process.id.nodeId, status: statusOf(process) };
    this.#reconciler = new GroupReconciler(
      {
        catalogue: this.catalogue,
        defaultGroup: this.defaultGroup,
        channels: {
          order: (order) => this.#toConsensus.post(() => this.#obey(order)),
          soon: (action) => process.service.post(0, action),
        },
        membersOf: membersOfGroup,
        votersKept: random.pick([1, 3]),
        propose: (command) => this.propose(command),
        onChange: (_before, after) => after && this.#open(after),
      },
      { has: (id) => this.#wanted.has(id), close: (ids, onClosed) => this.#close(ids, onClosed) },
    );
    service.afterRead(process.host.readIndex('quorum'), () => this.#reconciler.begin());
    this.#report();
  }

  propose(command: CatalogueCommand): void {
    const { world, process } = this.#parts;
    const summary = JSON.stringify(command, (key, value: unknown) =>
      key === 'founders' ? undefined : value,
    );
    world.note(`${process.id.nodeId} proposes ${summary}`);
    process.host.propose(this.catalogue.codec.encode(command));
  }

  #report(): void {
    const { process } = this.#parts;
    this.defaultGroup.status = statusOf(process);
    this.#reconciler.onStatus();
    process.service.post(LIMITS.statusIntervalMs, () => this.#report());
  }

  #obey(order: GroupControl): void {
    const { host } = this.#groups;
    const { membership } = this.#parts.process.driver;
    if (order.type === 'pinned') return membership.onPinnedGroups(order.groups);
    if (order.type === 'assigned') return void (host.assigned = order.groups);
    if (order.type === 'keep') return host.keepOnly(new Set(order.groups), order.newest);
    assert(order.type === 'place', 'the reconciler gives no other orders');
    this.#parts.groupOf(order.group).invariants.onChangeRequested();
    host.groups.get(order.group)?.moveTo(order.place);
  }

  #open(record: GroupRecord): void {
    const { id } = record;
    const { nodeId } = this.defaultGroup;
    if (!livesOn(record, nodeId) || this.#wanted.has(id)) return;
    const { world, process, random, groupOf } = this.#parts;
    const reconciler = this.#reconciler;
    const toService = this.#toService;
    const { members, start, age } = reconciler.settingsOf(record);
    const open: Step = (onDone) => {
      const group = groupOf(id);
      const { leaseReads, config } = group.settingsOn(nodeId);
      world.note(`${nodeId} opens group ${id}: ${start}, ${age ?? 'age unknown'}`);
      this.#groups.open(id, group.invariants, {
        age,
        leaseReads,
        config: { ...config, initialMembership: initialMembershipOf(members, start) },
        onFounded: () => toService.post(() => reconciler.onOutcome({ type: 'founded', group: id })),
        onPlaced: (version) =>
          toService.post(() => reconciler.onOutcome({ type: 'placed', group: id, version })),
      });
      toService.post(() => reconciler.onOpened(record));
      onDone();
    };
    this.#wanted.add(id);
    const delayMs = random.range(1, record.kind === undefined ? OPEN_MS_MAX : PROGRAM_START_MS_MAX);
    this.#enqueue(id, (onDone) => process.consensus.post(delayMs, () => open(onDone)));
  }

  #close(ids: readonly GroupId[], onClosed: () => void): void {
    let left = ids.length;
    for (const id of ids) {
      this.#wanted.delete(id);
      this.#enqueue(id, (onDone) =>
        this.#groups.close(id, () => {
          if (--left === 0) this.#toService.post(onClosed);
          onDone();
        }),
      );
    }
  }

  #enqueue(id: GroupId, step: Step): void {
    const steps = this.#steps.get(id) ?? [];
    this.#steps.set(id, steps);
    const runFirst = (): void =>
      steps[0]?.(() => {
        steps.shift();
        runFirst();
      });
    this.#toConsensus.post(() => (steps.push(step) === 1 ? runFirst() : undefined));
  }
}

const statusOf = ({ driver }: SimulatedProcess): Pick<NodeStatus, 'members' | 'raft'> => ({
  members: driver.membership.members,
  raft: driver.core.status(),
});

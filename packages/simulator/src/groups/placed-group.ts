import type { Member } from '@bellwether/cluster';
import type { NodeId } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import type { Stage } from '../application.ts';
import { memberAt } from '../settings.ts';
import { OPEN_MS_MAX, SimulatedGroup } from './simulated-group.ts';

const voterAt = (id: NodeId): Member => ({ ...memberAt(id), role: 'voter', priority: 1, note: '' });

/** A group that is open on every node, and that the simulator moves without a catalogue. */
export class PlacedGroup extends SimulatedGroup {
  #place: { readonly members: readonly Member[]; readonly version: number };

  constructor(number: GroupId, stage: Stage) {
    super(number, stage);
    this.#place = { members: stage.settings.nodeIds.map(voterAt), version: 0 };
  }

  override start(): void {
    const { nodes, settings } = this.stage;
    const { random } = this;
    this.#openWhereMissing();
    super.start();
    if (random.chance(0.5)) return;
    this.repeat(2000, () => {
      const count = random.between(1, nodes.length);
      this.#moveTo(random.shuffled(settings.nodeIds).slice(0, count));
    });
  }

  /** Also moves the group back to all nodes. */
  override finish(): void {
    super.finish();
    if (this.#place.version > 0) this.#moveTo(this.stage.settings.nodeIds);
  }

  #openWhereMissing(): void {
    const { world, nodes } = this.stage;
    for (const node of nodes) {
      if (this.replicaOn(node) !== undefined) continue;
      node.process?.consensus.run(() => {
        if (this.replicaOn(node) !== undefined || node.process?.groups?.isOpeningLate) return;
        const age = this.invariants.committed.lastIndex > 0 ? 'founded' : undefined;
        const settings = { ...this.settingsOn(node.id), age } as const;
        const replica = node.process?.groups?.open(this.number, this.invariants, settings);
        replica?.group.moveTo(this.#place);
      });
    }
    world.after(this.random.range(1, OPEN_MS_MAX), () => this.#openWhereMissing());
  }

  #moveTo(ids: readonly NodeId[]): void {
    const members = ids.toSorted((one, other) => one - other).map(voterAt);
    this.#place = { members, version: this.#place.version + 1 };
    this.stage.world.note(`group ${this.number} is to live on ${ids.join(' ')}`);
    this.invariants.onChangeRequested();
    for (const node of this.stage.nodes) {
      node.process?.consensus.run(() => this.replicaOn(node)?.group.moveTo(this.#place));
    }
  }
}

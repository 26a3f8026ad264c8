import { livesOn } from '@bellwether/cluster/internal';
import { Refusal } from '../../common/refusal.ts';
import type { NodeGroups } from '../groups/node-groups.ts';
import { HEALTH_LIMITS } from '../limits.ts';
import type { Replica } from '../replica.ts';
import type { NodeCondition } from './node-condition.ts';
import { type Condition, NOT_IN_GROUP, type Phase, ReplicaCondition } from './replica-condition.ts';

/** The readiness of the named groups on this node. A group costs nothing until it is probed. */
export class GroupConditions {
  readonly #node: NodeCondition;
  readonly #probed = new WeakMap<Replica, ProbedGroup>();

  constructor(node: NodeCondition) {
    this.#node = node;
  }

  /** @throws Refusal if there is no such group */
  async of(name: string): Promise<Condition> {
    const { phase, text, groups } = this.#node;
    if (groups === undefined || phase === 'starting' || phase === 'stopping') {
      return unready(phase, text);
    }
    const replica = groups.replicaOf(name);
    if (replica === undefined) return this.#ofClosed(name, groups);
    if (replica.clientAddress === undefined) {
      return unready('starting', "the node cannot open the group's client port");
    }
    const probed = this.#probed.get(replica) ?? new ProbedGroup(replica);
    this.#probed.set(replica, probed);
    await probed.checkProgress();
    return probed.condition;
  }

  #ofClosed(name: string, { records, defaultGroup }: NodeGroups): Condition {
    const { phase, text } = this.#node;
    // Until the default group serves, its list of groups may be outdated.
    if (phase !== 'serving' && phase !== 'rebuilding') return unready(phase, text);
    const group = records.get(name);
    if (group === undefined) throw new Refusal(404, 'there is no such group');
    return livesOn(group, defaultGroup.settings.nodeId)
      ? unready('starting', 'the node is opening the group')
      : unready('noMember', NOT_IN_GROUP);
  }
}

/** An idle group sends no heartbeats, so a follower asks its leader for the commit index. */
class ProbedGroup {
  readonly condition: ReplicaCondition;
  /** At most one read is in flight, however often the group is probed. */
  #barrier: (() => boolean) | undefined;

  constructor(replica: Replica) {
    this.condition = new ReplicaCondition(replica, () => this.#takeAnswer());
  }

  async checkProgress(): Promise<void> {
    const { phase, replica } = this.condition;
    if (phase !== 'catchingUp') return;
    this.#barrier ??= replica.readBarrier('quorum');
    await replica.waits.until(this.#barrier, HEALTH_LIMITS.catchUpMsMax);
  }

  /** After the next outage, the leader must be asked again. */
  #takeAnswer(): boolean {
    if (this.#barrier?.() !== true) return false;
    this.#barrier = undefined;
    return true;
  }
}

function unready(phase: Phase, text: string): Condition {
  return { phase, text, replica: undefined, serves: () => false };
}

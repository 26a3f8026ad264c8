import { sleep } from '@bellwether/basics';
import { hasFounders, mayBootstrap } from '../service/backup/restored-groups.ts';
import type { CatalogueCommand, GroupPlan, GroupRecord } from '../service/groups/catalogue.ts';
import { isUnused, livesOn, useCommand } from '../service/groups/catalogue.ts';
import type { GroupKeeper } from '../service/groups/group-keeper.ts';
import { checkGroupNodes, membersOfGroup } from '../service/groups/group-plans.ts';
import { ClusterError } from '../shared/errors.ts';
import { LIMITS } from '../shared/limits.ts';
import type { Member } from '../shared/membership/members.ts';
import { Cluster } from './cluster.ts';
import type { ClusterOptions } from './options.ts';

export type AnyGroup = Cluster<unknown, unknown, unknown>;
export type AnyGroupOptions = ClusterOptions<unknown, unknown, unknown>;

/** The default group, as far as it holds the catalogue. */
export interface CatalogueLog {
  /** Set once the node has stopped. */
  readonly failure: Error | undefined;
  readBarrier(options: { readonly signal: AbortSignal }): Promise<void>;
  /** Resolves when the command is applied here. */
  propose(command: CatalogueCommand, options: { readonly signal: AbortSignal }): Promise<unknown>;
}

/** Creates and opens the groups that run state machines, for a ClusterHost or an application. */
export class MachineGroups {
  readonly #keeper: GroupKeeper;
  readonly #log: CatalogueLog;

  constructor(keeper: GroupKeeper, log: CatalogueLog) {
    this.#keeper = keeper;
    this.#log = log;
  }

  /** The replica may have failed, and still be closing. */
  find(name: string): AnyGroup | undefined {
    const replica = this.#keeper.find(name);
    return replica instanceof Cluster ? replica : undefined;
  }

  /** @throws ClusterError NO_GROUP */
  recordOf(name: string): GroupRecord {
    const group = this.#keeper.catalogue.groups.get(name);
    if (group === undefined) throw new ClusterError('NO_GROUP', `there is no group ${name}`);
    return group;
  }

  /** The catalogue is up to date afterwards, too. */
  async currentMembers(signal: AbortSignal): Promise<readonly Member[]> {
    const { consensus } = this.#keeper.node;
    await this.#log.readBarrier({ signal });
    this.#keeper.begin();
    await this.until(() => consensus.status.members !== undefined, signal);
    return consensus.status.members?.members ?? [];
  }

  /**
   * Leaves an existing group unchanged. One with a `kind` starts on this node alone, also after a
   * restore if this node has its snapshot.
   */
  async create(
    plan: Pick<GroupPlan, 'name' | 'nodes' | 'kind'>,
    signal: AbortSignal,
    beforeCreation?: () => void,
  ): Promise<void> {
    const { catalogue, node } = this.#keeper;
    const members = await this.currentMembers(signal);
    const known = catalogue.groups.get(plan.name);
    const isRestoredHere =
      known?.kind !== undefined &&
      known.kind === plan.kind &&
      !hasFounders(known) &&
      mayBootstrap(known, node.consensusOptions.dataDirectory);
    if (!isRestoredHere && known?.kind === plan.kind) {
      await this.until(() => catalogue.groups.get(plan.name)?.founders.length !== 0, signal);
    }
    if (!isRestoredHere && catalogue.groups.has(plan.name)) return;
    if (!isRestoredHere) beforeCreation?.();
    checkGroupNodes(plan.nodes, members);
    const all = membersOfGroup(plan, members);
    const own = all.find(({ id }) => id === node.consensus.nodeId);
    if (plan.kind !== undefined && own === undefined) {
      throw new ClusterError('MEMBERS_REFUSED', 'this replica is not a member of the cluster');
    }
    const founders = plan.kind && own ? [{ ...own, role: 'voter' as const }] : all;
    const command: CatalogueCommand = isRestoredHere
      ? { type: 'found', name: plan.name, id: known.id, founders }
      : { type: 'create', plan: { ...plan, founders } };
    await this.#log.propose(command, { signal });
  }

  /** Returns this node's replica, and starts it if there is none. @throws ClusterError NO_GROUP */
  open(name: string, optionsOf: () => AnyGroupOptions): Promise<AnyGroup> {
    const group = this.recordOf(name);
    const { nodeId } = this.#keeper.node.consensus;
    if (!livesOn(group, nodeId)) {
      const where = `is placed on nodes ${group.nodes?.join(', ')}, not on node ${nodeId}`;
      throw new ClusterError('NO_GROUP', `group ${name} ${where}`);
    }
    return (
      (this.#keeper.replicaOf(group) as Promise<AnyGroup> | undefined) ??
      this.#keeper.open(group, async (consensusOf) => {
        const options = { ...optionsOf(), tls: undefined, secret: undefined };
        return Cluster.startWithConsensus(options, consensusOf, group.id);
      })
    );
  }

  /** Call it before a program may write to a group with a `kind`. */
  async recordUse(name: string, signal: AbortSignal): Promise<void> {
    if (isUnused(this.recordOf(name))) await this.#log.propose(useCommand(name), { signal });
  }

  /** Polls for a condition that shows in status reports. */
  async until(condition: () => boolean, signal: AbortSignal): Promise<void> {
    while (!condition()) {
      if (this.#log.failure !== undefined) throw this.#log.failure;
      await sleep(LIMITS.reportDelayMs);
      signal.throwIfAborted();
    }
  }
}

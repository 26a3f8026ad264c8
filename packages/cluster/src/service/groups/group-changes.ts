import { sleep } from '@bellwether/basics';
import { ClusterError } from '../../shared/errors.ts';
import { LIMITS } from '../../shared/limits.ts';
import {
  type GroupRefusal,
  livenessOf,
  refusalOfMove,
} from '../../shared/membership/group-quorums.ts';
import type { Member } from '../../shared/membership/members.ts';
import { hasFounders, mayBootstrap } from '../backup/restored-groups.ts';
import type { CatalogueCommand, GroupPlan, GroupRecord } from './catalogue.ts';
import { isUnused, moveCommand, useCommand } from './catalogue.ts';
import type { GroupKeeper } from './group-keeper.ts';
import { checkGroupNodes, foundersAmong } from './group-plans.ts';

/** The default group, as far as it holds the catalogue. */
export interface CatalogueLog {
  /** Set once the node has stopped. */
  readonly failure: Error | undefined;
  readBarrier(options: { readonly signal: AbortSignal | undefined }): Promise<void>;
  /** Resolves when the command is applied here. */
  propose(
    command: CatalogueCommand,
    options: { readonly signal: AbortSignal | undefined },
  ): Promise<unknown>;
}

/** Creates, moves and removes the groups of a server, a ClusterHost or an application. */
export class GroupChanges {
  readonly #keeper: GroupKeeper;
  readonly #log: CatalogueLog;

  constructor(keeper: GroupKeeper, log: CatalogueLog) {
    this.#keeper = keeper;
    this.#log = log;
  }

  /** @throws ClusterError NO_GROUP */
  recordOf(name: string): GroupRecord {
    const group = this.#keeper.catalogue.groups.get(name);
    if (group === undefined) throw new ClusterError('NO_GROUP', `there is no group ${name}`);
    return group;
  }

  /** The catalogue is up to date afterwards, too. */
  async currentMembers(signal?: AbortSignal): Promise<readonly Member[]> {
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
    plan: Omit<GroupPlan, 'founders'>,
    signal?: AbortSignal,
    beforeCreation?: () => void,
  ): Promise<void> {
    const { catalogue, node, membersOf } = this.#keeper;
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
    const all = membersOf(plan, members);
    const own = all.find(({ id }) => id === node.consensus.nodeId);
    if (plan.kind !== undefined && own === undefined) {
      throw new ClusterError('MEMBERS_REFUSED', 'this replica is not a member of the cluster');
    }
    const founders = plan.kind && own ? [{ ...own, role: 'voter' as const }] : foundersAmong(all);
    const command: CatalogueCommand = isRestoredHere
      ? { type: 'found', name: plan.name, id: known.id, founders }
      : { type: 'create', plan: { ...plan, founders } };
    await this.#log.propose(command, { signal });
  }

  /**
   * Commits a move, or returns the reason against it. The replicas then move in the background.
   *
   * @throws ClusterError NO_GROUP; as `checkGroupNodes`
   */
  async move(
    { name, nodes }: Pick<GroupPlan, 'name' | 'nodes'>,
    signal?: AbortSignal,
  ): Promise<GroupRefusal | undefined> {
    const members = await this.currentMembers(signal);
    const group = { ...this.recordOf(name), ...livenessOf(this.#keeper.node.consensus.status) };
    checkGroupNodes(nodes, members);
    const refusal = refusalOfMove(group, members, nodes);
    if (refusal === undefined)
      await this.#log.propose(moveCommand(name, nodes, members), { signal });
    return refusal;
  }

  /** Resolves, with the log's result, when this node's replica has stopped. */
  async remove(name: string, signal?: AbortSignal): Promise<unknown> {
    const result = await this.#log.propose({ type: 'remove', name }, { signal });
    await this.#keeper.catchUp();
    return result;
  }

  /** Call it before a program may write to a group with a `kind`. */
  async recordUse(name: string, signal?: AbortSignal): Promise<void> {
    if (isUnused(this.recordOf(name))) await this.#log.propose(useCommand(name), { signal });
  }

  /** Polls for a condition that shows in status reports. */
  async until(condition: () => boolean, signal?: AbortSignal): Promise<void> {
    while (!condition()) {
      if (this.#log.failure !== undefined) throw this.#log.failure;
      await sleep(LIMITS.reportDelayMs);
      signal?.throwIfAborted();
    }
  }
}

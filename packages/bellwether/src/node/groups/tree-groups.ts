import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  checkGroupName,
  GROUP_LIMITS,
  type GroupChanges,
  type GroupRecord,
} from '@bellwether/cluster/internal';
import { Refusal } from '../../common/refusal.ts';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import { SERVER_GROUP_LIMITS } from '../limits.ts';
import type { GroupConfig } from '../node-config.ts';
import type { Replica } from '../replica.ts';
import { chooseOffset, endpointsOf, type MemberEndpoint } from './group-ports.ts';

/**
 * Changes the groups of a server, which have client ports. Throws a Refusal, or a ClusterError for a
 * bad name or nodes.
 */
export class TreeGroups {
  readonly #defaultGroup: Replica;
  readonly #changes: GroupChanges;
  readonly #own: AddressInfo;

  /** @param own this node's client address */
  constructor(defaultGroup: Replica, changes: GroupChanges, own: AddressInfo) {
    this.#defaultGroup = defaultGroup;
    this.#changes = changes;
    this.#own = own;
  }

  /** Idempotent. `port` is the group's port on the node with the lowest client port. */
  async add(group: GroupConfig): Promise<void> {
    await this.#changes.currentMembers();
    const ports = this.#endpoints.map(({ clientPort }) => clientPort);
    const offset = group.port && group.port - Math.min(...ports);
    if (matches(await this.#create(group, offset), group, offset)) return;
    throw new Refusal(409, `group ${group.name} already exists, with another port or other nodes`);
  }

  async move(group: GroupConfig): Promise<void> {
    checkGroupName(group.name);
    const refusal = await this.#changes.move(group);
    if (refusal !== undefined) throw new Refusal(409, refusal.message);
  }

  /** @param checkRights called if the group exists; rejects to prevent the removal */
  async remove({ name }: GroupConfig, checkRights: () => Promise<void>): Promise<void> {
    checkGroupName(name);
    await this.#changes.currentMembers();
    this.#changes.recordOf(name);
    await checkRights();
    await this.#changes.remove(name);
  }

  /** Creates the configured groups that do not exist yet, with retries. Never rejects. */
  async addConfigured(isStopping: () => boolean): Promise<void> {
    const left = new Set(this.#defaultGroup.settings.groups);
    while (left.size > 0 && !isStopping()) {
      for (const group of left) if (await this.#tryAdd(group)) left.delete(group);
      await sleep(SERVER_GROUP_LIMITS.retryMs, undefined, { ref: false });
    }
  }

  get #endpoints(): readonly MemberEndpoint[] {
    const { consensus, settings } = this.#defaultGroup.options;
    return endpointsOf(consensus.status, settings, this.#own.port);
  }

  get #groups(): ReadonlyMap<string, GroupRecord> {
    return this.#defaultGroup.catalogue.state.groups;
  }

  /** @returns whether the group exists */
  async #tryAdd(group: GroupConfig): Promise<boolean> {
    const { log } = this.#defaultGroup.options;
    const offset = group.port && group.port - this.#own.port;
    try {
      if (matches(await this.#create(group, offset), group, offset)) return true;
      const text = `group ${group.name} has another port or other nodes than the configuration`;
      const nodes = group.nodes ? ` --nodes ${group.nodes.map(serverIdOf).join(',')}` : '';
      const advice = `correct the settings, or run "bellwether groups move ${group.name}${nodes}"`;
      log.event('groupDiffers', text, { advice });
      return true;
    } catch (error) {
      // Another node was faster, and the port in use is the group's own.
      if (this.#groups.has(group.name)) return false;
      const reason = withServerIds((error as Error).message);
      log.event('groupNotAdded', `group ${group.name} cannot be added yet`, { reason });
      return false;
    }
  }

  /** @returns the group of that name, whichever node has created it */
  async #create({ name, nodes }: GroupConfig, offset: number | undefined): Promise<GroupRecord> {
    checkGroupName(name);
    // If two new groups choose the same port, the catalogue accepts only the first.
    while (!this.#groups.has(name)) {
      if (this.#groups.size >= GROUP_LIMITS.groupsMax) {
        throw new Refusal(409, `a cluster has at most ${GROUP_LIMITS.groupsMax} groups`);
      }
      const use = { own: this.#own, members: this.#endpoints };
      const portOffset = await chooseOffset(offset, { ...use, groups: this.#groups.values() });
      await this.#changes.create({ name, nodes, portOffset });
    }
    return this.#changes.recordOf(name);
  }
}

function matches(record: GroupRecord, group: GroupConfig, offset: number | undefined): boolean {
  const [has, wanted] = [record, group].map(({ nodes }) => nodes?.toSorted((a, b) => a - b).join());
  return has === wanted && (offset ?? record.portOffset) === record.portOffset;
}

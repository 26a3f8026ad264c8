import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Member } from '@bellwether/cluster';
import {
  type CatalogueCommand,
  checkGroupName,
  checkGroupNodes,
  GROUP_LIMITS,
  type GroupRecord,
  moveCommand,
  nodesUp,
  refusalOfMove,
} from '@bellwether/cluster/internal';
import { Refusal } from '../../common/refusal.ts';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import type { FeatureCheck } from '../feature-check.ts';
import { SERVER_GROUP_LIMITS } from '../limits.ts';
import type { GroupConfig } from '../node-config.ts';
import type { Replica } from '../replica.ts';
import { chooseOffset, endpointsOf, type MemberEndpoint, serversOfGroup } from './group-ports.ts';

const { changeMsMax, featureCheckMsMax, retryMs } = SERVER_GROUP_LIMITS;

/** Adds, moves and removes groups. Throws a Refusal, or a ClusterError for a bad name or nodes. */
export class GroupChanges {
  readonly #defaultGroup: Replica;
  readonly #featureCheck: FeatureCheck;
  readonly #own: AddressInfo;

  /** @param own this node's client address */
  constructor(defaultGroup: Replica, featureCheck: FeatureCheck, own: AddressInfo) {
    this.#defaultGroup = defaultGroup;
    this.#featureCheck = featureCheck;
    this.#own = own;
  }

  /** Idempotent. `port` is the group's port on the node with the lowest client port. */
  async add(group: GroupConfig): Promise<void> {
    await this.#catchUp();
    const ports = this.#endpoints.map(({ clientPort }) => clientPort);
    const offset = group.port && group.port - Math.min(...ports);
    if (matches(await this.#create(group, offset), group, offset)) return;
    throw new Refusal(409, `group ${group.name} already exists, with another port or other nodes`);
  }

  /** Resolves when the move is committed; the replicas then move in the background. */
  async move({ name, nodes }: GroupConfig): Promise<void> {
    const group = await this.#expect(name);
    checkGroupNodes(nodes, this.#members);
    const up = nodesUp(this.#defaultGroup.options.consensus.status);
    const refusal = refusalOfMove({ ...group, up }, this.#members, nodes);
    if (refusal !== undefined) throw new Refusal(409, refusal.message);
    await this.#commit(moveCommand(name, nodes, this.#members));
  }

  /** @param checkRights called if the group exists; rejects to prevent the removal */
  async remove({ name }: GroupConfig, checkRights: () => Promise<void>): Promise<void> {
    await this.#expect(name);
    await checkRights();
    await this.#commit({ type: 'remove', name });
  }

  /** Creates the configured groups that do not exist yet, with retries. Never rejects. */
  async addConfigured(isStopping: () => boolean): Promise<void> {
    const left = new Set(this.#defaultGroup.settings.groups);
    while (left.size > 0 && !isStopping()) {
      for (const group of left) if (await this.#tryAdd(group)) left.delete(group);
      await sleep(retryMs, undefined, { ref: false });
    }
  }

  get #members(): readonly Member[] {
    return this.#defaultGroup.options.consensus.status.members?.members ?? [];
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
      const members = this.#members;
      checkGroupNodes(nodes ?? members.map(({ id }) => id), members);
      const use = { own: this.#own, members: this.#endpoints };
      const portOffset = await chooseOffset(offset, { ...use, groups: this.#groups.values() });
      const placed = { name, nodes, portOffset };
      const plan = { ...placed, founders: serversOfGroup(placed, members) };
      await this.#commit({ type: 'create', plan });
    }
    return this.#groups.get(name) as GroupRecord;
  }

  async #expect(name: string): Promise<GroupRecord> {
    checkGroupName(name);
    await this.#catchUp();
    const group = this.#groups.get(name);
    if (group === undefined) throw new Refusal(404, `there is no group ${name}`);
    return group;
  }

  async #catchUp(): Promise<void> {
    const isCurrent = this.#defaultGroup.readBarrier('quorum');
    if (await this.#defaultGroup.waits.until(isCurrent, changeMsMax)) return;
    throw new Refusal(503, 'this node cannot reach a leader: nothing was changed');
  }

  /** Resolves when the command is applied here. */
  async #commit(command: CatalogueCommand): Promise<void> {
    const { catalogue, waits } = this.#defaultGroup;
    if (catalogue.state.newest === 0) await this.#checkSupport();
    if (await waits.until(catalogue.propose(command), changeMsMax)) return;
    throw new Refusal(504, 'the change was not committed in time: it may still happen');
  }

  /** A release without groups would skip the entry, and leave it out of its snapshots. */
  async #checkSupport(): Promise<void> {
    this.#featureCheck.begin();
    const unconfirmed = await this.#featureCheck.ask(featureCheckMsMax);
    if (unconfirmed.length === 0) return;
    const reasons = unconfirmed.map(({ nodeId, isConnected }) => {
      const why = isConnected ? 'too old for groups, or hangs: upgrade it' : 'down: start it';
      return `node ${serverIdOf(nodeId)} is ${why}`;
    });
    throw new Refusal(409, `the first group needs every member; ${reasons.join('; ')}`);
  }
}

function matches(record: GroupRecord, group: GroupConfig, offset: number | undefined): boolean {
  const [has, wanted] = [record, group].map(({ nodes }) => nodes?.toSorted((a, b) => a - b).join());
  return has === wanted && (offset ?? record.portOffset) === record.portOffset;
}

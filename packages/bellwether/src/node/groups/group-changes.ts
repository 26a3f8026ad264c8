import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Member } from '@bellwether/cluster';
import {
  checkGroupName,
  checkGroupNodes,
  GROUP_LIMITS,
  type GroupRecord,
} from '@bellwether/cluster/internal';
import { Refusal } from '../../common/refusal.ts';
import { withServerIds } from '../../common/server-id.ts';
import { until } from '../../zookeeper/until.ts';
import type { ZookeeperServerOptions } from '../../zookeeper/zookeeper-server-options.ts';
import type { GroupConfig } from '../node-config.ts';
import type { UnnamedServer } from './default-group.ts';
import { chooseOffset, type Door, doorsOf, serversOfGroup } from './group-ports.ts';
import { SERVER_GROUP_LIMITS } from './limits.ts';

/** Adds, moves and removes groups. Throws a Refusal, or a ClusterError for a bad name or nodes. */
export class GroupChanges {
  readonly #unnamed: UnnamedServer;
  readonly #options: ZookeeperServerOptions;
  readonly #own: AddressInfo;

  /** @param own where this node accepts clients */
  constructor(unnamed: UnnamedServer, options: ZookeeperServerOptions, own: AddressInfo) {
    this.#unnamed = unnamed;
    this.#options = options;
    this.#own = own;
  }

  /** `port` is that at the node with the lowest client port. The same again changes nothing. */
  async add(wish: GroupConfig): Promise<void> {
    await this.#catchUp();
    const ports = this.#doors.map(({ clientPort }) => clientPort);
    const offset = wish.port && wish.port - Math.min(...ports);
    if (isAsWished(await this.#create(wish, offset), wish, offset)) return;
    throw new Refusal(
      409,
      `there is a group ${wish.name} already, with another port or other nodes`,
    );
  }

  /** Resolves when it is decided; the group then moves by itself. */
  async move({ name, nodes }: GroupConfig): Promise<void> {
    await this.#expect(name);
    checkGroupNodes(nodes, this.#members);
    const all = this.#members.map(({ id }) => id);
    await this.#unnamed.catalogueLog.change({ type: 'move', name, nodes, all });
  }

  /** @param checkRights is called for a group that exists, and rejects to keep it */
  async remove({ name }: GroupConfig, checkRights: () => Promise<void>): Promise<void> {
    await this.#expect(name);
    await checkRights();
    await this.#unnamed.catalogueLog.change({ type: 'remove', name });
  }

  /** Creates those that the settings name and the cluster has not. Never rejects. */
  async addThoseOfSettings(isStopping: () => boolean): Promise<void> {
    const left = new Set(this.#options.settings.groups);
    while (left.size > 0 && !isStopping()) {
      for (const wish of left) if (await this.#addOfSettings(wish)) left.delete(wish);
      await sleep(SERVER_GROUP_LIMITS.retryMs, undefined, { ref: false });
    }
  }

  get #members(): readonly Member[] {
    return this.#options.consensus.status.members?.members ?? [];
  }

  get #doors(): readonly Door[] {
    return doorsOf(this.#options.consensus.status, this.#own.port);
  }

  get #groups(): ReadonlyMap<string, GroupRecord> {
    return this.#unnamed.catalogueLog.catalogue.groups;
  }

  /** @returns whether the group is there */
  async #addOfSettings(wish: GroupConfig): Promise<boolean> {
    const { log } = this.#options;
    const offset = wish.port && wish.port - this.#own.port;
    try {
      if (isAsWished(await this.#create(wish, offset), wish, offset)) return true;
      const text = `group ${wish.name} has another port or other nodes than the settings say`;
      log.event('groupDiffers', text);
      return true;
    } catch (error) {
      // Another node was faster, and the port that was found taken is the group's own.
      if (this.#groups.has(wish.name)) return false;
      const reason = withServerIds((error as Error).message);
      log.event('groupNotAdded', `group ${wish.name} can't be added yet`, { reason });
      return false;
    }
  }

  /** @returns the group of that name, whoever has created it */
  async #create({ name, nodes }: GroupConfig, offset: number | undefined): Promise<GroupRecord> {
    checkGroupName(name);
    // Where two get the same port at once, the catalogue takes the first.
    while (!this.#groups.has(name)) {
      if (this.#groups.size >= GROUP_LIMITS.groupsMax) {
        throw new Refusal(409, `a cluster has at most ${GROUP_LIMITS.groupsMax} groups`);
      }
      const members = this.#members;
      checkGroupNodes(nodes ?? members.map(({ id }) => id), members);
      const use = { own: this.#own, members: this.#doors };
      const portOffset = await chooseOffset(offset, { ...use, groups: this.#groups.values() });
      const placed = { name, nodes, portOffset };
      const plan = { ...placed, founders: serversOfGroup(placed, members) };
      await this.#unnamed.catalogueLog.change({ type: 'create', plan });
    }
    return this.#groups.get(name) as GroupRecord;
  }

  async #expect(name: string): Promise<void> {
    checkGroupName(name);
    await this.#catchUp();
    if (!this.#groups.has(name)) throw new Refusal(404, `there is no group ${name}`);
  }

  async #catchUp(): Promise<void> {
    const { catalogueLog, coordinator } = this.#unnamed;
    const covers = catalogueLog.askHowFar();
    const isCurrent = (): boolean => covers(coordinator.lastAppliedIndex);
    await until(isCurrent, SERVER_GROUP_LIMITS.changeMsMax);
    if (!isCurrent()) throw new Refusal(503, 'this node reaches no leader: nothing was changed');
  }
}

function isAsWished(group: GroupRecord, wish: GroupConfig, offset: number | undefined): boolean {
  const [has, wanted] = [group, wish].map(({ nodes }) => nodes?.toSorted((a, b) => a - b).join());
  return has === wanted && (offset ?? group.portOffset) === group.portOffset;
}

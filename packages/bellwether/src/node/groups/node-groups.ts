import type { AddressInfo } from 'node:net';
import {
  type ConsensusClient,
  type GroupChannels,
  GroupKeeper,
  type GroupRecord,
  livesOn,
} from '@bellwether/cluster/internal';
import { ClusterBackups } from '../../zookeeper/backups/cluster-backups.ts';
import { SERVER_LIMITS } from '../../zookeeper/limits.ts';
import type { UnnamedServer } from './default-group.ts';
import { GroupChanges } from './group-changes.ts';
import { serversOfGroup } from './group-ports.ts';
import { GroupServer, type NodeParts } from './group-replica.ts';
import { figuresOf, type GroupReport, reportOf } from './group-report.ts';
import { RemovalRights } from './removal-rights.ts';

export interface NodeGroupsParts extends NodeParts {
  readonly unnamed: UnnamedServer;
  readonly consensus: ConsensusClient;
  readonly channels: GroupChannels;
}

/** The named groups of a server: opens those that live on this node, and closes those that go. */
export class NodeGroups {
  /** Undefined until the node accepts clients. */
  changes: GroupChanges | undefined;
  readonly removalRights: RemovalRights;
  readonly backups: ClusterBackups;
  readonly #parts: NodeGroupsParts;
  readonly #keeper: GroupKeeper<GroupServer>;
  readonly #servers = new Map<string, GroupServer>();
  #clientPort = 0;
  #stopWaiting = (): void => {};
  #isStopping = false;

  constructor(parts: NodeGroupsParts) {
    const { catalogueLog } = parts.unnamed;
    this.#parts = parts;
    this.removalRights = new RemovalRights(
      parts.consensus,
      (name) => this.#servers.get(name)?.service.backups,
    );
    this.backups = new ClusterBackups(parts, (name) => this.#servers.get(name));
    parts.unnamed.onGroupsMessage = (from, bytes) =>
      this.removalRights.onMessage(from, bytes) || this.backups.onMessage(from, bytes);
    parts.unnamed.inspection.groups = () =>
      [...catalogueLog.catalogue.groups.values()]
        .filter((group) => livesOn(group, parts.consensus.nodeId))
        .map(({ name }) => figuresOf(name, this.#servers.get(name)));
    this.#keeper = new GroupKeeper({
      catalogue: catalogueLog.catalogue,
      channels: parts.channels,
      unnamed: parts.consensus,
      membersOf: serversOfGroup,
      propose: (command) => catalogueLog.propose(command),
      onChange: (before, after) => this.#onChange(before, after),
    });
  }

  /** The node accepts clients there. Its groups open when it has caught up with the cluster. */
  start(address: AddressInfo): void {
    const { options, unnamed, channels } = this.#parts;
    const changes = new GroupChanges(unnamed, options, address);
    const isCurrent = unnamed.catalogueLog.askHowFar();
    this.changes = changes;
    this.#clientPort = address.port;
    channels.order({ type: 'placement', placement: options.settings.placement ?? 'spread' });
    this.#stopWaiting = options.every(SERVER_LIMITS.sessionTickMs, () => {
      if (!isCurrent(unnamed.coordinator.lastAppliedIndex)) return;
      this.#stopWaiting();
      this.#keeper.begin();
      void changes.addThoseOfSettings(() => this.#isStopping);
    });
  }

  /** Undefined unless the group is open here. */
  serverOf(name: string): GroupServer | undefined {
    return this.#servers.get(name);
  }

  /** All groups of the cluster, as this node sees them. */
  report(): readonly GroupReport[] {
    const { unnamed, consensus } = this.#parts;
    const node = { status: consensus.status, clientPort: this.#clientPort };
    const groups = [...unnamed.catalogueLog.catalogue.groups.values()];
    return groups.map((group) => reportOf(group, node, this.#servers.get(group.name)));
  }

  /** Others lead first. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#stopWaiting();
    await this.#keeper.leave();
    await this.#keeper.stop();
  }

  /** Lets all clients go at once: there is no consensus any more. */
  abandon(): void {
    for (const { service } of this.#servers.values()) service.abandon();
  }

  #onChange(before: GroupRecord | undefined, after: GroupRecord | undefined): void {
    const { log, settings } = this.#parts.options;
    if (after !== undefined && livesOn(after, settings.nodeId)) {
      if (this.#keeper.replicaOf(after) === undefined) this.#open(after);
    } else if (before !== undefined && this.#servers.delete(before.name)) {
      const why = after === undefined ? 'was removed' : 'has moved to other nodes';
      log.event('groupClosed', `group ${before.name} ${why}`);
    }
  }

  #open(group: GroupRecord): void {
    const { options, unnamed } = this.#parts;
    const port = this.#clientPort + (group.portOffset ?? 0);
    const opened = this.#keeper.open(group, async (consensusOf) => {
      const server = new GroupServer(group, port, this.#parts, consensusOf);
      await server.start();
      const isWanted = unnamed.catalogueLog.catalogue.groups.get(group.name)?.id === group.id;
      if (isWanted) this.#servers.set(group.name, server);
      return server;
    });
    opened.catch((cause: Error) => {
      if (this.#isStopping) return;
      options.onFatal(new Error(`group ${group.name}: ${cause.message}`, { cause }));
    });
  }
}

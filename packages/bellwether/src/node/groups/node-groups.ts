import type { AddressInfo } from 'node:net';
import { GroupChanges, GroupKeeper } from '@bellwether/cluster/internal';
import { type GroupRecord, livesOn, membersOfGroup } from '@bellwether/cluster/internal';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import { FeatureCheck } from '../feature-check.ts';
import { MessageKind } from '../peer-messages.ts';
import type { ProtocolService } from '../protocol-service.ts';
import type { Replica } from '../replica.ts';
import type { GroupFigures } from '../reports/node-report.ts';
import { serverLogOf } from './catalogue-log.ts';
import { endpointsOf, serversOfGroup } from './group-ports.ts';
import { GroupReplica, type NodeParts } from './group-replica.ts';
import { figuresOf, reportOf } from './group-report.ts';
import { machineFiguresOf, machineReportOf } from './machine-report.ts';
import { PeerGroups } from './peer-groups.ts';
import { RemovalRights } from './removal-rights.ts';
import { TreeGroups } from './tree-groups.ts';

/** The named groups of a node: opens the replicas that the catalogue assigns to it. */
export class NodeGroups<S extends ProtocolService = ProtocolService> {
  readonly defaultGroup: Replica<S>;
  readonly removalRights: RemovalRights;
  readonly keeper: GroupKeeper;
  readonly peers: PeerGroups;
  readonly #parts: NodeParts<S>;
  readonly #featureCheck: FeatureCheck;
  readonly #removalListeners: ((group: GroupRecord) => void)[] = [];
  #trees: TreeGroups | undefined;
  #clientPort = 0;
  #isStopping = false;

  constructor(parts: NodeParts<S>) {
    const { defaultGroup } = parts;
    const { catalogue } = defaultGroup;
    this.#parts = parts;
    this.defaultGroup = defaultGroup;
    this.removalRights = new RemovalRights(defaultGroup, (name) => this.replicaOf(name));
    this.peers = new PeerGroups(defaultGroup, () => this.report());
    this.#featureCheck = new FeatureCheck(defaultGroup, {
      question: MessageKind.groupsQuestion,
      answer: MessageKind.groupsAnswer,
    });
    this.keeper = new GroupKeeper({
      catalogue: catalogue.state,
      node: parts,
      votersKept: parts.votersKept,
      membersOf: (group, members) => (group.kind ? membersOfGroup : serversOfGroup)(group, members),
      propose: (command) => void catalogue.propose(command),
      onChange: (before, after) => this.#onChange(before, after),
    });
  }

  /** All named groups of the cluster, by name. */
  get records(): ReadonlyMap<string, GroupRecord> {
    return this.defaultGroup.catalogue.state.groups;
  }

  /** Undefined if the node has the copies of its groups. The default group must have caught up. */
  get missingCopy(): string | undefined {
    return this.records.size === 0 ? undefined : this.keeper.missingCopy;
  }

  /** Undefined until a server has started. */
  get trees(): TreeGroups | undefined {
    return this.#trees;
  }

  /** Opens the groups once the node has caught up. @param address a server's client address */
  start(address?: AddressInfo): void {
    const { defaultGroup } = this;
    const changes = new GroupChanges(this.keeper, serverLogOf(defaultGroup, this.#featureCheck));
    const isCurrent = defaultGroup.readBarrier('quorum');
    this.#trees = address && new TreeGroups(defaultGroup, changes, address);
    this.#clientPort = address?.port ?? 0;
    void defaultGroup.waits.until(isCurrent, Infinity).then((hasCaughtUp) => {
      if (!hasCaughtUp || this.#isStopping) return;
      this.keeper.begin();
      return this.#trees?.addConfigured(() => this.#isStopping);
    });
  }

  /** Calls `listener` when an application's group is removed, before its replica stops. */
  onRemoved(listener: (group: GroupRecord) => void): void {
    this.#removalListeners.push(listener);
  }

  /** Undefined unless the group is open on this node. */
  replicaOf(name: string): Replica<S> | undefined {
    return this.#find(name)?.replica;
  }

  /** All groups of the cluster, as this node sees them. */
  report(): readonly GroupReport[] {
    const { status, nodeId } = this.#parts.consensus;
    const { settings } = this.defaultGroup.options;
    const node = { id: nodeId, endpoints: endpointsOf(status, settings, this.#clientPort) };
    return [...this.records.values()].map((group) => {
      if (group.kind !== undefined) return machineReportOf(this.keeper, group);
      return reportOf(group, node, this.#find(group.name));
    });
  }

  /** The groups that are assigned to this node. */
  figures(): readonly GroupFigures[] {
    return [...this.records.values()]
      .filter((group) => livesOn(group, this.defaultGroup.settings.nodeId))
      .flatMap((group) =>
        group.kind === undefined
          ? figuresOf(group.name, this.#find(group.name))
          : machineFiguresOf(this.keeper, group),
      );
  }

  /** Transfers the leadership of each group, then closes them. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.keeper.leave();
    await this.keeper.stop();
  }

  /** Disconnects all clients at once, because the consensus is gone. */
  abandon(): void {
    this.#isStopping = true;
    for (const open of this.keeper.replicas)
      if (open instanceof GroupReplica) open.replica.abandon();
  }

  #find(name: string): GroupReplica<S> | undefined {
    const open = this.keeper.find(name);
    return open instanceof GroupReplica ? open : undefined;
  }

  #onChange(before: GroupRecord | undefined, after: GroupRecord | undefined): void {
    const { log, settings } = this.defaultGroup.options;
    if (after !== undefined && livesOn(after, settings.nodeId)) {
      // An application opens its groups itself.
      if (after.kind === undefined && this.keeper.replicaOf(after) === undefined)
        this.#openGroup(after);
    } else if (before?.kind !== undefined) {
      for (const listener of this.#removalListeners) listener(before);
    } else if (before !== undefined && livesOn(before, settings.nodeId)) {
      const why = after === undefined ? 'was removed' : 'has moved to other nodes';
      log.event('groupClosed', `group ${before.name} ${why}`);
    }
  }

  #openGroup(group: GroupRecord): void {
    const port = this.#clientPort + (group.portOffset ?? 0);
    const opened = this.keeper.open(group, async (consensusOf) => {
      const replica = new GroupReplica(group, port, this.#parts, consensusOf);
      await replica.start();
      return replica;
    });
    opened.catch((cause: Error) => {
      if (this.#isStopping) return;
      this.defaultGroup.onFatal(new Error(`group ${group.name}: ${cause.message}`, { cause }));
    });
  }
}

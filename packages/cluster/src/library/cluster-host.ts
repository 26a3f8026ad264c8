import { EventEmitter } from 'node:events';
import {
  keepListenersContexts,
  NO_OPTIONS,
  realTime,
  type Given,
  type KeyMaterial,
} from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { BackupInfo, HostBackupOptions } from './backup/backup-options.ts';
import { HostBackups } from './backup/running-node.ts';
import type { ConsensusMember } from '../shared/consensus-options.ts';
import { checkCall, withSteps, type CallOptions } from '../service/call-timeout.ts';
import { ADD_NODE_OPTIONS, type AddNodeOptions } from './embedding/member-changes.ts';
import type { ReportedMembers } from './embedding/server-names.ts';
import { ClusterError, isClusterError } from '../shared/errors.ts';
import type { DiscoveredNode } from '../service/formation/discovered-node.ts';
import {
  checkFixedStart,
  checkManualMembers,
  managedNodeOf,
  startDiscovered,
  usesDiscovery,
  type WithDiscovery,
} from './library-start.ts';
import {
  type GroupRefusal,
  livenessOf,
  pinnedGroups,
  refusalOfMembers,
} from '../shared/membership/group-quorums.ts';
import { memberOf } from '../shared/membership/initial-membership.ts';
import { participants, type Member } from '../shared/membership/members.ts';
import { checkMember, checkOptions, checkRemovedOptions } from './options-check.ts';
import type { ClusterOptions } from './options.ts';
import { missingCopyOf, missingVoteOf } from '../shared/repair/missing-copy.ts';
import type { NodeStatus } from '../shared/service.ts';
import type { AnyStateMachine } from '../shared/state-machine.ts';
import {
  GROUP_OPTIONS,
  type GroupInfo,
  type GroupOptions,
  HOST_OPTIONS,
  type HostEvents,
  type HostOptions,
} from './host-options.ts';
import { startCatalogue, type CatalogueCluster } from './catalogue-cluster.ts';
import { Catalogue, livesOn, type GroupRecord } from '../service/groups/catalogue.ts';
import { GroupChanges } from '../service/groups/group-changes.ts';
import { GroupKeeper } from '../service/groups/group-keeper.ts';
import { checkGroupName, membersOfGroup } from '../service/groups/group-plans.ts';
import type { Cluster } from './cluster.ts';
import type { Inspection } from './inspection.ts';
import { type AnyGroup, findMachine, openMachine } from './machine-groups.ts';

type AnyMachine = AnyStateMachine<unknown, unknown, unknown>;
type SharedOptions = Omit<ClusterOptions, 'stateMachine'>;

/**
 * A node that hosts many groups. Each group is a `Cluster` with its own leader, log and state
 * machine. The groups share one consensus thread, one connection per peer and one flush. Creating,
 * opening, moving or removing a group requires a majority of the hosts. A state machine that throws
 * stops only its own replica. A group refuses `addNode` and `removeNode`: call them on the host.
 *
 * @example
 * ```ts
 * import { ClusterHost, type StateMachine } from 'bellwether';
 *
 * declare const createShard: () => StateMachine; // your own
 *
 * const host = await ClusterHost.start({
 *   discovery: 'app1,app2,app3',
 *   secret: process.env['BELLWETHER_SECRET'],
 *   dataDir: 'data',
 * });
 * const orders = await host.group('orders', createShard()); // a Cluster
 * await orders.propose(Buffer.from('a command'));
 * await host.stop();
 * ```
 */
export class ClusterHost extends EventEmitter<HostEvents> {
  readonly #options: HostOptions;
  readonly #node: SharedOptions;
  readonly #cluster: CatalogueCluster['cluster'];
  readonly #catalogue: Catalogue;
  readonly #keeper: GroupKeeper;
  readonly #changes: GroupChanges;
  /** The state machine with which `group` has last opened each name. */
  readonly #machines = new Map<string, WeakRef<AnyMachine>>();
  readonly #backups: HostBackups;
  #discovered: DiscoveredNode | undefined;
  #stopped: Promise<void> | undefined;

  private constructor(options: HostOptions, node: SharedOptions, parts: CatalogueCluster) {
    super();
    keepListenersContexts(this);
    this.#options = options;
    this.#node = node;
    this.#cluster = parts.cluster;
    this.#catalogue = parts.catalogue;
    this.#keeper = new GroupKeeper({
      ...parts,
      membersOf: membersOfGroup,
      propose: (command) => void this.#cluster.propose(command).catch(ignore),
      onChange: (before, after) => this.#onChange(before, after),
    });
    this.#changes = new GroupChanges(this.#keeper, parts.cluster);
    this.#backups = new HostBackups(parts.cluster, parts.catalogue, (name) => this.find(name));
    this.#cluster.scheduleBackups(this.#backups);
    this.#cluster.on('error', (error) => this.#onFatal(error, undefined));
    this.#cluster.readBarrier().then(() => this.#keeper.begin(), ignore);
  }

  /**
   * Starts this node: opens its data, and connects to the peers. With `discovery`, it waits until
   * this node is a member, and has no `missingCopy`.
   *
   * @throws ClusterError as `Cluster.start`
   */
  static async start(given: HostOptions | WithDiscovery<HostOptions>): Promise<ClusterHost> {
    const defaultName = 'bellwether-host';
    if (!usesDiscovery<HostOptions>(given)) {
      const node = checkedNodeOptions(given);
      checkFixedStart(node, defaultName);
      const parts = await startCatalogue(node);
      parts.node.consensus.useWitness(node.witness);
      const host = new ClusterHost(given, node, parts);
      parts.node.consensus.watchOtherClusters(() => host.#backups.isBlank);
      return host;
    }
    return startDiscovered<HostOptions, ClusterHost>(given, {
      defaultName,
      check: checkedNodeOptions,
      start: async (options, discovered) => {
        const node = checkedNodeOptions(options);
        const parts = await startCatalogue(node);
        const host = new ClusterHost(options, node, parts);
        host.#discovered = discovered;
        return [
          host,
          managedNodeOf(parts.node.consensus, {
            isMovingVotes: () => host.#keeper.isMovingVotes,
            groupEntries: () => host.#keeper.committedEntries,
            isBlank: () => host.#backups.isBlank,
            missingCopy: () => host.missingCopy,
          }),
        ];
      },
    });
  }

  /** The id of this node. */
  get id(): NodeId {
    return this.#cluster.id;
  }

  /** The status of this node and its connections. */
  get status(): NodeStatus {
    return this.#cluster.status;
  }

  /**
   * Why this node is not ready to stand in for another: it is still copying the list of groups, or a
   * group that is opened here. Undefined otherwise. A group that is down does not count.
   */
  get missingCopy(): string | undefined {
    return missingCopyOf(this.status) ?? missingVoteOf(this.status) ?? this.#keeper.missingCopy;
  }

  /** The hosts; undefined until this node has joined. */
  get members(): ReportedMembers | undefined {
    return this.#cluster.members;
  }

  /** All groups of the cluster that this node knows of. */
  get groups(): readonly GroupInfo[] {
    return [...this.#catalogue.groups.values()].map((group) => this.#infoOf(group));
  }

  /** @internal */
  get inspection(): Inspection {
    return {
      ...this.#cluster.inspection,
      isStopping: this.#stopped !== undefined,
      discovered: this.#discovered,
      host: { defaultGroup: this.#cluster, keeper: this.#keeper },
    };
  }

  /**
   * Opens this node's replica of a group, creating the group if it does not exist. The group elects
   * a leader once a majority of its nodes has opened it. To open an existing group for the first
   * time, a node must reach its leader or all of its nodes.
   *
   * @param stateMachine a new instance; omit it if the host has `stateMachineFor`
   * @param options `nodes` applies only if the group is created
   * @throws ClusterError NO_GROUP if the group is placed on other nodes; as `createGroup` and
   *   `Cluster.start`
   */
  async group<Command = Uint8Array, Result = unknown, Query = never, Answer = unknown>(
    name: string,
    stateMachine?: AnyStateMachine<Command, Result, Query, Answer>,
    options: GroupOptions = NO_OPTIONS,
  ): Promise<Cluster<Command, Result, Query, Answer>> {
    const { stateMachineFor } = this.#options;
    if ((stateMachine === undefined) === (stateMachineFor === undefined)) {
      const message =
        'pass either a state machine to group() or stateMachineFor to the host, not both';
      throw new ClusterError('BAD_OPTIONS', message);
    }
    if (stateMachine !== undefined) checkOptions({ ...this.#node, stateMachine });
    const replica = await this.#change(name, options, async (signal) => {
      if (this.find(name) === undefined) {
        // A replica that has failed may still be closing.
        await findMachine(this.#keeper, name)?.stop();
        await this.#changes.create({ name, nodes: options.nodes }, signal);
      }
      return this.#replicaOf(name, stateMachine);
    });
    if (stateMachine !== undefined && this.#machines.get(name)?.deref() !== stateMachine) {
      const message = `group ${name} is open here with another state machine: use find()`;
      throw new ClusterError('BAD_OPTIONS', message);
    }
    return replica as Cluster<Command, Result, Query, Answer>;
  }

  /** Returns this node's replica of a group if it is open here. Contacts no other node. */
  find<Command = Uint8Array, Result = unknown, Query = never, Answer = unknown>(
    name: string,
  ): Cluster<Command, Result, Query, Answer> | undefined {
    const replica = findMachine(this.#keeper, name) as
      Cluster<Command, Result, Query, Answer> | undefined;
    return replica?.failure === undefined ? replica : undefined;
  }

  /**
   * Creates a group, which need not be placed on this node. An existing group is left unchanged.
   *
   * @throws ClusterError BAD_OPTIONS, MEMBERS_REFUSED, COMMAND_REJECTED for too many groups.
   *   Indeterminate: ABORTED, TIMED_OUT, or the error that stopped this node
   */
  createGroup(name: string, options: GroupOptions = NO_OPTIONS): Promise<GroupInfo> {
    return this.#change(name, options, async (signal) => {
      await this.#changes.create({ name, nodes: options.nodes }, signal);
      return this.#infoOf(this.#changes.recordOf(name));
    });
  }

  /**
   * Moves a group to other nodes. It keeps serving: new replicas catch up before old ones leave.
   *
   * @returns a promise that resolves when the move is complete
   * @throws ClusterError NO_GROUP; MEMBERS_REFUSED if the group has no quorum, or would have none;
   *   as `createGroup`
   */
  moveGroup(name: string, options: GroupOptions): Promise<GroupInfo> {
    return this.#change(name, options, async (signal) => {
      throwIfRefused(await this.#changes.move({ name, nodes: options.nodes }, signal));
      await this.#changes.until(() => this.#changes.recordOf(name).leaving === undefined, signal);
      await this.#keeper.catchUp();
      return this.#infoOf(this.#changes.recordOf(name));
    });
  }

  /**
   * Removes a group and its data on all nodes. A node that is down erases it when it returns.
   *
   * @returns true if the group existed
   * @throws ClusterError BAD_OPTIONS. Indeterminate: ABORTED, TIMED_OUT, or the error that stopped
   *   this node
   */
  removeGroup(name: string, options: CallOptions = NO_OPTIONS): Promise<boolean> {
    return this.#change(
      name,
      options,
      async (signal) => (await this.#changes.remove(name, signal)) !== undefined,
    );
  }

  /**
   * Like `Cluster.addNode`. Groups placed on all nodes add the new node automatically. A demotion
   * or a replacement is refused if it would cost a group its quorum or its last voter.
   */
  addNode(node: ConsensusMember, options: AddNodeOptions = NO_OPTIONS): Promise<ReportedMembers> {
    const add: Steps<ReportedMembers> = async (signal) => {
      checkManualMembers(this.#discovered, 'addNode');
      checkMember(node);
      const { replace } = options;
      if (node.role === 'learner' || replace !== undefined) {
        await this.#checkGroups(signal, (members) => [
          ...members.filter(({ id }) => id !== node.id && id !== replace),
          memberOf(node),
        ]);
      }
      return this.#cluster.addNode(node, { signal, replace });
    };
    return this.#inSteps('the membership change', options, add, {
      ...GROUP_OPTIONS,
      ...ADD_NODE_OPTIONS,
    });
  }

  /**
   * Like `Cluster.removeNode`, but also waits until the groups that are open here have removed the
   * node. Call it on another node than the one that leaves, and stop that one afterwards.
   *
   * @throws ClusterError MEMBERS_REFUSED also if a group cannot do without the node
   */
  removeNode(id: NodeId, options: CallOptions = NO_OPTIONS): Promise<ReportedMembers> {
    const isIn = ({ status, failure }: AnyGroup): boolean =>
      failure === undefined && participants(status.raft.membership).has(id);
    return this.#inSteps(`the removal of node ${id}`, options, async (signal) => {
      checkManualMembers(this.#discovered, 'removeNode');
      await this.#checkGroups(signal, (members) => members.filter((it) => it.id !== id));
      const members = await this.#cluster.removeNode(id, { signal });
      await this.#changes.until(
        () => id === this.id || !(this.#keeper.replicas as AnyGroup[]).some(isIn),
        signal,
      );
      return members;
    });
  }

  /** Like `Cluster.renewCertificates`. */
  renewCertificates(material: Given<KeyMaterial>): void {
    this.#cluster.renewCertificates(material);
    this.#discovered?.renewCertificates(material);
  }

  /**
   * Like `Cluster.backup`, for all groups, including those placed on other nodes. If some are down,
   * it saves the others to `<file>.partial`, and rejects with BACKUP_FAILED.
   */
  backup(file: string, options: HostBackupOptions = NO_OPTIONS): Promise<BackupInfo> {
    return this.#backups.write(file, options);
  }

  /** Transfers the leadership of this node's groups, then stops them. The data is kept. */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop(): Promise<void> {
    if (this.#discovered !== undefined) await this.#discovered.leave();
    if (this.#cluster.failure === undefined) await this.#keeper.leave();
    await this.#keeper.stop();
    await this.#cluster.stop();
    this.#discovered?.releaseDirectory();
  }

  async #stopAfterFailure(): Promise<void> {
    await this.#keeper.stop();
    this.#discovered?.releaseDirectory();
  }

  async #change<T>(name: string, options: GroupOptions, steps: Steps<T>): Promise<T> {
    checkGroupName(name);
    if (options?.nodes !== undefined) checkManualMembers(this.#discovered, 'the `nodes` option');
    return this.#inSteps(`group ${name}`, options, steps);
  }

  /** Runs several steps under one timeout. */
  #inSteps<T>(
    what: string,
    options: GroupOptions,
    steps: Steps<T>,
    known = GROUP_OPTIONS,
  ): Promise<T> {
    const { requestTimeoutMs: timeoutMs } = this.#options;
    const kind = { what, afterwards: 'mayHappen', known, timeoutMs } as const;
    return withSteps(kind, options, steps);
  }

  async #checkGroups(
    signal: AbortSignal,
    change: (members: readonly Member[]) => readonly Member[],
  ): Promise<void> {
    const members = await this.#changes.currentMembers(signal);
    const live = livenessOf(this.status);
    const groups = pinnedGroups(this.#catalogue.groups.values()).map((it) => ({ ...it, ...live }));
    throwIfRefused(refusalOfMembers(groups, members, change(members)));
  }

  #replicaOf(name: string, given: AnyMachine | undefined): Promise<AnyGroup> {
    return openMachine(this.#keeper, this.#changes.recordOf(name), () => {
      const stateMachine = given ?? this.#options.stateMachineFor!(name);
      const { onEvent: log } = this.#node;
      const onEvent = log && ((text: string): void => log(`group ${name}: ${text}`));
      const onFatal = (error: ClusterError): void => this.#onFatal(error, name);
      if (given !== undefined) this.#machines.set(name, new WeakRef(given));
      return { ...this.#node, stateMachine, onEvent, onFatal };
    });
  }

  #infoOf({ name, nodes, leaving }: GroupRecord): GroupInfo {
    const all = this.members?.members.map(({ id }) => id) ?? [];
    const present = all.filter((id) => nodes?.includes(id) ?? true);
    return { name, nodes: present, isMoving: leaving !== undefined };
  }

  #onChange(before: GroupRecord | undefined, after: GroupRecord | undefined): void {
    const { name } = (after ?? before) as GroupRecord;
    const [wasHere, isHere] = [before, after].map((it) => it !== undefined && livesOn(it, this.id));
    if (!isHere) this.#machines.delete(name);
    if (after === undefined) return void this.emit('groupRemoved', name);
    if (isHere && !wasHere && this.#options.stateMachineFor !== undefined) {
      this.#replicaOf(name, undefined).catch((cause: unknown) => this.#onNotOpened(name, cause));
    }
    if (before === undefined) this.emit('group', this.#infoOf(after));
  }

  #onNotOpened(name: string, cause: unknown): void {
    if (this.#stopped !== undefined) return;
    const message = `stateMachineFor('${name}') threw: ${String(cause)}`;
    const thrown = new ClusterError('STATE_MACHINE_FAILED', message, { cause });
    this.#onFatal(isClusterError(cause) ? cause : thrown, name);
  }

  /** A node failure fails all its groups, but is reported only once. */
  #onFatal(error: ClusterError, name: string | undefined): void {
    if (name === undefined) {
      this.#discovered?.fail(error);
      void this.#stopAfterFailure();
    } else if (this.#cluster.failure !== undefined) return;
    const { onFatal } = this.#options;
    onFatal?.(error, name);
    if (this.listenerCount('error') > 0) return void this.emit('error', error, name);
    if (onFatal !== undefined || findMachine(this.#keeper, name ?? '')?.listenerCount('error'))
      return;
    realTime.setImmediate(() => {
      throw error;
    });
  }
}

/** Returns the options that the groups share. @throws ClusterError BAD_OPTIONS */
function checkedNodeOptions(options: HostOptions): SharedOptions {
  checkRemovedOptions(options);
  checkCall(options, HOST_OPTIONS);
  const { stateMachineFor, onFatal: _onFatal, ...node } = options;
  checkOptions({ ...node, stateMachine: new Catalogue() });
  if (stateMachineFor !== undefined && typeof stateMachineFor !== 'function') {
    throw new ClusterError('BAD_OPTIONS', 'stateMachineFor: must be a function');
  }
  return node;
}

function throwIfRefused(refusal: GroupRefusal | undefined): void {
  if (refusal !== undefined) throw new ClusterError('MEMBERS_REFUSED', refusal.message);
}

type Steps<T> = (signal: AbortSignal) => Promise<T>;

/** For errors that mean that the node has stopped, which is reported elsewhere. */
const ignore = (): void => {};

import type { GroupId } from '@bellwether/storage';
import { bootstrapCommand, hasFounders, mayBootstrap } from '../../backup/restored-groups.ts';
import type { ConsensusClient } from '../../channel/consensus-client.ts';
import type { ConsensusOptions } from '../../consensus-options.ts';
import { newIncarnation, type MakeConsensus } from '../../embedding/assembly.ts';
import { ClusterError } from '../../errors.ts';
import type { OnEvent } from '../../log-note.ts';
import { problemsInMembers } from '../../membership/members-check.ts';
import type { Member } from '../../membership/members.ts';
import { GROUP_LIMITS } from '../limits.ts';
import type { GroupSettings, Outcome } from '../control-messages.ts';
import { livesOn, type Catalogue, type CatalogueCommand, type GroupRecord } from './catalogue.ts';
import type { GroupChannels } from './group-channels.ts';
import { GroupClient } from './group-client.ts';

export interface GroupKeeperOptions {
  readonly catalogue: Catalogue;
  readonly channels: GroupChannels;
  readonly defaultGroup: ConsensusClient;
  /** Computes a group's target members from those of the cluster. */
  readonly membersOf: (group: GroupRecord, members: readonly Member[]) => readonly Member[];
  readonly propose: (command: CatalogueCommand) => void;
  /** Called when a group is found at startup, created, moved or removed. */
  readonly onChange: (before: GroupRecord | undefined, after: GroupRecord | undefined) => void;
}

/**
 * Reconciles this node's replicas with the catalogue: sets each one's target members, stops those
 * that were removed or have moved away, and erases the data of removed groups.
 */
export class GroupKeeper<Replica extends { stop(): Promise<void> }> {
  readonly #options: GroupKeeperOptions;
  readonly #opening = new Semaphore(GROUP_LIMITS.openingMax);
  /** Replicas, from the request to open them until their consensus has closed. */
  readonly #replicas = new Map<GroupId, Promise<Replica>>();
  readonly #closing = new Map<GroupId, Promise<void>>();
  #known = new Map<GroupId, GroupRecord>();
  /** The newest group id at the time when the catalogue became current. */
  #newestAtStart = Infinity;
  #phase: 'behind' | 'current' | 'stopping' = 'behind';
  #isReconcilePlanned = false;
  #membersVersion: number | undefined;
  #onLeft: (() => void) | undefined;

  constructor(options: GroupKeeperOptions) {
    this.#options = options;
    options.catalogue.onChange = () => this.#planReconcile();
    options.channels.onStatus = () => this.#checkMembers();
    options.channels.onOutcome = (outcome) => this.#onOutcome(outcome);
  }

  /** Call once the catalogue is current. During replay it lists groups that are long gone. */
  begin(): void {
    if (this.#phase !== 'behind') return;
    this.#phase = 'current';
    this.#newestAtStart = this.#options.catalogue.newest;
    this.#isReconcilePlanned = true;
    this.#reconcile();
    this.#eraseRemoved();
    this.#bootstrapRestored();
  }

  /** Returns undefined unless the group is open here, or being opened. */
  replicaOf({ id }: GroupRecord): Promise<Replica> | undefined {
    return this.#closing.has(id) ? undefined : this.#replicas.get(id);
  }

  /**
   * Opens a group that has no replica here. `start` creates its service and starts the consensus.
   */
  open(
    group: GroupRecord,
    start: (consensusOf: MakeConsensus) => Promise<Replica>,
  ): Promise<Replica> {
    const earlier = this.#closing.get(group.id);
    const forget = (): void => {
      if (this.#replicas.get(group.id) === opened) this.#replicas.delete(group.id);
    };
    let consensus: ConsensusClient | undefined;
    const opened = this.#opening.run(async () => {
      await earlier;
      if (this.#phase === 'stopping') throw new ClusterError('STOPPED', 'the node was stopped');
      const replica = await start((options, onEvent) => {
        return (consensus = this.#consensusOf(group, options, onEvent, forget));
      });
      this.#place(this.#known.get(group.id) ?? group);
      return replica;
    });
    opened.catch(() => consensus ?? forget());
    this.#closing.delete(group.id);
    this.#replicas.set(group.id, opened);
    this.#reconcile();
    return opened;
  }

  /** Transfers the groups' leaderships. Resolves when all attempts have ended. */
  async leave(): Promise<void> {
    this.#phase = 'stopping';
    if (this.#replicas.size === 0) return;
    this.#options.channels.order({ type: 'leave' });
    await new Promise<void>((resolve) => (this.#onLeft = resolve));
  }

  async stop(): Promise<void> {
    this.#phase = 'stopping';
    this.#onLeft?.();
    await Promise.all([...this.#replicas.keys()].map((id) => this.#close(id)));
  }

  /** Reconciles at once, and resolves when the obsolete replicas have stopped. */
  async catchUp(): Promise<void> {
    this.#reconcile();
    await Promise.all(this.#closing.values());
  }

  #consensusOf(
    group: GroupRecord,
    options: ConsensusOptions,
    onEvent: OnEvent,
    onClosed: () => void,
  ): ConsensusClient {
    const { channels, defaultGroup } = this.#options;
    const { id, founders: members, left, isFounded } = group;
    const isInitialMember =
      members.some((it) => it.id === options.id) && !left.includes(options.id);
    const bootstraps = isInitialMember && mayBootstrap(group, options.dataDirectory);
    const settings: GroupSettings = {
      members,
      start: bootstraps ? 'founds' : 'joins',
      age: id > this.#newestAtStart ? 'created' : isFounded && 'founded',
      incarnation: newIncarnation(),
      retention: options.retention,
      leaseReads: options.leaseReads,
      stateMachineVersion: options.stateMachineVersion,
    };
    const channel = channels.channelOf(id, settings, onClosed);
    return new GroupClient({ ...options, ...settings }, onEvent, channel, defaultGroup);
  }

  #planReconcile(): void {
    if (!this.#isReconcilePlanned) this.#options.channels.soon(() => this.#reconcile());
    this.#isReconcilePlanned = true;
  }

  #reconcile(): void {
    if (this.#phase !== 'current' || !this.#isReconcilePlanned) return;
    this.#isReconcilePlanned = false;
    const { catalogue, defaultGroup, onChange } = this.#options;
    const before = this.#known;
    const founded = [...catalogue.groups.values()].filter(hasFounders);
    this.#known = new Map(founded.map((group) => [group.id, group]));
    const removed = [...before.values()].filter(({ id }) => !this.#known.has(id));
    const closed = removed.map(({ id }) => this.#close(id));
    if (closed.length > 0) void Promise.all(closed).then(() => this.#eraseRemoved());
    for (const group of removed) onChange(group, undefined);
    for (const [id, group] of this.#known) {
      if (group === before.get(id)) continue;
      if (!livesOn(group, defaultGroup.nodeId)) void this.#close(id);
      else if (before.has(id)) this.#place(group);
      onChange(before.get(id), group);
    }
  }

  #checkMembers(): void {
    const { members, raft } = this.#options.defaultGroup.status;
    if (members === undefined || members.version > raft.commitIndex) return;
    if (members.version === this.#membersVersion) return;
    this.#membersVersion = members.version;
    for (const group of this.#known.values()) this.#place(group);
    this.#bootstrapRestored();
  }

  #bootstrapRestored(): void {
    const { catalogue, defaultGroup, membersOf, propose } = this.#options;
    const members = defaultGroup.status.members?.members;
    if (this.#phase !== 'current' || members === undefined) return;
    for (const group of catalogue.groups.values()) {
      if (!hasFounders(group)) propose(bootstrapCommand(group, members, membersOf));
    }
  }

  #place(group: GroupRecord): void {
    const { defaultGroup, channels, membersOf } = this.#options;
    if (!this.#replicas.has(group.id)) return;
    const members = membersOf(group, defaultGroup.status.members?.members ?? []);
    // All its voters were removed from the cluster: the group stays unchanged until it is moved.
    if (problemsInMembers(members).length > 0) return;
    channels.order({ type: 'place', group: group.id, place: { members, version: group.version } });
  }

  #close(id: GroupId): Promise<void> {
    const stop = async (): Promise<void> => {
      const replica = await this.#replicas.get(id)?.catch(() => undefined);
      await replica?.stop();
      if (this.#closing.get(id) === closed) this.#closing.delete(id);
    };
    const closed = this.#closing.get(id) ?? stop();
    this.#closing.set(id, closed);
    return closed;
  }

  #eraseRemoved(): void {
    const { catalogue, channels } = this.#options;
    const groups = [...catalogue.groups.values()].map(({ id }) => id);
    if (catalogue.newest > 0) channels.order({ type: 'keep', groups, newest: catalogue.newest });
  }

  #onOutcome(outcome: Outcome): void {
    if (outcome.type === 'left') return this.#onLeft?.();
    const group = this.#known.get(outcome.group);
    if (group === undefined) return;
    const { propose } = this.#options;
    const command = { type: 'placed', name: group.name, id: group.id } as const;
    if (outcome.type === 'placed') {
      if (group.leaving !== undefined) propose({ ...command, version: outcome.version });
    } else if (group.isFounded !== true) propose({ ...command, version: -1, isFounded: true });
  }
}

/** Runs jobs in arrival order, with limited concurrency. */
class Semaphore {
  readonly #waiting: (() => void)[] = [];
  #free: number;

  constructor(runningMax: number) {
    this.#free = runningMax;
  }

  async run<T>(job: () => Promise<T>): Promise<T> {
    await new Promise<void>((resolve) => {
      if (this.#free-- > 0) resolve();
      else this.#waiting.push(resolve);
    });
    try {
      return await job();
    } finally {
      this.#free += 1;
      this.#waiting.shift()?.();
    }
  }
}

import type { GroupId } from '@bellwether/storage';
import { foundingCommand, hasFounders, mayFound } from '../../backup/restored-groups.ts';
import type { ConsensusClient } from '../../channel/consensus-client.ts';
import type { ConsensusOptions } from '../../consensus-options.ts';
import { newIncarnation, type MakeConsensus } from '../../embedding/assembly.ts';
import { ClusterError } from '../../errors.ts';
import type { OnEvent } from '../../log-note.ts';
import { mistakesIn } from '../../membership/members-check.ts';
import type { Member } from '../../membership/members.ts';
import { GROUP_LIMITS } from '../limits.ts';
import type { GroupSettings, Outcome } from '../orders.ts';
import { livesOn, type Catalogue, type CatalogueCommand, type GroupRecord } from './catalogue.ts';
import { FewAtATime } from './few-at-a-time.ts';
import type { GroupChannels } from './group-channels.ts';
import { GroupClient } from './group-client.ts';

export interface GroupKeeperOptions {
  readonly catalogue: Catalogue;
  readonly channels: GroupChannels;
  readonly unnamed: ConsensusClient;
  /** The members that a group is to have, given those of the cluster. */
  readonly membersOf: (group: GroupRecord, members: readonly Member[]) => readonly Member[];
  readonly propose: (command: CatalogueCommand) => void;
  /** A group was found at the start, created, moved or removed. */
  readonly onChange: (before: GroupRecord | undefined, after: GroupRecord | undefined) => void;
}

/**
 * Keeps this node's replicas as the catalogue wants them: tells each who its members are to be,
 * stops those that were removed or have moved away, and has the data of removed ones erased.
 */
export class GroupKeeper<Replica extends { stop(): Promise<void> }> {
  readonly #options: GroupKeeperOptions;
  readonly #opening = new FewAtATime(GROUP_LIMITS.openingMax);
  /** From the wish to open one until its consensus has closed. */
  readonly #replicas = new Map<GroupId, Promise<Replica>>();
  readonly #closing = new Map<GroupId, Promise<void>>();
  #known = new Map<GroupId, GroupRecord>();
  /** The newest group when the catalogue became current. */
  #newestAtStart = Infinity;
  #phase: 'behind' | 'current' | 'stopping' = 'behind';
  #isLookPlanned = false;
  #membersVersion: number | undefined;
  #onLeft: (() => void) | undefined;

  constructor(options: GroupKeeperOptions) {
    this.#options = options;
    options.catalogue.onChange = () => this.#planLook();
    options.channels.onStatus = () => this.#lookAtMembers();
    options.channels.onOutcome = (outcome) => this.#onOutcome(outcome);
  }

  /** The catalogue is current. While the log is replayed it names groups that are long gone. */
  begin(): void {
    if (this.#phase !== 'behind') return;
    this.#phase = 'current';
    this.#newestAtStart = this.#options.catalogue.newest;
    this.#isLookPlanned = true;
    this.#look();
    this.#eraseRemoved();
    this.#foundRestored();
  }

  /** Undefined unless the group is open here, or being opened. */
  replicaOf({ id }: GroupRecord): Promise<Replica> | undefined {
    return this.#closing.has(id) ? undefined : this.#replicas.get(id);
  }

  /** For a group without a replica. `start` makes its service, and starts the consensus with it. */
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
    this.#look();
    return opened;
  }

  /** Resolves when others lead the groups, as far as they can. */
  async leave(): Promise<void> {
    this.#phase = 'stopping';
    if (this.#replicas.size === 0) return;
    this.#options.channels.order({ type: 'leave' });
    await new Promise<void>((resolve) => (this.#onLeft = resolve));
  }

  /** Stops all replicas. */
  async stop(): Promise<void> {
    this.#phase = 'stopping';
    this.#onLeft?.();
    await Promise.all([...this.#replicas.keys()].map((id) => this.#close(id)));
  }

  /** Acts on the catalogue at once, and resolves when the replicas that must go have stopped. */
  async catchUp(): Promise<void> {
    this.#look();
    await Promise.all(this.#closing.values());
  }

  #consensusOf(
    group: GroupRecord,
    options: ConsensusOptions,
    onEvent: OnEvent,
    onClosed: () => void,
  ): ConsensusClient {
    const { channels, unnamed } = this.#options;
    const { id, founders: members, left, isFounded } = group;
    const isFounder = members.some((it) => it.id === options.id) && !left.includes(options.id);
    const founds = isFounder && mayFound(group, options.dataDirectory);
    const settings: GroupSettings = {
      members,
      start: founds ? 'founds' : 'joins',
      age: id > this.#newestAtStart ? 'created' : isFounded && 'founded',
      incarnation: newIncarnation(),
      retention: options.retention,
      stateMachineVersion: options.stateMachineVersion,
    };
    const channel = channels.channelOf(id, settings, onClosed);
    return new GroupClient({ ...options, ...settings }, onEvent, channel, unnamed);
  }

  #planLook(): void {
    if (!this.#isLookPlanned) this.#options.channels.soon(() => this.#look());
    this.#isLookPlanned = true;
  }

  #look(): void {
    if (this.#phase !== 'current' || !this.#isLookPlanned) return;
    this.#isLookPlanned = false;
    const { catalogue, unnamed, onChange } = this.#options;
    const before = this.#known;
    const founded = [...catalogue.groups.values()].filter(hasFounders);
    this.#known = new Map(founded.map((group) => [group.id, group]));
    const removed = [...before.values()].filter(({ id }) => !this.#known.has(id));
    const closed = removed.map(({ id }) => this.#close(id));
    if (closed.length > 0) void Promise.all(closed).then(() => this.#eraseRemoved());
    for (const group of removed) onChange(group, undefined);
    for (const [id, group] of this.#known) {
      if (group === before.get(id)) continue;
      if (!livesOn(group, unnamed.nodeId)) void this.#close(id);
      else if (before.has(id)) this.#place(group);
      onChange(before.get(id), group);
    }
  }

  #lookAtMembers(): void {
    const { members, raft } = this.#options.unnamed.status;
    if (members === undefined || members.version > raft.commitIndex) return;
    if (members.version === this.#membersVersion) return;
    this.#membersVersion = members.version;
    for (const group of this.#known.values()) this.#place(group);
    this.#foundRestored();
  }

  #foundRestored(): void {
    const { catalogue, unnamed, membersOf, propose } = this.#options;
    const members = unnamed.status.members?.members;
    if (this.#phase !== 'current' || members === undefined) return;
    for (const group of catalogue.groups.values()) {
      if (!hasFounders(group)) propose(foundingCommand(group, members, membersOf));
    }
  }

  #place(group: GroupRecord): void {
    const { unnamed, channels, membersOf } = this.#options;
    if (!this.#replicas.has(group.id)) return;
    const members = membersOf(group, unnamed.status.members?.members ?? []);
    // All of its voters were removed from the cluster: it stays as it is until it is moved.
    if (mistakesIn(members).length > 0) return;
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

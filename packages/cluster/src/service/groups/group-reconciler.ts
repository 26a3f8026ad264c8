import { NO_NODE, type NodeId } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import { bootstrapCommand, hasFounders } from '../backup/restored-groups.ts';
import { pinnedGroups } from '../../shared/membership/group-quorums.ts';
import { problemsInMembers } from '../../shared/membership/members-check.ts';
import type { Member } from '../../shared/membership/members.ts';
import type { NodeStatus } from '../../shared/service.ts';
import type { GroupControl, GroupSettings, Outcome } from '../../shared/groups/control-messages.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import {
  livesOn,
  type Catalogue,
  type CatalogueCommand,
  type GroupPlan,
  type GroupRecord,
} from './catalogue.ts';

export interface ReconcilerOptions {
  readonly catalogue: Catalogue;
  readonly channels: {
    order(order: GroupControl): void;
    soon(action: () => void): void;
  };
  readonly defaultGroup: {
    readonly nodeId: NodeId;
    readonly status: Pick<NodeStatus, 'members' | 'raft'>;
  };
  /** Computes a group's target members from those of the cluster. */
  readonly membersOf: (
    group: Omit<GroupPlan, 'founders'>,
    members: readonly Member[],
  ) => readonly Member[];
  /** The voters of an application's group that keep their votes when they stop. Default: 1. */
  readonly votersKept?: number | undefined;
  readonly propose: (command: CatalogueCommand) => void;
  /** Called when a group is found at startup, created, moved or removed. */
  readonly onChange: (before: GroupRecord | undefined, after: GroupRecord | undefined) => void;
  /** Called when the data of all other groups up to `newest` is erased. */
  readonly onErase?: (kept: readonly GroupId[], newest: GroupId) => void;
}

type Milestone = Exclude<Outcome, { type: 'left' }>;

/** This node's replicas, from the request to open them until their consensus has closed. */
export interface OpenReplicas {
  has(id: GroupId): boolean;
  /** Calls `onClosed` once none of them is open. */
  close(ids: readonly GroupId[], onClosed: () => void): void;
}

/**
 * Reconciles this node's replicas with the catalogue: sets each one's target members, stops those
 * that were removed or have moved away, and erases the data of removed groups.
 *
 * The same class runs in production and in the simulator, so it uses no promises.
 */
export class GroupReconciler {
  readonly #options: ReconcilerOptions;
  readonly #replicas: OpenReplicas;
  #known = new Map<GroupId, GroupRecord>();
  /** Removed groups whose replicas have not closed yet. */
  readonly #closing = new Set<GroupId>();
  /** What this node has proposed to record, until the catalogue shows it. */
  readonly #unrecorded = new Map<string, Milestone>();
  /** Remembered, because a snapshot of the catalogue from an older release lacks that mark. */
  readonly #founded = new Set<GroupId>();
  #statuses = 0;
  /** The newest group id at the time when the catalogue became current. */
  #newestAtStart = Infinity;
  #phase: 'behind' | 'current' | 'stopping' = 'behind';
  #isReconcilePlanned = false;
  #membersVersion: number | undefined;
  /** True from a change of the catalogue until the next status, whose members are as recent. */
  #isStatusBehind = false;
  #pinnedText = '[]';
  #assignedText: string | undefined;

  constructor(options: ReconcilerOptions, replicas: OpenReplicas) {
    this.#options = options;
    this.#replicas = replicas;
    options.catalogue.onChange = () => this.#planReconcile();
  }

  get isStopping(): boolean {
    return this.#phase === 'stopping';
  }

  /** Call once the catalogue is current. During replay it lists groups that are long gone. */
  begin(): void {
    if (this.#phase !== 'behind') return;
    this.#phase = 'current';
    this.#newestAtStart = this.#options.catalogue.newest;
    this.#isReconcilePlanned = true;
    this.reconcile();
    this.#eraseRemoved();
    this.#bootstrapRestored();
  }

  stop(): void {
    this.#phase = 'stopping';
  }

  /** Decides whether this node's replica may bootstrap the group if its log is empty. */
  settingsOf(group: GroupRecord): Pick<GroupSettings, 'members' | 'start' | 'age'> {
    const { nodeId } = this.#options.defaultGroup;
    const { id, founders: members, left, isFounded } = group;
    const isInitialMember = members.some((it) => it.id === nodeId) && !left.includes(nodeId);
    // A move has completed, and this node may have left as one of its OTHER_NODES.
    if (isInitialMember && left.length > 0) return { members, start: 'founds', age: 'founded' };
    return {
      members,
      start: isInitialMember ? 'founds' : 'joins',
      age: id > this.#newestAtStart ? 'created' : isFounded && 'founded',
    };
  }

  /** A replica has started. The group may have moved meanwhile. */
  onOpened(group: GroupRecord): void {
    this.#place(this.#known.get(group.id) ?? group);
  }

  /** Acts on the catalogue's changes now, instead of in the next turn. */
  reconcile(): void {
    if (this.#phase !== 'current' || !this.#isReconcilePlanned) return;
    this.#isReconcilePlanned = false;
    const { catalogue, defaultGroup, onChange } = this.#options;
    const before = this.#known;
    this.#isStatusBehind = true;
    const founded = [...catalogue.groups.values()].filter(hasFounders);
    this.#known = new Map(founded.map((group) => [group.id, group]));
    this.#reportPinned();
    this.#reportAssigned();
    const removed = [...before.values()].filter(({ id }) => !this.#known.has(id));
    if (removed.length > 0) this.#closeRemoved(removed.map(({ id }) => id));
    for (const group of removed) onChange(group, undefined);
    for (const [id, group] of this.#known) {
      if (group === before.get(id)) continue;
      if (group.isFounded === true || group.left.length > 0) this.#founded.add(id);
      if (!livesOn(group, defaultGroup.nodeId)) this.#replicas.close([id], () => {});
      else if (before.has(id)) this.#place(group);
      onChange(before.get(id), group);
    }
  }

  /** The default group has reported its status. */
  onStatus(): void {
    const { members, raft } = this.#options.defaultGroup.status;
    this.#isStatusBehind = false;
    const isRetryDue = ++this.#statuses % GROUP_LIMITS.recordRetryStatuses === 0;
    if (isRetryDue && raft.leaderId !== NO_NODE && !this.isStopping) {
      for (const outcome of this.#unrecorded.values()) this.onOutcome(outcome);
    }
    if (members === undefined || members.version > raft.commitIndex) return;
    if (members.version === this.#membersVersion) return;
    this.#membersVersion = members.version;
    for (const group of this.#known.values()) this.#place(group);
    this.#bootstrapRestored();
  }

  /**
   * Records in the catalogue what a group that this node leads has reached. This is repeated,
   * because a proposal is lost if the node has to catch up from a snapshot.
   */
  onOutcome(outcome: Milestone): void {
    const key = `${outcome.type} ${outcome.group}`;
    const group = this.#known.get(outcome.group);
    const command = group && commandToRecord(group, outcome);
    if (command === undefined) return void this.#unrecorded.delete(key);
    this.#unrecorded.set(key, outcome);
    this.#options.propose(command);
  }

  #planReconcile(): void {
    if (!this.#isReconcilePlanned) this.#options.channels.soon(() => this.reconcile());
    this.#isReconcilePlanned = true;
  }

  #reportPinned(): void {
    const groups = pinnedGroups(this.#known.values());
    const text = JSON.stringify(groups);
    if (text !== this.#pinnedText) this.#options.channels.order({ type: 'pinned', groups });
    this.#pinnedText = text;
  }

  #reportAssigned(): void {
    const { catalogue, channels, defaultGroup } = this.#options;
    const own = [...this.#known.values()].filter((it) => livesOn(it, defaultGroup.nodeId));
    const groups = own.map(({ id }) => id);
    if (catalogue.newest === 0 || groups.join() === this.#assignedText) return;
    this.#assignedText = groups.join();
    channels.order({ type: 'assigned', groups });
  }

  #bootstrapRestored(): void {
    const { catalogue, defaultGroup, membersOf, propose } = this.#options;
    const members = defaultGroup.status.members?.members;
    if (this.#phase !== 'current' || members === undefined) return;
    for (const group of catalogue.groups.values()) {
      // An application's group is bootstrapped by a replica that opens it.
      if (hasFounders(group) || group.kind !== undefined) continue;
      propose(bootstrapCommand(group, members, membersOf));
    }
  }

  #place(group: GroupRecord): void {
    const { defaultGroup, channels, membersOf, votersKept = 1 } = this.#options;
    if (!this.#replicas.has(group.id) || this.#mustStayAlone(group)) return;
    const all = defaultGroup.status.members?.members ?? [];
    // A move to a node that has just been added would otherwise complete without it.
    if (this.#isStatusBehind && group.nodes?.some((node) => all.every(({ id }) => id !== node))) {
      this.#membersVersion = undefined;
      return;
    }
    const members = membersOf(group, all);
    // All its voters were removed from the cluster: the group stays unchanged until it is moved.
    if (problemsInMembers(members).length > 0) return;
    const place = {
      members,
      version: group.version,
      membersVersion: defaultGroup.status.members?.version,
      votersKept: group.kind === undefined ? undefined : votersKept,
    };
    channels.order({ type: 'place', group: group.id, place });
  }

  /**
   * Until the catalogue shows that the group has had a leader, a single initial voter bootstraps it
   * again after the loss of its disk. No new member may have entries of the first history by then.
   */
  #mustStayAlone({ id, founders }: GroupRecord): boolean {
    const { nodeId } = this.#options.defaultGroup;
    const isAlone = founders.every((it) => it.role !== 'voter' || it.id === nodeId);
    return isAlone && !this.#founded.has(id);
  }

  #closeRemoved(ids: readonly GroupId[]): void {
    for (const id of ids) {
      this.#closing.add(id);
      this.#founded.delete(id);
    }
    this.#replicas.close(ids, () => {
      for (const id of ids) this.#closing.delete(id);
      this.#eraseRemoved();
    });
  }

  /** Spares a replica that may still be about to open: without its data, it could vote twice. */
  #eraseRemoved(): void {
    const { catalogue, channels } = this.#options;
    const listed = [...catalogue.groups.values()].map(({ id }) => id);
    const groups = [...new Set([...listed, ...this.#known.keys(), ...this.#closing])];
    if (catalogue.newest === 0) return;
    channels.order({ type: 'keep', groups, newest: catalogue.newest });
    this.#options.onErase?.(groups, catalogue.newest);
  }
}

/** Returns undefined if the catalogue shows the milestone already, or has moved on. */
function commandToRecord(group: GroupRecord, outcome: Milestone): CatalogueCommand | undefined {
  const { name, id, version, leaving, isFounded } = group;
  const command = { type: 'placed', name, id } as const;
  if (outcome.type === 'founded') {
    return isFounded === true ? undefined : { ...command, version: -1, isFounded: true };
  }
  return leaving !== undefined && version === outcome.version ? { ...command, version } : undefined;
}

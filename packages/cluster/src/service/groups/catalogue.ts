import { NO_NODE, type NodeId } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import { jsonCodec, jsonRestore, jsonSnapshot } from '../../shared/codecs.ts';
import { CommandRejected } from '../../shared/errors.ts';
import type { Member } from '../../shared/membership/members.ts';
import type { RestoreSink, StateMachine } from '../../shared/state-machine.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import { withFormat, withoutFormat } from './catalogue-version.ts';

/**
 * Among the departing nodes, this stands for all that are not named. A group on all nodes follows
 * the cluster's members with a delay, so no list of them is sure to have all of its voters. Older
 * releases carry it like any id, so all catalogues stay equal.
 */
export const OTHER_NODES = NO_NODE;

/** A database, or a state machine of the user. */
export type GroupKind = 'sqlite' | 'machine' | 'folder';

/** The parameters with which a group is created. */
export interface GroupPlan {
  readonly name: string;
  /** The nodes that hold its replicas. Default: every member of the cluster. */
  readonly nodes?: readonly NodeId[] | undefined;
  /**
   * The initial members, on which all nodes must agree. Empty until a restored group bootstraps.
   */
  readonly founders: readonly Member[];
  /** For a server: the offset of the group's client port from that of each node. */
  readonly portOffset?: number | undefined;
  /**
   * For an application: what the group holds. Only the replicas that open it are its members. Older
   * releases keep the field, and open no groups.
   */
  readonly kind?: GroupKind | undefined;
}

/** A group's entry in the catalogue. */
export interface GroupRecord extends GroupPlan {
  readonly id: GroupId;
  /** The number of moves so far. */
  readonly version: number;
  /** During a move: the departing nodes. They participate until the others have taken over. */
  readonly leaving?: readonly NodeId[] | undefined;
  /** Former nodes. If the group returns to one, that node joins instead of bootstrapping again. */
  readonly left: readonly NodeId[];
  /**
   * The group has had a leader. If all members are empty, they have lost its data and must not
   * bootstrap again.
   */
  readonly isFounded?: true | undefined;
  /** The group starts from an initial snapshot: see backup/restored-groups.ts. */
  readonly isRestored?: boolean;
}

/** Stored as JSON in the default group's log. */
export type CatalogueCommand =
  /** Does nothing if a group of that name exists. */
  | { readonly type: 'create'; readonly plan: GroupPlan }
  | { readonly type: 'remove'; readonly name: string }
  /** Sets the initial members of a restored group, unless it already has them. */
  | ({ readonly type: 'found'; readonly id: GroupId } & Omit<GroupPlan, 'portOffset'>)
  | {
      readonly type: 'move';
      readonly name: string;
      readonly nodes?: readonly NodeId[] | undefined;
      /** The members of the cluster, and OTHER_NODES. */
      readonly all: readonly NodeId[];
    }
  | {
      readonly type: 'placed';
      readonly name: string;
      readonly id: GroupId;
      readonly version: number;
      /** Sent with a version that no group has, so that older releases ignore the command. */
      readonly isFounded?: true;
    };

interface State {
  readonly newest: GroupId;
  readonly groups: readonly GroupRecord[];
}

const JSON_CODEC = jsonCodec<CatalogueCommand>();

/** The replicated list of groups and their placement. A command returns the group it affects. */
export class Catalogue implements StateMachine<CatalogueCommand, GroupRecord | undefined> {
  readonly codec: typeof JSON_CODEC = {
    encode: (command) => JSON_CODEC.encode(withFormat(command)),
    decode: (bytes) => withoutFormat(JSON_CODEC.decode(bytes)),
  };
  onChange: () => void = () => {};
  #groups: Map<string, GroupRecord>;
  #newest: GroupId;

  constructor({ newest, groups }: State = { newest: 0, groups: [] }) {
    this.#newest = newest;
    this.#groups = new Map(groups.map((group) => [group.name, group]));
  }

  /** By name, in the order of their creation. */
  get groups(): ReadonlyMap<string, GroupRecord> {
    return this.#groups;
  }

  /** The last id assigned; 0 if there never was a group. */
  get newest(): GroupId {
    return this.#newest;
  }

  apply(command: CatalogueCommand): GroupRecord | undefined {
    this.onChange();
    if (command.type === 'create') return this.#create(command.plan);
    const group = this.#groups.get(command.name);
    if (command.type === 'remove') {
      this.#groups.delete(command.name);
      return group;
    }
    if (command.type === 'move') return group && this.#move(group, command.nodes, command.all);
    if (command.type === 'found') {
      if (group?.id !== command.id || group.founders.length > 0) return group;
      return this.#put({ ...group, nodes: command.nodes, founders: command.founders });
    }
    if (command.type !== 'placed') throw new TypeError('this is not a catalogue command');
    if (group?.id !== command.id) return group;
    if (command.isFounded === true) return this.#put({ ...group, isFounded: true });
    if (group.version !== command.version) return group;
    const { leaving = [], ...placed } = group;
    return this.#put({ ...placed, left: [...new Set([...group.left, ...leaving])] });
  }

  snapshot(): Iterable<Uint8Array> {
    const state: State = { newest: this.#newest, groups: [...this.#groups.values()] };
    return jsonSnapshot(withFormat(state));
  }

  restore(): RestoreSink {
    return jsonRestore<State>((stored) => {
      const { newest, groups } = withoutFormat(stored);
      this.#newest = newest;
      this.#groups = new Map(groups.map((group) => [group.name, group]));
      this.onChange();
    });
  }

  #create(plan: GroupPlan): GroupRecord {
    const known = this.#groups.get(plan.name);
    if (known !== undefined) return known;
    if (this.#groups.size >= GROUP_LIMITS.groupsMax) {
      throw new CommandRejected(`a cluster has at most ${GROUP_LIMITS.groupsMax} groups`);
    }
    const hasPort = ({ portOffset }: GroupPlan): boolean => portOffset === plan.portOffset;
    if (plan.portOffset !== undefined && [...this.#groups.values()].some(hasPort)) {
      throw new CommandRejected('another group has that port');
    }
    return this.#put({ ...plan, id: (this.#newest += 1), version: 0, left: [] });
  }

  #move(group: GroupRecord, nodes: GroupPlan['nodes'], all: readonly NodeId[]): GroupRecord {
    const present = new Set([...(group.nodes ?? all), ...(group.leaving ?? [])]);
    const leaving = [...present].filter((id) => !(nodes ?? all).includes(id));
    return this.#put({ ...group, nodes, leaving, version: group.version + 1 });
  }

  #put(group: GroupRecord): GroupRecord {
    this.#groups.set(group.name, group);
    return group;
  }
}

/** @param members the cluster's members, which may be out of date */
export function moveCommand(
  name: string,
  nodes: GroupPlan['nodes'],
  members: readonly Member[],
): CatalogueCommand {
  return { type: 'move', name, nodes, all: [...members.map(({ id }) => id), OTHER_NODES] };
}

/** True if the node holds a replica of the group. */
export const livesOn = ({ nodes, leaving }: GroupRecord, id: NodeId): boolean =>
  nodes === undefined ||
  nodes.includes(id) ||
  leaving?.some((it) => it === id || it === OTHER_NODES) === true;

/**
 * True if no program has had this group of an application yet, as when its first migration failed.
 * It then holds no acknowledged write.
 */
export const isUnused = ({ kind, version, isRestored }: GroupRecord): boolean =>
  kind !== undefined && version === 0 && isRestored !== true;

/** Ends `isUnused`. It is a move that changes nothing, because every release applies that alike. */
export const useCommand = (name: string): CatalogueCommand => ({ type: 'move', name, all: [] });

import type { NodeId } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import { jsonCodec, jsonRestore, jsonSnapshot } from '../../embedding/codecs.ts';
import { CommandRejected } from '../../errors.ts';
import type { Member } from '../../membership/members.ts';
import type { RestoreSink, StateMachine } from '../../state-machine.ts';
import { GROUP_LIMITS } from '../limits.ts';

/** What a group is created with. */
export interface GroupPlan {
  readonly name: string;
  /** Where it lives; on every member of the cluster when absent. */
  readonly nodes?: readonly NodeId[] | undefined;
  /** Its first members, which all of them must agree on; none until a restored group is founded. */
  readonly founders: readonly Member[];
  /** For a server: how far its client port lies from that of each node. */
  readonly portOffset?: number | undefined;
}

/** A group as every node knows it. */
export interface GroupRecord extends GroupPlan {
  readonly id: GroupId;
  /** Counts its moves. */
  readonly version: number;
  /** While it moves: the nodes that it leaves. They take part until the others have taken over. */
  readonly leaving?: readonly NodeId[] | undefined;
  /** Nodes that it has left. One that gets it back joins, and does not found it a second time. */
  readonly left: readonly NodeId[];
  /** It has had a leader: members that are all empty have lost its data, and do not begin anew. */
  readonly isFounded?: true | undefined;
  /** It begins with an initial snapshot: see backup/restored-groups.ts. */
  readonly isRestored?: boolean;
}

/** JSON in the log of the group without a name. */
export type CatalogueCommand =
  /** Does nothing when there is a group of that name. */
  | { readonly type: 'create'; readonly plan: GroupPlan }
  | { readonly type: 'remove'; readonly name: string }
  /** Gives a restored group its founders, unless it has some. */
  | ({ readonly type: 'found'; readonly id: GroupId } & Omit<GroupPlan, 'portOffset'>)
  | {
      readonly type: 'move';
      readonly name: string;
      readonly nodes?: readonly NodeId[] | undefined;
      /** The members of the cluster. */
      readonly all: readonly NodeId[];
    }
  | {
      readonly type: 'placed';
      readonly name: string;
      readonly id: GroupId;
      readonly version: number;
      /** With a version that no group has, so that older releases ignore the command. */
      readonly isFounded?: true;
    };

interface State {
  readonly newest: GroupId;
  readonly groups: readonly GroupRecord[];
}

/** Which groups there are, and where. A command returns the group that it is about, if there is one. */
export class Catalogue implements StateMachine<CatalogueCommand, GroupRecord | undefined> {
  readonly codec = jsonCodec<CatalogueCommand>();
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

  /** The id that was given last; 0 when there never was a group. */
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
    if (command.type !== 'placed') throw new TypeError('this is no command about groups');
    if (group?.id !== command.id) return group;
    if (command.isFounded === true) return this.#put({ ...group, isFounded: true });
    if (group.version !== command.version) return group;
    const { leaving = [], ...placed } = group;
    return this.#put({ ...placed, left: [...new Set([...group.left, ...leaving])] });
  }

  snapshot(): Iterable<Uint8Array> {
    const state: State = { newest: this.#newest, groups: [...this.#groups.values()] };
    return jsonSnapshot(state);
  }

  restore(): RestoreSink {
    return jsonRestore<State>(({ newest, groups }) => {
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

/** Whether the node takes part in the group. */
export const livesOn = ({ nodes, leaving }: GroupRecord, id: NodeId): boolean =>
  nodes === undefined || nodes.includes(id) || leaving?.includes(id) === true;

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { realTime } from '@bellwether/basics';
import {
  type AnyGroup,
  type AnyGroupOptions,
  APPLICATION_FILE,
  type AttachRequest,
  ClusterError,
  completeTiming,
  FORMATION_LIMITS,
  GroupChanges,
  type GroupKeeper,
  type GroupKind,
  type GroupVoters,
  openMachine,
} from '@bellwether/cluster/internal';
import { groupNoun } from '../../common/text/group-noun.ts';
import type { AssembledNode } from '../../node/assembled-node.ts';
import { applicationLogOf } from '../../node/groups/catalogue-log.ts';
import type { NodeGroups } from '../../node/groups/node-groups.ts';
import type { ProtocolService } from '../../node/protocol-service.ts';

/** A group's name in messages. */
export const titleOf = (kind: GroupKind | undefined, name: string): string =>
  `${groupNoun(kind)} ${JSON.stringify(name)}`;

/** The names of the replicas on which a group is open and serves. */
type UsersOf = (name: string) => Promise<readonly string[]>;

/** Runs the groups of an application on one embedded server. */
export class GroupNode {
  readonly keeper: GroupKeeper;
  readonly changes: GroupChanges;
  readonly voters: GroupVoters;
  readonly onRemoved: NodeGroups['onRemoved'];
  readonly #usersOf: UsersOf;

  constructor(
    { groups, defaultGroup }: AssembledNode<ProtocolService>,
    voters: GroupVoters,
    usersOf: UsersOf,
  ) {
    this.#usersOf = usersOf;
    this.keeper = groups.keeper;
    this.voters = voters;
    this.onRemoved = (listener) => groups.onRemoved(listener);
    this.changes = new GroupChanges(groups.keeper, applicationLogOf(defaultGroup));
  }

  get isAlone(): boolean {
    return this.keeper.node.consensusOptions.listenOn === undefined;
  }

  /** The options that every group takes from the node. */
  get options(): Omit<AnyGroupOptions, 'stateMachine'> {
    const { id, members, clusterId, dataDirectory, timing, history } =
      this.keeper.node.consensusOptions;
    const peers = members.filter((it) => it.id === id);
    const bounds = history && { ageMsMax: history.ageMsMax, bytesMax: history.bytesMax };
    return {
      id,
      peers,
      // A group has no port of its own.
      allowPlaintext: true,
      clusterId,
      dataDir: dataDirectory,
      history: bounds,
      timing: completeTiming(timing),
    };
  }

  /** Creates the group if needed, and starts a replica in place of any that runs here. */
  async start(
    { name, kind, beforeCreation }: AttachRequest,
    options: AnyGroupOptions,
    warn: (text: string) => void,
    signal: AbortSignal,
  ): Promise<AnyGroup> {
    // It only improves a message, so a full disk must not make it an obstacle.
    await writeFile(join(options.dataDir, APPLICATION_FILE), '', { mode: 0o600 }).catch(ignore);
    const reminder = realTime.setInterval(() => {
      if (this.keeper.catalogue.groups.get(name)?.founders.length !== 0) return;
      warn('waiting for the replica with the restored directory to open it');
    }, FORMATION_LIMITS.reportMs);
    await this.changes
      .create({ name, kind }, signal, () => beforeCreation?.(options.dataDir))
      .finally(() => realTime.clearTimeout(reminder));
    const record = this.changes.recordOf(name);
    if (record.kind !== kind) {
      const owner =
        groupNoun(record.kind) === 'group'
          ? 'another kind of group'
          : `a ${groupNoun(record.kind)}`;
      const message = `the name "${name}" belongs to ${owner}: choose another`;
      throw new ClusterError('BAD_OPTIONS', message);
    }
    await this.keeper.replicaOf(record)?.then((earlier) => earlier.stop(), ignore);
    signal.throwIfAborted();
    return openMachine(this.keeper, this.changes.recordOf(name), () => options, warn);
  }

  /** @returns whether the group existed */
  async remove(name: string, signal: AbortSignal): Promise<boolean> {
    await this.changes.currentMembers(signal);
    const group = this.keeper.catalogue.groups.get(name);
    if (group === undefined) return false;
    const users = await this.#usersOf(name);
    signal.throwIfAborted();
    if (users.length > 0) {
      const fault = `${titleOf(group.kind, name)} is in use on ${users.join(', ')}`;
      const remedy = 'close it there, or deploy a release that does not open it';
      throw new ClusterError('BAD_OPTIONS', `${fault}, and was not removed: ${remedy}`);
    }
    await this.changes.remove(name, signal);
    return true;
  }
}

const ignore = (): void => undefined;

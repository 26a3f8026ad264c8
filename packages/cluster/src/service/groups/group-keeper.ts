import { realTime } from '@bellwether/basics';
import type { GroupId } from '@bellwether/storage';
import { mayBootstrap } from '../backup/restored-groups.ts';
import type { ConsensusClient } from '../channel/consensus-client.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import type { MakeConsensus } from '../channel/consensus-client.ts';
import { newIncarnation } from '../../shared/incarnation.ts';
import { ClusterError } from '../../shared/errors.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import type { GroupSettings } from '../../shared/groups/control-messages.ts';
import { type Catalogue, type GroupRecord, livesOn } from './catalogue.ts';
import { GroupClient } from './group-client.ts';
import { GroupReconciler, type ReconcilerOptions } from './group-reconciler.ts';
import { MissingCopies } from './missing-copies.ts';
import { allVoters } from '../../shared/membership/members.ts';
import { reachesMajority } from '../formation/standing.ts';
import type { NodeConsensus } from '../node-consensus.ts';
import { eraseGroupStates } from '../state-directory.ts';

export interface GroupKeeperOptions extends Omit<
  ReconcilerOptions,
  'channels' | 'defaultGroup' | 'onErase'
> {
  readonly node: NodeConsensus;
}

interface Replica {
  stop(): Promise<void>;
}

/**
 * The named groups of a node, in every product: starts, finds and stops its replicas.
 * GroupReconciler decides what the catalogue requires.
 */
export class GroupKeeper {
  readonly node: NodeConsensus;
  readonly catalogue: Catalogue;
  readonly membersOf: ReconcilerOptions['membersOf'];
  readonly #opening = new Semaphore(GROUP_LIMITS.openingMax);
  /** Replicas, from the request to open them until their consensus has closed. */
  readonly #replicas = new Map<GroupId, Promise<Replica>>();
  /** Those of them that have started. */
  readonly #started = new Map<GroupId, { replica: Replica; consensus: ConsensusClient }>();
  readonly #closing = new Map<GroupId, Promise<void>>();
  readonly #reconciler: GroupReconciler;
  readonly #missing = new MissingCopies(() => realTime.nowMs());
  #hasBegun = false;
  #onLeft: (() => void) | undefined;

  constructor(options: GroupKeeperOptions) {
    const { channels, consensus: defaultGroup, consensusOptions } = options.node;
    const onErase = (kept: readonly GroupId[], newest: GroupId): void => {
      // After a failure, the next start or removal tries again.
      eraseGroupStates(consensusOptions.dataDirectory, kept, newest).catch(() => undefined);
    };
    this.node = options.node;
    this.catalogue = options.catalogue;
    this.membersOf = options.membersOf;
    this.#reconciler = new GroupReconciler(
      { ...options, channels, defaultGroup, onErase },
      {
        has: (id) => this.#replicas.has(id),
        close: (ids, onClosed) => void Promise.all(ids.map((id) => this.#close(id))).then(onClosed),
      },
    );
    channels.onStatus = () => this.#reconciler.onStatus();
    channels.onOutcome = (outcome) =>
      outcome.type === 'left' ? this.#onLeft?.() : this.#reconciler.onOutcome(outcome);
  }

  /** Why another node must not be taken down yet; undefined if this one has its groups. */
  get missingCopy(): string | undefined {
    return this.#hasBegun ? this.#missing.text : 'it does not know its groups yet';
  }

  /** Whether a group in which this node votes lags behind the members; undefined without groups. */
  get isMovingVotes(): boolean | undefined {
    if (this.#started.size === 0) return undefined;
    const { nodeId, status: cluster } = this.node.consensus;
    return [...this.#started.values()].some(({ consensus: { status } }) => {
      const { raft, followedVersion } = status;
      const votes = raft.role === 'leader' || allVoters(raft.membership).includes(nodeId);
      return votes && followedVersion !== cluster.members?.version && reachesMajority(status);
    });
  }

  /** The sum over the open groups. */
  get committedEntries(): number {
    return [...this.#started.values()].reduce(
      (sum, it) => sum + it.consensus.status.raft.commitIndex,
      0,
    );
  }

  /** The replicas that have started, and whose consensus has not closed. */
  get replicas(): readonly Replica[] {
    return Array.from(this.#started.values(), ({ replica }) => replica);
  }

  /** One of `replicas`, unless its group has been removed or has moved away. */
  find(name: string): Replica | undefined {
    const group = this.catalogue.groups.get(name);
    const isHere = group !== undefined && livesOn(group, this.node.consensus.nodeId);
    return isHere ? this.#started.get(group.id)?.replica : undefined;
  }

  /** Call once the catalogue is current. */
  begin(): void {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    for (const { id, nodes } of this.catalogue.groups.values()) {
      if (nodes?.includes(this.node.consensus.nodeId) !== false) this.#missing.expect(id);
    }
    this.#reconciler.begin();
  }

  /** Returns undefined unless the group is open here, or being opened. */
  replicaOf({ id }: GroupRecord): Promise<Replica> | undefined {
    return this.#closing.has(id) ? undefined : this.#replicas.get(id);
  }

  /**
   * Opens a group that has no replica here. `start` creates its service and starts the consensus.
   */
  open<R extends Replica>(
    group: GroupRecord,
    start: (consensusOf: MakeConsensus) => Promise<R>,
  ): Promise<R> {
    const earlier = this.#closing.get(group.id);
    const forget = (): void => {
      if (this.#replicas.get(group.id) !== opened) return;
      this.#replicas.delete(group.id);
      this.#started.delete(group.id);
      this.#missing.forget(group.id);
    };
    let consensus: ConsensusClient | undefined;
    const opened: Promise<R> = this.#opening.run(async () => {
      await earlier;
      if (this.#reconciler.isStopping) throw new ClusterError('STOPPED', 'the node was stopped');
      const replica = await start((options, onEvent) => {
        return (consensus = this.#consensusOf(group, options, onEvent, forget));
      });
      if (consensus && this.#replicas.get(group.id) === opened) {
        this.#started.set(group.id, { replica, consensus });
      }
      this.#reconciler.onOpened(group);
      return replica;
    });
    opened.catch(() => consensus ?? forget());
    this.#closing.delete(group.id);
    this.#started.delete(group.id);
    this.#replicas.set(group.id, opened);
    this.#missing.onOpening(group);
    this.#reconciler.reconcile();
    return opened;
  }

  /** Transfers the groups' leaderships. Resolves when all attempts have ended. */
  async leave(): Promise<void> {
    this.#reconciler.stop();
    if (this.#replicas.size === 0) return;
    this.node.channels.order({ type: 'leave' });
    await new Promise<void>((resolve) => (this.#onLeft = resolve));
  }

  /** Like `leave`, between calls of `ConsensusClient.pollAtExit`. */
  *leaveAtExit(): Generator<void> {
    if (this.#replicas.size === 0) return;
    this.#onLeft = () => (this.#onLeft = undefined);
    this.node.channels.order({ type: 'leave' });
    while (this.#onLeft !== undefined) yield;
  }

  async stop(): Promise<void> {
    this.#reconciler.stop();
    this.#onLeft?.();
    await Promise.all([...this.#replicas.keys()].map((id) => this.#close(id)));
  }

  /** Reconciles at once, and resolves when the obsolete replicas have stopped. */
  async catchUp(): Promise<void> {
    this.#reconciler.reconcile();
    await Promise.all(this.#closing.values());
  }

  #consensusOf(
    group: GroupRecord,
    options: ConsensusOptions,
    onEvent: OnEvent,
    onClosed: () => void,
  ): ConsensusClient {
    const { channels, consensus: defaultGroup, consensusOptions } = this.node;
    const settings: GroupSettings = {
      ...this.#reconciler.settingsOf(group),
      ...(!mayBootstrap(group, options.dataDirectory) && { start: 'joins' }),
      incarnation: newIncarnation(),
      retention: options.retention,
      leaseReads: options.leaseReads,
      stateMachineVersion: options.stateMachineVersion,
      isDurable: options.isDurable,
      promotionChecks: consensusOptions.promotionChecks,
    };
    const channel = channels.channelOf(group.id, settings, onClosed);
    const client = new GroupClient({ ...options, ...settings }, onEvent, channel, defaultGroup);
    client.onStatus = () => this.#missing.onStatus(group, client.status);
    return client;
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

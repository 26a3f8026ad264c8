import { realTime, sleep, type CallOptions } from '@bellwether/basics';
import {
  type AnyGroup,
  type AnyGroupOptions,
  APP_GROUP_OPTIONS,
  type AttachedGroup,
  type AttachRequest,
  checkCall,
  checkGroupName,
  checkOptions,
  ClusterError,
  FORMATION_LIMITS,
  type GroupFeatures,
  type GroupRecord,
  LIMITS,
  withSteps,
} from '@bellwether/cluster/internal';
import type { Logger } from '../../common/log/logger.ts';
import type { GroupHost } from './group-host.ts';
import { type GroupNode, titleOf } from './group-node.ts';
import { GroupStanding } from './group-standing.ts';

/** When the application closes, the calls in flight get this long. */
const DRAIN_MS = 2_000;

/** A group that the program has asked for on this replica. */
export interface AppGroup extends AttachRequest {
  readonly title: string;
  /** 'moving': the replica changes its directory, and then opens the group again. */
  state: 'opening' | 'open' | 'closed' | 'moving';
  cluster?: AnyGroup;
  standing?: GroupStanding;
  features?: GroupFeatures;
  /** True if it was removed while it was being opened. */
  wasRemoved?: boolean;
  /** The error that stopped the open group. */
  failure?: Error;
}

/** The databases and state machines of one replica. They outlast its embedded server. */
export class AppGroups implements GroupHost {
  readonly #groups = new Map<string, AppGroup>();
  readonly #log: Logger;
  readonly #onError: (error: Error, source: string) => void;
  #node: GroupNode | undefined;
  #isClosed = false;

  constructor(log: Logger, onError: (error: Error, source: string) => void) {
    this.#log = log;
    this.#onError = onError;
  }

  /** Undefined while the replica has no server. */
  get node(): GroupNode | undefined {
    return this.#node;
  }

  get all(): readonly Readonly<AppGroup>[] {
    return [...this.#groups.values()];
  }

  /** Why one of the groups cannot serve here; undefined if all can. */
  get problem(): string | undefined {
    return this.all.map(problemOf).find((problem) => problem !== undefined);
  }

  get failure(): Error | undefined {
    return this.all.find(({ failure }) => failure !== undefined)?.failure;
  }

  async attach(request: AttachRequest): Promise<AttachedGroup> {
    const { name, kind, options } = request;
    checkGroupName(name);
    checkCall(options, APP_GROUP_OPTIONS);
    const earlier = this.#groups.get(name);
    const isRunning = earlier?.state === 'open' && earlier.cluster?.failure === undefined;
    if (isRunning || earlier?.state === 'opening') {
      const message = `${earlier.title} is already open in this process: share that object`;
      throw new ClusterError('BAD_OPTIONS', message);
    }
    const group: AppGroup = { ...request, title: titleOf(kind, name), state: 'opening' };
    const onReleased = (): void => {
      const hasFailed = group.state === 'opening';
      group.state = 'closed';
      if (!hasFailed) return;
      if (earlier === undefined) this.#groups.delete(name);
      else this.#groups.set(name, earlier);
    };
    this.#groups.set(name, group);
    try {
      const call = { what: `opening ${group.title}`, afterwards: 'nothingHappens' } as const;
      const run = <T>(steps: (signal: AbortSignal) => Promise<T>): Promise<T> =>
        withSteps(call, { signal: options.signal }, steps);
      const { cluster, node } = await run((signal) => this.#start(group, signal));
      return {
        cluster,
        isAlone: node.isAlone,
        recordUse: () => run((signal) => node.changes.recordUse(name, signal)),
        log: (text, level) => this.#write(group, text, level),
        onOpened: (features) => void Object.assign(group, { features, state: 'open' }),
        onReleased,
      };
    } catch (error) {
      onReleased();
      throw error;
    }
  }

  async remove(name: string, options: CallOptions): Promise<boolean> {
    checkGroupName(name);
    const call = { what: `removing group "${name}"`, afterwards: 'mayHappen' } as const;
    return withSteps(call, options, async (signal) =>
      (await this.#awaitNode(signal)).remove(name, signal),
    );
  }

  /** A backup saves the queues first, so the outboxes must keep what they relay until its end. */
  async duringBackup<T>(backUp: () => Promise<T>): Promise<T> {
    const releases = this.all.map(({ features }) => features?.outbox?.retain());
    try {
      return await backUp();
    } finally {
      for (const release of releases) release?.();
    }
  }

  onServerStarted(node: GroupNode): void {
    this.#node = node;
    node.onRemoved((record) => this.#onRemoved(record));
  }

  /** The replica gives up its directory, and with it its replicas of the groups. */
  onServerDiscarded(): void {
    const open = this.all.filter(({ state }) => state === 'open');
    this.#node = undefined;
    for (const group of open) void this.#reopen(group);
  }

  /** Lets the calls in flight finish, and hands over the leadership of each group. */
  async leave(): Promise<void> {
    const isBusy = ({ cluster, features }: AppGroup): boolean =>
      cluster?.leadership.isServing === true &&
      cluster.pending.proposals + cluster.pending.reads + (features?.unproposed?.() ?? 0) > 0;
    const endMs = realTime.nowMs() + DRAIN_MS;
    while (this.all.some(isBusy) && realTime.nowMs() < endMs) await sleep(LIMITS.reportDelayMs);
    await this.#node?.keeper.leave();
  }

  /** The last server stops. */
  close(): void {
    this.#isClosed = true;
    this.#node = undefined;
  }

  #onRemoved({ kind, name }: GroupRecord): void {
    const group = this.#groups.get(name);
    const error = removedError(titleOf(kind, name));
    if (group?.state === 'open' && group.cluster?.failure === undefined)
      return this.#fail(group, error);
    this.#log.warn(error.message);
    if (group?.state === 'opening') group.wasRemoved = true;
    else this.#groups.delete(name);
  }

  async #reopen(group: AppGroup): Promise<void> {
    const reopen = group.features?.reopen ?? (() => Promise.reject(movedError(group)));
    group.state = 'moving';
    await reopen().catch((error: Error) => this.#fail(group, error));
  }

  async #awaitNode(signal: AbortSignal): Promise<GroupNode> {
    while (this.#node === undefined) {
      if (this.#isClosed) throw new ClusterError('STOPPED', 'the application is closed');
      await sleep(FORMATION_LIMITS.tickMs);
      signal.throwIfAborted();
    }
    return this.#node;
  }

  async #start(group: AppGroup, signal: AbortSignal) {
    const node = await this.#awaitNode(signal);
    const options = this.#optionsOf(group, node);
    checkOptions(options);
    try {
      const warn = (text: string): void => this.#write(group, text, 'warn');
      const cluster = await node.start(group, options, warn, signal);
      group.cluster = cluster;
      const standing = (group.standing = new GroupStanding(node, group.name, cluster));
      cluster.copies.require({
        votersMin: () => standing.votersMin,
        holdsProposals: group.kind !== 'sqlite',
        onLongWait: () => warn(waitingText(standing.votersMin)),
      });
      await this.#awaitCopy(group as Required<AppGroup>, node, signal);
      return { cluster, node };
    } catch (error) {
      if (group.wasRemoved === true) throw removedError(group.title);
      throw this.#node === node || this.#isClosed ? error : movedError(group);
    }
  }

  #optionsOf(group: AppGroup, node: GroupNode): AnyGroupOptions {
    const { signal: _signal, ...own } = group.options;
    return {
      ...own,
      ...node.options,
      stateMachine: group.stateMachine,
      onEvent: (text) => this.#write(group, text, 'info'),
      onFatal: (error) => {
        if (group.state !== 'open') return;
        this.#fail(group, error);
        own.onFatal?.(error);
      },
    };
  }

  async #awaitCopy(group: Required<AppGroup>, node: GroupNode, signal: AbortSignal): Promise<void> {
    const { cluster, standing, title } = group;
    let dueMs = realTime.nowMs() + FORMATION_LIMITS.giveUpMs;
    await node.changes.until(() => {
      if (cluster.failure !== undefined) throw cluster.failure;
      const { obstacle } = standing;
      if (obstacle === undefined || realTime.nowMs() < dueMs) return obstacle === undefined;
      dueMs = realTime.nowMs() + FORMATION_LIMITS.reportMs;
      this.#log.warn(`${title} ${obstacle}`);
      return false;
    }, signal);
    await cluster.readBarrier({ signal, timeoutMs: Infinity });
  }

  #fail(group: AppGroup, cause: Error): void {
    // The failure of the whole node is reported once, by the backend.
    if (this.#isClosed) return;
    group.failure = new Error(`${group.title} has failed: ${cause.message}`, { cause });
    this.#onError(cause, group.title);
  }

  #write({ title, options }: AppGroup, text: string, level: 'info' | 'warn'): void {
    if (options.onEvent === undefined) this.#log[level](`${title}: ${text}`);
    else options.onEvent(text);
  }
}

/** Why the group cannot serve on this replica; undefined if it can. */
export function problemOf(group: Readonly<AppGroup>): string | undefined {
  const { title, state, cluster, standing, failure } = group;
  if (failure !== undefined) return failure.message;
  if (state === 'opening') return `${title} ${standing?.obstacle ?? 'is being opened'}`;
  if (state !== 'open' || cluster?.failure !== undefined) return `${title} is closed`;
  const problem = standing?.problem;
  return problem && `${title} ${problem}`;
}

const waitingText = (votersMin: number): string =>
  `writes wait until ${votersMin} replicas have opened it, so that they have enough copies. ` +
  'Continue the deploy; if this replica writes before it is ready, start the next one beside it';

const removedError = (title: string): ClusterError =>
  new ClusterError('NO_GROUP', `${title} was removed with app.removeGroup`);

function movedError({ title }: AppGroup): ClusterError {
  const message = `this replica has moved to the directory of a voter: open ${title} again`;
  return new ClusterError('NO_MAJORITY', message);
}

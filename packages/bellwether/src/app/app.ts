import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import {
  inCallersContext,
  keepListenersContexts,
  NO_OPTIONS,
  onceAborted,
  realTime,
  type Given,
  type KeyMaterial,
} from '@bellwether/basics';
import type { Client } from '@bellwether/client';
import { retry } from '@bellwether/client/internal';
import {
  type AnyStateMachine,
  type AppGroupOptions,
  type CallOptions,
  type Cluster,
  ClusterError,
} from '@bellwether/cluster';
import { checkCall, withSteps } from '@bellwether/cluster/internal';
import { APPS_PATH, encodeName } from '../objects/app-znodes.ts';
import type { Logger } from '../common/log/logger.ts';
import type { Backend, BackupFiles } from './backend.ts';
import { AppClock } from '../objects/clock/app-clock.ts';
import {
  openContext,
  type JobContext,
  type OpenContext,
  type ReplicaIdentity,
} from '../objects/context.ts';
import { CrashGate } from '../objects/crashes/crash-gate.ts';
import { type GroupHost, refusingHost } from './groups/group-host.ts';
import { createHandler, type AppHandler } from './handler/handler.ts';
import type { DashboardOptions } from './handler/options.ts';
import type { ProgramReport } from './handler/program-report.ts';
import type { StreamListener, Streams } from './streams.ts';
import type { CronFunction } from '../objects/jobs/cron-run.ts';
import { CronJob, type CronOptions } from '../objects/jobs/cron.ts';
import { Roles } from '../objects/jobs/roles.ts';
import { markerForRestore } from '../objects/jobs/rollback-mark.ts';
import {
  Singleton,
  type SingletonFunction,
  type SingletonOptions,
} from '../objects/jobs/singleton.ts';
import { Counters, type SharedCounter } from '../objects/data/counters.ts';
import { createMaps, type Maps } from '../objects/data/maps.ts';
import { type RateLimit, type RateLimitOptions, RateLimits } from '../objects/data/rate-limits.ts';
import type { MapOptions, SharedMap } from '../objects/data/shared-map.ts';
import { beginJointDrain } from '../objects/joint-drain.ts';
import { messageOf } from '../objects/json.ts';
import { Activity } from '../objects/locks/activity.ts';
import { Deadlocks } from '../objects/locks/deadlocks.ts';
import { lockContextOf, openLock, openSemaphore, type AppLock } from '../objects/locks/lock.ts';
import { AppMembers } from '../objects/members.ts';
import { DRAIN_MS, LATE_RUNS_MS, OVERTIME_MS, RESTART_TIMEOUT_MS } from '../objects/limits.ts';
import { checkFunction } from '../objects/arguments.ts';
import { checkName } from '../objects/object-path.ts';
import { holdTimesOf, type HoldOptions } from '../objects/hold-times.ts';
import { Patience } from '../objects/patience.ts';
import { EnclosingTransactions } from '../objects/queues/enclosing-transactions.ts';
import type { AppQueueOptions } from '../objects/queues/options.ts';
import type { AppQueue } from '../objects/queues/queue.ts';
import { Queues } from '../objects/queues/queues.ts';
import { Startup } from '../objects/startup.ts';
import { openRoot, watchFormat } from '../objects/stored-format.ts';
import { WindDown } from '../objects/wind-down.ts';

/** Events of an application. */
export interface AppEvents {
  /**
   * A background failure, such as an error thrown by a singleton. `source` names the object, such
   * as `singleton "mailer"`. Without a listener the error is logged; it never ends the process.
   */
  error: [error: Error, source: string];
  /** `close` has finished. */
  close: [];
}

export interface OpenAppOptions extends HoldOptions {
  readonly restartTimeoutMs?: number | undefined;
  readonly name: string;
  readonly metadata?: unknown;
  readonly dashboard?: DashboardOptions | undefined;
  readonly report?: (() => ProgramReport) | undefined;
  readonly drainTimeoutMs?: number | undefined;
  readonly failFast?: boolean | undefined;
  readonly servedFile?: string | undefined;
  readonly startWaitMs?: number | undefined;
  /** True if the state is only in memory, and the program has not chosen that. */
  readonly lacksDisk?: boolean | undefined;
  readonly log: Logger;
  /** Cancels the opening, which waits for as long as the cluster has no leader. */
  readonly signal?: AbortSignal | undefined;
  /** Called when `close` begins. */
  readonly onClosing?: (() => void) | undefined;
}

/** What `openApp` has prepared. */
interface AppParts<Metadata> {
  readonly backend: Backend;
  readonly context: OpenContext & JobContext;
  readonly options: OpenAppOptions;
  readonly countErrors: () => number;
  readonly members: AppMembers<Metadata>;
  readonly maps: Maps;
  /** Settles when this replica has joined, or has given up. */
  readonly joining: Promise<void>;
}

/**
 * One replica's view of a replicated application, from `joinCluster`. Objects with the same name
 * are the same object on every replica.
 *
 * @example
 * ```ts
 * import { joinCluster } from 'bellwether';
 *
 * const app = await joinCluster({ dataDir: 'data' });
 * await app.lock('invoice:7').use(() => console.log('only one caller is here at a time'));
 * const orderNumber = await app.counter('orders').add();
 * const logins = app.rateLimit('login', { limit: 5, windowMs: 60_000 });
 * const { allowed } = await logins.consume('ada');
 * await app.close();
 * ```
 */
export class App<Metadata = unknown> extends EventEmitter<AppEvents> {
  /** The application's name. */
  readonly name: string;
  /** The znode that holds the application's data, such as `/apps/shop`. */
  readonly root: string;
  /** This replica. */
  readonly replica: ReplicaIdentity;
  /** The client that the objects use, for znodes and other recipes. `close` closes it. */
  readonly client: Client;
  /** The replicas that are running, with their metadata and change events. */
  readonly members: AppMembers<Metadata>;
  /**
   * Serves the probes `live`, `ready` and `serving`, Prometheus `metrics`, and `dashboard/`.
   * In Express: `server.use('/ops', app.handler)`. In Fastify: `server.all('/ops/*', app.handler)`.
   */
  readonly handler: AppHandler;
  /** @internal The application's time, for adapters. */
  readonly wallMs: () => number;
  /** @internal For adapters and `openDatabase`. */
  readonly context: JobContext;
  /** @internal For `openDatabase`. */
  readonly groupHost: GroupHost;
  readonly #backend: Backend;
  readonly #context: OpenContext & JobContext;
  readonly #options: OpenAppOptions;
  readonly #singletons: Roles;
  readonly #crons: Roles;
  readonly #activity: Activity;
  readonly #queues: Queues;
  readonly #maps: Maps;
  readonly #counters: Counters;
  readonly #rateLimits: RateLimits;
  readonly #joining: Promise<void>;
  #startFailure: Error | undefined;
  #closing: Promise<void> | undefined;

  /** @internal Use `joinCluster`. */
  constructor(parts: AppParts<Metadata>) {
    super();
    keepListenersContexts(this);
    const { backend, context, options, members, maps, countErrors, joining } = parts;
    this.#joining = joining;
    this.name = options.name;
    this.root = context.root;
    this.replica = backend.replica;
    this.client = backend.client;
    this.members = members;
    this.handler = createHandler({
      backend,
      context,
      dashboard: options.dashboard,
      report: options.report,
      servedFile: options.servedFile,
      isClosing: () => this.isClosing,
      startFailure: () => this.#startFailure,
      counts: () => ({ members: members.size, errors: countErrors() }),
      reportError: (error, source) => context.reportError(error, source),
    });
    this.wallMs = context.wallMs;
    this.context = context;
    this.groupHost =
      backend.groups && !this.hasJoined
        ? afterJoin(backend.groups, joining)
        : (backend.groups ?? refusingHost(backend));
    this.#backend = backend;
    this.#context = context;
    this.#options = options;
    this.#maps = maps;
    this.#activity = new Activity(new Deadlocks(context));
    this.#queues = new Queues(context, this.#activity);
    this.#counters = new Counters(context);
    this.#rateLimits = new RateLimits(context);
    this.#singletons = new Roles(context, 'singleton');
    this.#crons = new Roles(context, 'cron');
    watchFormat(context, (refusal) => {
      context.reportError(refusal, 'cluster');
      this.close().catch((cause: unknown) => context.reportError(cause, 'close'));
    });
    if (!this.#hasDisk) return;
    context.windDown.watch(context, {
      members,
      stayingMin: () => this.stayingMin,
      waitMsMax: this.#jointDrainMs,
    });
  }

  /**
   * False while a join continues in the background, after `startWaitMs`. Once it is true, it stays
   * true, and maps can be read even without a majority.
   */
  get hasJoined(): boolean {
    return this.context.outages.hasJoined;
  }

  /** The error after which this replica never serves again, so that its process should restart. */
  get failure(): Error | undefined {
    return this.#startFailure ?? this.#backend.failure;
  }

  /** @internal */
  get isClosing(): boolean {
    return this.#closing !== undefined;
  }

  /** @internal The program may have been reloaded, and then declares its jobs again. */
  onJoinedAgain(): void {
    for (const it of [this.#singletons, this.#crons, this.#queues]) it.allowReplacements();
  }

  /** @internal For `bellwether run`. */
  get hasNoMajority(): boolean {
    return this.#backend.hasNoMajority === true;
  }

  /** @internal The replicas that must stay for a majority when others stop. */
  get stayingMin(): number {
    return this.#backend.stayingMin ?? 1;
  }

  /** @internal True if the others would have no majority without this replica, and only then. */
  get isLastOfMajority(): boolean {
    const { size } = this.members;
    return this.#hasDisk && size > 1 && size === this.stayingMin && !this.hasNoMajority;
  }

  /** @internal Ends a member's session at once, if it was an earlier process with this `dataDir`. */
  endPredecessor(memberId: string): void {
    this.#backend.endEarlierSession?.(this.#memberPath(memberId));
  }

  /** @internal True if this replica has no link to that member's node. */
  isOutOfReach(memberId: string): boolean {
    return this.#backend.isOutOfReach?.(this.#memberPath(memberId)) === true;
  }

  #memberPath(memberId: string): string {
    return `${this.context.root}/members/${encodeName(memberId)}`;
  }

  /**
   * With `startWaitMs`, resolves when this replica has joined and its databases are open. Without,
   * it resolves at once.
   *
   * @throws as `joinCluster` and `openDatabase`; ClusterError STOPPED if the application closes first
   */
  async ready(): Promise<void> {
    try {
      await this.#context.startup.done();
    } catch (cause) {
      // The rejection may end the process, which must have left the cluster by then.
      await this.#closing;
      const message = 'the application was closed before it had started';
      throw this.#startFailure ?? new ClusterError('STOPPED', message, { cause });
    }
  }

  /** @internal A step of the start has failed after the program stopped waiting for it. */
  onStartFailed(failure: Error, source: string): void {
    if (this.#closing !== undefined) return;
    this.#startFailure ??= failure;
    this.#context.reportError(failure, source);
    if (this.hasJoined) return;
    this.close().catch((cause: unknown) => this.#context.reportError(cause, 'close'));
  }

  /**
   * Runs `work` on at most one of the replicas that declare this name, and on another when that one
   * leaves. A running singleton never moves for balance. `work` must stop when its signal aborts.
   */
  singleton(
    name: string,
    work: SingletonFunction,
    options: SingletonOptions = NO_OPTIONS,
  ): Singleton {
    return new Singleton(this.#singletons, name, work, options);
  }

  /**
   * Runs `work` on a schedule. Each tick runs on one replica, and again if that run is interrupted.
   *
   * @param expression five cron fields, six with seconds first, or a nickname such as `@daily`
   */
  cron(
    name: string,
    expression: string,
    work: CronFunction,
    options: CronOptions = NO_OPTIONS,
  ): CronJob {
    return new CronJob(this.#crons, { name, expression, work, options });
  }

  /** Returns the lock with this name. Names are cheap: use one per invoice or per user. */
  lock(name: string): AppLock;
  lock(name: string, removed?: unknown): AppLock {
    return openLock(lockContextOf(this.#context, removed, 'lock()'), this.#activity, name);
  }

  /** Returns a lock that admits `leases` holders at once. Use the same number on every replica. */
  semaphore(name: string, leases: number): AppLock;
  semaphore(name: string, leases: number, removed?: unknown): AppLock {
    return openSemaphore(
      lockContextOf(this.#context, removed, 'semaphore()'),
      this.#activity,
      name,
      leases,
    );
  }

  /**
   * Returns the work queue with this name. Options stay in effect for later calls.
   *
   * @throws ClusterError BAD_OPTIONS without `dataDir` or `servers`, as do `map` and `counter`
   */
  queue<T = unknown>(name: string, options?: AppQueueOptions): AppQueue<T> {
    this.#checkDisk('queue()');
    return this.#queues.get(name, options);
  }

  /** Returns the map with this name. The join loads it, so reads are correct at once. */
  map<Value = unknown>(name: string, options?: MapOptions<Value>): SharedMap<Value> {
    this.#checkDisk('map()');
    return this.#maps.get(name, options);
  }

  /** Returns the counter with this name. */
  counter(name: string): SharedCounter {
    this.#checkDisk('counter()');
    return this.#counters.get(name);
  }

  /** Returns a limit of `limit` hits per key and window, counted across all replicas. */
  rateLimit(name: string, options: RateLimitOptions): RateLimit {
    return this.#rateLimits.get(name, options);
  }

  /**
   * Replicates a state machine of your own among the replicas that open this name, and resolves
   * when this one has its state. It needs a `dataDir`. `close` stops it.
   *
   * @param stateMachine a new instance
   * @throws ClusterError BAD_OPTIONS, ABORTED, STOPPED; as `Cluster.start`
   */
  async group<Command = Uint8Array, Result = unknown, Query = never, Answer = unknown>(
    name: string,
    stateMachine: AnyStateMachine<Command, Result, Query, Answer>,
    options: AppGroupOptions = NO_OPTIONS,
  ): Promise<Cluster<Command, Result, Query, Answer>> {
    const attached = await this.groupHost.attach({ name, kind: 'machine', stateMachine, options });
    await attached.recordUse().catch((error: unknown) => {
      attached.onReleased();
      throw error;
    });
    attached.onOpened({});
    return attached.cluster as Cluster<Command, Result, Query, Answer>;
  }

  /**
   * Deletes a database or a state machine, with its data on all replicas.
   *
   * @returns true if it existed
   * @throws ClusterError BAD_OPTIONS, also while a replica uses it. Indeterminate: ABORTED, TIMED_OUT
   */
  async removeGroup(name: string, options: CallOptions = NO_OPTIONS): Promise<boolean> {
    this.#context.outages.checkJoined('removeGroup');
    return this.groupHost.remove(name, options);
  }

  /**
   * Accepts connections from `connect` on other replicas. They use the discovery port and its
   * encryption, and need no majority. Tell the others the listener's address, as in `metadata`.
   *
   * @param onConnection receives a paused socket, which is destroyed if it throws or rejects
   * @throws ClusterError BAD_OPTIONS without `discovery` and `secret` or `tls`; NO_MAJORITY before
   *   this replica has joined
   */
  listen(onConnection: (socket: Socket) => void): StreamListener {
    checkFunction(onConnection, 'listen()');
    this.#context.outages.checkJoined('listen');
    const serve = inCallersContext(async (socket: Socket) => onConnection(socket));
    return this.#streams('listen').listen((socket) => {
      serve(socket).catch((error: unknown) => {
        socket.destroy();
        this.#context.reportError(error, 'a listener of streams');
      });
    });
  }

  /**
   * Opens an encrypted connection to a replica's `listen`, and resolves with a paused socket.
   * `close` destroys a replica's connections. The default `timeoutMs` is 30,000.
   *
   * @throws ClusterError BAD_OPTIONS, UNREACHABLE, WRONG_SECRET, OVERLOADED, STOPPED, ABORTED or
   *   TIMED_OUT
   */
  async connect(address: string, options: CallOptions = NO_OPTIONS): Promise<Socket> {
    return this.#streams('connect').connect(address, options);
  }

  /**
   * Writes the whole state to a file, including all databases and groups, with every write that was
   * acknowledged before the call. If a group is down, it saves the rest to `<file>.partial`, and
   * rejects.
   *
   * @throws ClusterError BACKUP_FAILED; an existing file is then unchanged
   */
  async backup(file: string): Promise<void> {
    await this.#backupsFor(file).write(file);
  }

  /**
   * Replaces the whole state, on all replicas, with that of a backup. Every replica loses its
   * singletons and locks and competes again. Fencing tokens keep rising, and no cron tick repeats.
   *
   * Only `bellwether restore FILE --to DIR` restores databases and groups. If the backup or the
   * application has any, this call needs `keepGroups`, which leaves them as they are.
   *
   * @throws ClusterError BAD_BACKUP or BACKUP_FAILED; nothing has changed unless `indeterminate`
   */
  async restore(
    file: string,
    options: { readonly keepGroups?: boolean | undefined } = NO_OPTIONS,
  ): Promise<void> {
    checkCall(options, { keepGroups: 'flag' });
    const backups = this.#backupsFor(file);
    const adapt = await markerForRestore(this.client, this.root);
    await backups.restore(file, { adapt, keepGroups: options.keepGroups === true });
    await this.#maps.reload();
  }

  /**
   * Uses renewed certificates for new connections between the replicas.
   *
   * @throws ClusterError BAD_OPTIONS without `tls`, or if the material is unusable or expired; the
   *   old certificates stay in use
   */
  renewCertificates(material: Given<KeyMaterial>): void {
    if (this.#backend.renewCertificates !== undefined)
      return this.#backend.renewCertificates(material);
    throw new ClusterError('BAD_OPTIONS', 'renewCertificates: cannot be used with servers');
  }

  /**
   * Leaves the cluster. Singletons stop first, and start on other replicas. Running cron jobs, held
   * locks and taken queue items get `drainTimeoutMs` to finish. Databases close last. Safe to call more
   * than once.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #hasDisk(): boolean {
    return this.#backend.groups !== undefined && !this.replica.isScript;
  }

  get #jointDrainMs(): number {
    const { drainTimeoutMs, overtimeMs = 0 } = this.#context;
    return drainTimeoutMs + overtimeMs + LATE_RUNS_MS;
  }

  #checkDisk(call: string): void {
    if (this.#options.lacksDisk !== true) return;
    throw new ClusterError(
      'BAD_OPTIONS',
      `${call} needs a disk, or a restart would lose its contents: give each replica a dataDir ` +
        "(BELLWETHER_DATA_DIR), or use servers. If memory is enough, set dataDir: ':memory:'",
    );
  }

  #streams(call: string): Streams {
    const { streams } = this.#backend;
    if (streams?.isUsable === true) return streams;
    const needs = 'it needs a replica with `discovery`, and with `secret` or `tls`';
    throw new ClusterError('BAD_OPTIONS', `${call}: ${needs}`);
  }

  #backupsFor(file: unknown): BackupFiles {
    if (typeof file !== 'string' || file === '') {
      throw new ClusterError('BAD_OPTIONS', 'the file of a backup must be a path');
    }
    this.#context.outages.checkJoined('backups');
    const { backups, problem } = this.#backend;
    if (backups !== undefined) return backups;
    const reason =
      problem ?? 'with `servers`, use `bellwether backup FILE` and `bellwether restore FILE`';
    throw new ClusterError('BACKUP_FAILED', reason);
  }

  async #close(): Promise<void> {
    this.#options.onClosing?.();
    if (!this.hasJoined) await Promise.allSettled([this.client.close(), this.#joining]);
    const { drainTimeoutMs, crashGate } = this.#context;
    crashGate.onClosing();
    const deadlineMs = realTime.nowMs() + drainTimeoutMs;
    const untilOthersDrained =
      this.#hasDisk && this.hasJoined && this.members.size > 1
        ? beginJointDrain(this.#context, realTime.nowMs() + this.#jointDrainMs, this.stayingMin)
        : undefined;
    // Jobs may still use locks and queues while they finish.
    await Promise.all([this.#singletons.close(), this.#crons.close(), this.#queues.stopWorkers()]);
    if (!(await this.#activity.drain(Math.max(0, deadlineMs - realTime.nowMs())))) {
      const message = `locks or queue items were still in use after ${drainTimeoutMs} ms, and are released`;
      this.#context.reportError(new ClusterError('TIMED_OUT', message), 'close');
      await this.#activity.interrupt();
    }
    await this.#context.close();
    await untilOthersDrained?.();
    await Promise.all([this.#context.patience.close(), this.#backend.close()]);
    notify(this.#options.log, this, 'close', []);
  }
}

/** Opens the application on a backend. If that fails, the caller must close the backend. */
export async function openApp<Metadata = unknown>(
  backend: Backend,
  options: OpenAppOptions,
): Promise<App<Metadata>> {
  const { client, replica } = backend;
  const { name, metadata, log, signal } = options;
  checkName(name, 'name');
  const root = `${APPS_PATH}/${encodeName(name)}`;
  let app: App<Metadata> | undefined;
  let errors = 0;
  const reportError = (thrown: unknown, source: string): void => {
    errors += 1;
    if (app === undefined || app.listenerCount('error') === 0) {
      return log.error(`${source} failed`, { error: thrown });
    }
    notify(log, app, 'error', [toError(thrown), source]);
  };
  backend.onError = (error, source = 'cluster') => reportError(error, source);
  logSessionEvents(client, log);
  let hasJoined = false;
  let clock: AppClock | undefined;
  const startup = new Startup(options.startWaitMs, (...failure) => app?.onStartFailed(...failure));
  const local = openContext({
    startup,
    whyNotJoined: () => (hasJoined ? undefined : notJoinedText(backend)),
    client,
    localTree: backend.localTree,
    root,
    replica,
    reportError,
    warn: (text) => log.warn(text),
    failFast: options.failFast,
    hasNoMajority: () => backend.hasNoMajority === true,
  });
  // Each step of the join ends with the client.
  const stopListening = signal && onceAborted(signal, () => void client.close());
  try {
    signal?.throwIfAborted();
    const { sessionTimeoutMs } = holdTimesOf(options);
    const patience = new Patience(local, () =>
      sessionTimeoutMs > client.paceMs ? backend.connectPatiently?.(sessionTimeoutMs) : undefined,
    );
    const members = new AppMembers<Metadata>(local, metadata);
    const timed = { ...local, patience, wallMs: () => (clock ?? local).wallMs() };
    const restartTimeoutMs = options.restartTimeoutMs ?? RESTART_TIMEOUT_MS;
    const crashGate = new CrashGate({ context: timed, members, backend, restartTimeoutMs });
    const context = { ...timed, ...jobPartsOf(crashGate), ...drainOf(backend, options) };
    const maps = createMaps(context);
    const join = async (): Promise<void> => {
      await openFolders(backend, root);
      await members.join();
      clock = await AppClock.start(local, { members, hasServers: backend.hasServers === true });
      await maps.load();
      hasJoined = true;
      members.onLoaded();
      backend.onJoined?.();
    };
    const joining = join();
    await startup.run('cluster', joining, backend.whenAlone);
    signal?.throwIfAborted();
    app = new App({ backend, context, options, members, maps, joining, countErrors: () => errors });
    return app;
  } catch (error) {
    await local.close();
    throw signal?.aborted === true ? abortedJoin(signal.reason) : error;
  } finally {
    stopListening?.();
  }
}

function jobPartsOf(crashGate: CrashGate) {
  const transactions = new EnclosingTransactions(() => crashGate.currentWork);
  return { crashGate, transactions, windDown: new WindDown() };
}

function abortedJoin(cause: unknown): ClusterError {
  return new ClusterError('ABORTED', 'joining the application was aborted', { cause });
}

/** A replica whose state is in its memory must not risk being killed before its hand-over. */
function drainOf({ groups, hasServers, replica }: Backend, { drainTimeoutMs }: OpenAppOptions) {
  if (drainTimeoutMs !== undefined) return { drainTimeoutMs };
  const mayBeKilled = groups !== undefined || hasServers === true || replica.isScript === true;
  return { drainTimeoutMs: DRAIN_MS, overtimeMs: mayBeKilled ? OVERTIME_MS : 0 };
}

async function openFolders({ client, joining }: Backend, root: string): Promise<void> {
  await joining;
  await openRoot(client, root);
  for (const kind of ['members', 'locks', 'semaphores']) {
    await retry(client, () => client.ensurePath(`${root}/${kind}`));
  }
}

function notJoinedText({ problem = 'it is loading the state' }: Backend): string {
  return `this replica has not joined its cluster (${problem}): try again, or await app.ready()`;
}

/** A node runs before it is a member, but must not create groups until then. */
function afterJoin(host: GroupHost, joining: Promise<void>): GroupHost {
  return {
    async attach(request) {
      const call = { what: `opening "${request.name}"`, afterwards: 'nothingHappens' } as const;
      await withSteps(call, { signal: request.options.signal }, () => joining);
      return host.attach(request);
    },
    remove: (name, options) => host.remove(name, options),
  };
}

function logSessionEvents(client: Client, log: Logger): void {
  const why = (reason: Error | undefined): string => (reason ? `: ${reason.message}` : '');
  client.on('suspended', (reason) => log.info(`the session is disconnected${why(reason)}`));
  client.on('lost', (reason) => log.warn(`the session has ended, with its locks${why(reason)}`));
}

/** Emits an event. A listener that throws or rejects is logged, and does not affect the others. */
function notify<Metadata, Event extends keyof AppEvents>(
  log: Logger,
  app: App<Metadata>,
  event: Event,
  values: AppEvents[Event],
): void {
  for (const listener of app.rawListeners(event)) {
    const call = async (): Promise<unknown> => Reflect.apply(listener, app, values);
    call().catch((error: unknown) => log.error(`a listener of "${event}" failed`, { error }));
  }
}

function toError(thrown: unknown): Error {
  // Not `instanceof Error`, which fails for errors of another realm.
  const isError = typeof (thrown as Error | null | undefined)?.stack === 'string';
  return isError ? (thrown as Error) : new Error(messageOf(thrown), { cause: thrown });
}

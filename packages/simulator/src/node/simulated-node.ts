import {
  LIMITS,
  type PeerHistories,
  silenceBoundsFor,
  type Transport,
  type TransportHandler,
} from '@bellwether/cluster/internal';
import {
  type ConnectingDriver,
  ConsensusDriver,
  type DriverOptions,
  identityStoreOf,
  RoutedTransport,
  type RoutedTransportOptions,
  statusOf,
  StatusPace,
} from '@bellwether/cluster/testing';
import type { NodeId } from '@bellwether/raft';
import {
  FileGuard,
  type LogStore,
  type LogStoreOptions,
  type OpenedLog,
  openLogForRepair,
  Scrubber,
  StorageError,
} from '@bellwether/storage';
import type { ServicePlace } from '../application.ts';
import { assert } from '../assert.ts';
import { ProcessGroups } from '../groups/process-groups.ts';
import type { Edition } from '../network/edition.ts';
import { SimulatedTransport } from '../network/simulated-transport.ts';
import type { RandomSource } from '../random.ts';
import { repeat, SimulatedThread, ThreadHop } from '../thread.ts';
import { DATA_DIRECTORY, SimulatedDisk } from './disk.ts';
import type { NodeOptions } from './node-options.ts';
import type { Observer, ProcessId } from './observer.ts';
import { ObservedTransport } from './observed-transport.ts';
import { MachineClock } from './machine-clock.ts';
import { ProcessClock } from './process-clock.ts';
import { ServiceHost } from './service-host.ts';

const CLUSTER_ID = 'simulated';
/** Maximum latency between the threads of a process. */
const HOP_MS_MAX = 0.15;
/** Delay before a process that exited is restarted. */
const RESTART_MS = 30;
/** Number of exits due to disk corruption after which a node is not restarted. */
const DAMAGES_MAX = 5;
/** Mostly the same, so that a dead voter often has a standby. */
const ZONES = ['a', 'a', 'a', 'b'];
const REPLACE_DEAD_MS = 100;
/** Slow enough that damage is often met by a reader or a start first. */
const SCRUB = { intervalMs: 2_000, bytesPerSecond: 4 * 1024 * 1024 };
/** Interval between checks for deleted files. */
const GUARD_CHECK_MS = 100;

export type { Experiments, NodeOptions } from './node-options.ts';

/** One incarnation of a node. All of its state is lost when it ends. */
export interface SimulatedProcess {
  readonly id: ProcessId;
  readonly consensus: SimulatedThread;
  readonly service: SimulatedThread;
  readonly guard: FileGuard;
  readonly log: LogStore;
  readonly driver: ConsensusDriver;
  readonly host: ServiceHost;
  readonly groups?: ProcessGroups | undefined;
}

interface Connections {
  readonly routes: RoutedTransport;
  readonly listen: () => void;
}

type Threads = Pick<SimulatedProcess, 'id' | 'consensus' | 'service' | 'guard'>;

/** A machine with its disk and clocks, and its current process, if any. */
export class SimulatedNode {
  readonly id: NodeId;
  readonly disk: SimulatedDisk;
  readonly clock: MachineClock;
  /** The build that is started next. */
  edition: Edition;
  readonly #options: NodeOptions;
  readonly #random: RandomSource;
  #process: SimulatedProcess | undefined;
  #refusal: Error | undefined;
  #fatal: Error | undefined;
  /** Number of exits due to disk corruption. */
  #damages = 0;
  /** The time of its last start. */
  #disturbedMs = 0;

  constructor(options: NodeOptions) {
    this.id = options.config.id;
    this.#options = options;
    this.edition = options.edition;
    const { world, embedding } = options;
    this.clock = embedding?.clock ?? new MachineClock(world);
    this.#random = embedding?.random ?? options.random ?? world.random.fork(`node ${this.id}`);
    const { flushMs } = world.conditions;
    this.disk =
      embedding?.disk ?? new SimulatedDisk(this.#random.fork('disk'), () => world.nowMs, flushMs);
  }

  /** Undefined while the node is down. */
  get process(): SimulatedProcess | undefined {
    return this.#process;
  }

  /** The error for which it refuses to start, if its disk cannot be trusted. */
  get refusal(): Error | undefined {
    return this.#refusal;
  }

  /** The last time that the node was faulty; Infinity if it is now. */
  get disturbedMs(): number {
    const { disk, clock } = this;
    if (this.#process === undefined) return Infinity;
    const { consensus, service, driver, guard } = this.#process;
    if ((driver.history.repair ?? guard.loss) !== undefined) return Infinity;
    const parts = [consensus, service, disk, clock].map(({ disturbedMs }) => disturbedMs);
    return Math.max(this.#disturbedMs, ...parts);
  }

  /** Does nothing if the node has refused its disk. Retries later if the disk is full. */
  start(): void {
    assert(this.#process === undefined, 'a node runs once');
    if (this.#refusal !== undefined) return;
    try {
      this.#start();
    } catch (error) {
      this.#onNotStarted(error);
    }
  }

  #start(): void {
    const { world, observer, embedding } = this.#options;
    const id: ProcessId = { nodeId: this.id, incarnation: this.#random.below(2 ** 32) };
    const check = (): void => {
      if (this.#process?.id !== id) return;
      if (this.#process.log.persistedHardState.term > 0) this.disk.isUnused = false;
      observer.onEvent(id, this.#process.driver);
      this.#process.groups?.check();
    };
    const consensus = new SimulatedThread(world, check, (error) => this.#onFatal(id, error));
    const service = new SimulatedThread(
      world,
      check,
      undefined,
      embedding?.onServiceWork ?? this.#options.onServiceWork,
    );
    this.disk.thread = consensus;
    const guard = this.#createGuard();
    const opened = this.#openLog(guard);
    const { log } = opened;
    this.#disturbedMs = world.nowMs;
    const range = `log ${log.firstIndex()}..${log.lastIndex()}`;
    world.note(`${this.id} starts: ${range}, ${this.edition.name}`);
    observer.onStarted(id, log);
    const threads = { id, consensus, service, guard };
    const host = this.#createHost(threads, id, observer);
    const { driver, groups, routes, listen } = this.#createConsensus(threads, opened, host);
    host.connect(driver);
    this.#process = { ...threads, log, driver, host, groups };
    groups?.host.useLog();
    this.#tickFor(this.#process, routes);
    const begin = (): void => {
      if (this.#options.application.needsStatus === true) this.reportStatus();
      host.port().post({ type: 'started', recovered: driver.start() });
      this.#options.onStarted?.();
    };
    this.#runInAnyOrder(consensus, [listen, begin]);
  }

  /** Gives each start-up step a random delay, while ticks, peers and the service keep running. */
  #runInAnyOrder(thread: SimulatedThread, steps: readonly (() => void)[]): void {
    const { world } = this.#options;
    const { startStepMsMax } = world.conditions;
    for (const step of steps) {
      if (startStepMsMax === 0) {
        step();
        continue;
      }
      const delayMs = this.#random.range(0, startStepMsMax);
      this.#disturbedMs = Math.max(this.#disturbedMs, world.nowMs + delayMs);
      thread.post(delayMs, step);
    }
  }

  /** Makes the process send its status to its service, now and at the production interval. */
  reportStatus(): void {
    const { consensus, host, driver } = this.#process!;
    const port = host.port();
    const report = (): void => port.post({ type: 'status', status: statusOf(driver) });
    report();
    const timing = this.#options.embedding?.driver?.detection;
    const pace = timing && new StatusPace(driver, timing);
    repeat(
      consensus,
      () => LIMITS.statusIntervalMs,
      () => {
        if (pace?.isDue(0) !== false) report();
      },
    );
  }

  /** Kills the process (kill -9), or cuts the power, which also loses unflushed data. */
  crash(how: 'kill' | 'power'): void {
    const process = this.#process;
    assert(process !== undefined, 'only a node that runs can crash');
    this.#options.world.note(`${this.id} ends: ${how}`);
    this.#process = undefined;
    process.consensus.kill();
    process.service.kill();
    this.disk.thread = undefined;
    this.#options.network.onProcessEnded(this.id, how);
    process.host.service.onProcessEnded?.(how);
    if (how === 'power') this.disk.losePower();
    else this.disk.fileSystem.killProcess();
    this.#options.observer.onEnded(process.id);
    process.groups?.onEnded();
  }

  /** The machine is replaced by one with an empty disk, or with a copy of `image`. */
  wipe(image?: SimulatedDisk['fileSystem']): void {
    if (this.#process !== undefined) this.crash('power');
    this.#options.world.note(`${this.id} ${image ? 'gets another' : 'loses its'} disk`);
    if (image === undefined) this.disk.wipe();
    else this.disk.mount(image);
    this.#refusal = undefined;
    this.#damages = 0;
  }

  /** Handles the expected exit after a disk failure, and schedules a restart. */
  #onFatal(id: ProcessId, error: unknown): void {
    const { world } = this.#options;
    // Every group that waited for a shared flush reports the same failure.
    if (error === this.#fatal) return;
    if (!this.disk.explains(error)) throw error;
    this.#fatal = error;
    world.note(`${id.nodeId} can't go on: ${error.message}`);
    this.#noteDamage(error);
    this.disk.isFailing = false;
    world.soon(() => {
      if (this.#process?.id === id) this.crash('kill');
    });
    this.#startLater();
  }

  /** A node that finds corruption at every start is not restarted forever. */
  #noteDamage(error: Error): void {
    if (!(error instanceof StorageError) || error.code === 'ioFailed') return;
    this.#damages += 1;
    if (this.#damages >= DAMAGES_MAX) this.#refusal = error;
  }

  #startLater(): void {
    this.#options.world.after(RESTART_MS, () => {
      if (this.#process === undefined) this.start();
    });
  }

  #onNotStarted(error: unknown): void {
    if (!this.disk.explains(error)) throw error;
    if (this.#process === undefined) this.disk.fileSystem.killProcess();
    else this.crash('kill');
    this.disk.thread = undefined;
    const mayPass = this.disk.isFailing || this.disk.fileSystem.isFull;
    this.disk.isFailing = false;
    const isBad = error instanceof StorageError && error.code !== 'ioFailed';
    if (this.disk.isSpoiled && (isBad || !mayPass)) this.#refusal = error;
    else this.#startLater();
    this.#options.world.note(`${this.id} does not start: ${error.message}`);
  }

  #createGuard(): FileGuard {
    const { world, experiments } = this.#options;
    const { fileSystem } = this.disk;
    const disk = experiments.fileSystem?.(fileSystem) ?? fileSystem;
    const guard = new FileGuard(disk, [], GUARD_CHECK_MS);
    guard.listen({
      onLoss: ({ paths }) => world.note(`${this.id} misses ${paths.length} files`),
      onWrittenBack: () => {
        this.#disturbedMs = world.nowMs;
        world.note(`${this.id} has written its files back`);
        this.#process?.driver.history.disks?.own.onWrittenBack();
      },
    });
    return guard;
  }

  #openLog(guard: FileGuard): OpenedLog<LogStore> {
    const { log, damage } = openLogForRepair(this.#logPlace(guard), { mayRepair: true });
    return { log: this.#options.experiments.log?.(log) ?? log, damage };
  }

  #logPlace({ fileSystem }: FileGuard): LogStoreOptions {
    const { storageLimits } = this.#options;
    return {
      fileSystem,
      directory: DATA_DIRECTORY,
      clusterId: CLUSTER_ID,
      nodeId: this.id,
      limits: storageLimits,
      whenFull: 'wait',
    };
  }

  /** `id` identifies the process, or one of its named groups. */
  #createHost(threads: Threads, id: ProcessId, observer: Observer): ServiceHost {
    const { consensus, service } = threads;
    const { world, application, embedding } = this.#options;
    const random = this.#random.fork(`hops ${id.incarnation}`);
    const delayMs = (): number => random.range(0, HOP_MS_MAX);
    return new ServiceHost({
      process: id,
      place: this.#place(id, service),
      toConsensus: new ThreadHop(world, consensus, delayMs),
      toService: new ThreadHop(world, service, delayMs),
      observer,
      application,
      onFatal: embedding ? undefined : (error) => this.#onFatal(threads.id, error),
    });
  }

  #place(id: ProcessId, thread: SimulatedThread): ServicePlace {
    const { clock } = this;
    return {
      nodeId: this.id,
      members: this.#options.config.initialMembership.voters,
      thread,
      conditions: this.#options.world.conditions,
      random: this.#random.fork(`service ${id.incarnation}`),
      nowMs: () => clock.nowMs(),
      wallMs: () => clock.wallMs(),
      every: (intervalMs, action) => repeat(thread, () => intervalMs / clock.rate, action),
      note: (text) => this.#options.world.note(`${this.id} ${text}`),
    };
  }

  #createConsensus(
    threads: Threads,
    { log, damage }: OpenedLog<LogStore>,
    host: ServiceHost,
  ): Pick<SimulatedProcess, 'driver' | 'groups'> & Connections {
    const { id, consensus: thread } = threads;
    const { config, tickMs, observer, experiments, application } = this.#options;
    const { bootstrap, isJoining } = this.#options;
    const random = this.#random.fork(`driver ${id.incarnation}`);
    let groups: ProcessGroups | undefined;
    let connections: Connections | undefined;
    const connect = (handler: TransportHandler, { history }: ConnectingDriver): Transport => {
      connections = this.#connect(thread, options, handler, history.identity);
      const observed = new ObservedTransport(connections.routes, (message) => {
        if (this.#process?.id === id) observer.onSend(id, this.#process.driver, message);
      });
      return experiments.transport?.(observed) ?? observed;
    };
    let ids = 0;
    const newId = (): string => `${this.id}.${id.incarnation}.${(ids += 1)}`;
    const identity = identityStoreOf(threads.guard.fileSystem, DATA_DIRECTORY, newId);
    const options: DriverOptions = {
      config,
      log,
      history: { bootstrap: bootstrap?.() ?? 'majority', isJoining, identity, damage },
      service: host.port(),
      clock: new ProcessClock(thread, this.clock, random.fork('clock')),
      processNowMs: () => this.clock.nowMs(),
      random: () => random.next(),
      incarnation: id.incarnation,
      retention: this.#options.retention,
      ...(this.#options.hasZones === true && {
        zone: random.fork('zone').pick(ZONES),
        replaceDeadAfterMs: REPLACE_DEAD_MS,
      }),
      detection: { tickMs, ...silenceBoundsFor(config.heartbeatTicks * tickMs) },
      ...this.#options.driver,
      ...this.#options.embedding?.driver,
      connect: (defaultGroup) => {
        if (application.hasGroups !== true) return connect(defaultGroup, defaultGroup);
        groups = new ProcessGroups({
          options,
          defaultGroup,
          connect: (handler) => connect(handler, defaultGroup),
          logPlace: this.#logPlace(threads.guard),
          random: random.fork('groups'),
          createService: (ofGroup, judge) => this.#createHost(threads, ofGroup, judge),
          onFatal: (error) => this.#onFatal(id, error),
        });
        return groups.host.transport;
      },
    };
    const driver = new ConsensusDriver(options);
    assert(connections !== undefined, 'a driver connects when it is created');
    return { driver, groups, ...connections };
  }

  #connect(
    thread: SimulatedThread,
    { config, clock, detection, incarnation }: DriverOptions,
    handler: TransportHandler,
    identity: PeerHistories | undefined,
  ): Connections {
    const { id: nodeId, edition } = this;
    const { network, world } = this.#options;
    const random = this.#random.fork(`transport ${incarnation}`);
    let direct: SimulatedTransport | undefined;
    const options: RoutedTransportOptions = {
      id: nodeId,
      timing: { tickMs: detection.tickMs, heartbeatTicks: config.heartbeatTicks },
      clock,
      random: () => random.next(),
      histories: identity,
      onEvent: (text) => world.note(`${nodeId} ${text}`),
      connect: (inner, histories) => {
        const place = { nodeId, edition, thread, random: random.fork('direct') };
        return (direct = new SimulatedTransport(network, place, inner, histories));
      },
    };
    return { routes: new RoutedTransport(options, handler), listen: () => direct?.listen() };
  }

  #tickFor({ consensus, driver, groups, guard }: SimulatedProcess, routes: RoutedTransport): void {
    const { tickMs, embedding } = this.#options;
    const files = () => [
      ...driver.log.upkeep.scrubTargets(),
      ...(groups?.host.scrubTargets() ?? []),
    ];
    const scrubber = new Scrubber(files, SCRUB, this.clock.nowMs());
    repeat(
      consensus,
      () => tickMs / this.clock.rate,
      () => {
        driver.tick();
        groups?.host.tick();
        routes.onTimer();
        guard.tick(this.clock.nowMs());
        if (embedding === undefined) scrubber.tick(this.clock.nowMs());
      },
    );
  }
}

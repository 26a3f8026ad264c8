import { clearTimer, setTimer, sleep, type Timer } from '@bellwether/basics';
import { isDeepStrictEqual } from 'node:util';
import type { Logger } from '../common/log/logger.ts';
import { formatDuration } from '../common/text/duration.ts';
import { settlesWithin } from '../objects/within.ts';
import type { ProgramData } from './data/program-data.ts';
import { Decider } from './decisions/decider.ts';
import type { Cause, Effect, RunEvent, StartTimes, View } from './decisions/events.ts';
import { isSound, type Obstacle, succession } from './decisions/standing.ts';
import { blockUntilWritable, HANGING, watchDisks } from './disk-watch.ts';
import type { ProgramPorts } from './forward/program-ports.ts';
import { sessionMsOf } from './limits.ts';
import { OutageWatch } from './outage-watch.ts';
import type { RunSettings } from './settings.ts';
import {
  FORMAT,
  holderAmong,
  acquireLock,
  type Metadata,
  placeOf,
  type ProgramRecord,
  RECORD,
  recordsOf,
  type Replica,
  type ReplicaData,
  replicasOf,
  withoutPredecessors,
  type RunApp,
  WITHOUT_DATA,
} from './shared-state.ts';
import { Tenure } from './tenure.ts';

/** Without a majority, a release waits this long for each of its writes. They continue after that. */
const WRITE_MS_MAX = 1_000;
const RETRY_MS = 200;
const EXPIRING: Cause = { type: 'expiring' };

export interface SupervisorParts {
  readonly app: RunApp;
  readonly settings: RunSettings;
  readonly log: Logger;
  readonly data: ProgramData | undefined;
  /** Of this replica's listener for tunnels. */
  readonly address: string | undefined;
  /** Called after each step. */
  readonly onChange: () => void;
}

/** Feeds the `Decider` with what happens in the cluster and to the program, and does what it says. */
export class Supervisor {
  /** Resolves with the exit code when this replica may leave. */
  readonly exited: Promise<number>;
  readonly #parts: SupervisorParts;
  readonly #decider: Decider;
  readonly #outages: OutageWatch;
  readonly #events: RunEvent[] = [];
  #onExit!: (exitCode: number) => void;
  #tenure: Tenure | undefined;
  #isWanted = false;
  #request: AbortController | undefined;
  #tick: Timer;
  #outage: Timer;
  #isConnected = true;
  /** The latest one, which may have ended. */
  #diskFault = '';
  #isDiskHanging = false;
  #published: Metadata | undefined;
  /** Why the previous start of this tenure has ended. */
  #restartReason: string | undefined;

  constructor(parts: SupervisorParts) {
    const { app, settings } = parts;
    const isAlone = settings.cluster.discovery === undefined;
    this.#parts = parts;
    this.#decider = new Decider({ ...settings, id: app.replica.id, isAlone });
    this.#outages = new OutageWatch(app, settings.leaseMs);
    this.exited = new Promise((resolve) => (this.#onExit = resolve));
  }

  start(): void {
    const { app } = this.#parts;
    app.members.on('change', () => this.#look());
    recordsOf(app).on('change', () => this.#look());
    app.client.on('state', (state) => this.#onSession(state === 'connected'));
    this.#look();
    this.#explainLostHolder();
    const { settings, data } = this.#parts;
    const { dataDir: stateDirectory } = settings.cluster;
    if (!stateDirectory) return;
    this.#outages.start(() => this.#look());
    const hasLostVolume = (): boolean => data?.replica.lostVolume !== undefined;
    void watchDisks({ stateDirectory, folders: this.#folders, hasLostVolume }, (fault) => {
      this.#diskFault = fault ?? this.#diskFault;
      this.#isDiskHanging = fault === HANGING;
      this.#onEvent({ type: 'disk', hasFault: fault !== undefined });
    });
  }

  /** False once its session has had no connection for a whole lease, as without a majority. */
  get isConnected(): boolean {
    return this.#isConnected;
  }

  get ports(): ProgramPorts | undefined {
    return this.#tenure?.ports;
  }

  /** This replica as it is, which may be ahead of what the others know. */
  get own(): Replica {
    const { app, address } = this.#parts;
    return { ...this.#decider.standing, ...app.replica, address, data: this.#data };
  }

  get replicas(): readonly Replica[] {
    const { own } = this;
    const others = this.#isConnected ? replicasOf(this.#parts.app) : [];
    return withoutPredecessors([...others.filter(({ id }) => id !== own.id), own]);
  }

  get record(): ProgramRecord | undefined {
    return recordsOf(this.#parts.app).get(RECORD);
  }

  stop(type: 'stop' | 'force'): void {
    this.#onEvent({ type });
  }

  forward(signal: NodeJS.Signals): void {
    this.#tenure?.forward(signal);
  }

  /** Call it whenever the replica's folders may have changed. */
  onData(): void {
    const isSame = isDeepStrictEqual(this.#obstacle, this.#decider.standing.obstacle);
    if (isSame) this.#publish();
    else this.#onEvent({ type: 'data', obstacle: this.#obstacle });
  }

  get #obstacle(): Obstacle | undefined {
    const { data } = this.#parts;
    return data === undefined && this.record?.hasData ? WITHOUT_DATA : data?.obstacle;
  }

  get #data(): ReplicaData | undefined {
    const { data } = this.#parts;
    const stall = data?.stall ? [data.stall] : [];
    const { hasDiskFault, obstacle } = this.#decider.standing;
    const what = `has a disk that is ${this.#diskFault}`;
    const fault = { name: 'dataFailed', what, advice: 'correct that; it continues by itself' };
    const faults = hasDiskFault && obstacle === undefined && !data?.stall ? [fault] : stall;
    const problems = [...faults, ...(data?.warnings.problems ?? [])];
    return data && { ...data.standing, currentAt: data.currentAt, problems };
  }

  get #folders(): readonly string[] {
    return this.#parts.data?.settings.folders.map(({ path }) => path) ?? [];
  }

  #look(): void {
    const { record } = this;
    const { app } = this.#parts;
    const candidates = replicasOf(app).map((it) => {
      const currentAt = it.data?.currentAt;
      return { ...it, isBehind: currentAt !== undefined && currentAt !== record?.tenure };
    });
    this.#endPredecessors(candidates);
    // A tenure's end is recorded after its last changes.
    const isOpen = record !== undefined && record.end === undefined;
    const isAbsent = isOpen && !candidates.some((it) => placeOf(it) === record.place);
    this.#onEvent({ type: 'data', obstacle: this.#obstacle });
    this.#onEvent({
      type: 'view',
      view: {
        candidates,
        switchover: this.#switchoverAmong(candidates),
        isIncomplete: isAbsent && this.#outages.hasLapsed,
        isConnected: this.#isConnected,
        stayingMin: app.stayingMin,
      },
    });
  }

  #switchoverAmong(candidates: readonly Replica[]): View['switchover'] {
    const { record, own } = this;
    // The replica whose folder an operator has chosen must have the program to adopt it.
    const chosen = candidates.find((it) => it.data?.isChosen && isSound(it) && !it.stage);
    if (chosen) return { tenure: chosen.id === own.id ? 0 : (own.tenure ?? 0), to: chosen.id };
    if (record?.switchover === undefined) return undefined;
    const standbys = candidates.filter((it) => placeOf(it) !== record.place && !it.isLeaving);
    const best = record.switchover.isOpen ? succession(standbys)[0] : undefined;
    return { tenure: record.tenure, to: best ?? record.switchover.to };
  }

  /**
   * A supervisor that has crashed, or has stopped without a majority, has left its session behind,
   * and perhaps the lock. Its guard, or else `killOrphans`, has killed its program by now.
   */
  #endPredecessors(replicas: readonly Replica[]): void {
    const { app, address } = this.#parts;
    for (const it of replicas) {
      if (it.id !== app.replica.id && placeOf(it) === placeOf({ address }))
        app.endPredecessor(it.id);
    }
  }

  /** Voters that have restarted know no lease, so only the holder itself can shorten this wait. */
  #explainLostHolder(): void {
    const { app, log, settings } = this.#parts;
    const holder = holderAmong(replicasOf(app));
    if (holder === undefined || !app.isOutOfReach(holder.id)) return;
    const timeout = formatDuration(sessionMsOf(settings));
    const wait = `it starts when ${holder.name} returns, or its lock times out within ${timeout}`;
    const text = `the program was last on ${holder.name}, which cannot be reached. If that is down, ${wait}`;
    log.event('programWaits', text);
  }

  #onSession(isConnected: boolean): void {
    const change = (): void => {
      this.#outage = undefined;
      this.#isConnected = isConnected;
      this.#look();
    };
    if (isConnected) {
      clearTimer(this.#outage);
      change();
    } else this.#outage ??= setTimer(change, this.#parts.settings.leaseMs);
  }

  /** An effect may cause an event at once. That waits until the step has been carried out. */
  readonly #onEvent = (event: RunEvent): void => {
    if (this.#events.push(event) > 1) return;
    for (const next of this.#events) {
      for (const effect of this.#decider.step(next, performance.now())) this.#perform(effect);
    }
    this.#events.length = 0;
    clearTimer(this.#tick);
    const delayMs = Math.ceil(this.#decider.dueMs - performance.now());
    this.#tick = setTimer(() => this.#onEvent({ type: 'tick' }), Math.max(1, delayMs));
    this.#publish();
    this.#parts.onChange();
  };

  #perform(effect: Effect): void {
    const { log, settings } = this.#parts;
    switch (effect.type) {
      case 'acquire':
        this.#isWanted = true;
        return void (this.#request ?? this.#acquire());
      case 'withdraw':
        this.#isWanted = false;
        return this.#request?.abort();
      case 'start':
        return this.#start(effect);
      case 'reclaim':
        log.event('programLostLease', `the program is frozen: ${this.#reasonOf(EXPIRING)}`);
        return this.#tenure!.reclaim();
      case 'backOff':
        if (effect.delayMs === 0) return;
        return log.event('programWaits', `next start in ${formatDuration(effect.delayMs)}`);
      case 'drain':
        this.#pauseIfHanging(effect.cause);
        log.event(
          'programDraining',
          `the program is finishing its requests, because ${this.#reasonOf(effect.cause)}`,
        );
        return void this.#tenure!.wait('drain');
      case 'settle':
        log.event(
          'programSettling',
          'the program serves again, until its long requests have ended',
        );
        return void this.#tenure!.wait('settle');
      case 'terminate':
        this.#pauseIfHanging(effect.cause);
        return this.#terminate(effect.cause, effect.timeoutMs);
      case 'kill':
        log.event(
          'programKilled',
          `the program is killed: it has not stopped on ${settings.stopSignal}`,
        );
        return this.#tenure!.kill();
      case 'release':
        return void this.#release(effect.cause);
      case 'exit':
        return this.#onExit(effect.exitCode);
      default:
        return effect satisfies never;
    }
  }

  /** One request at a time, so that this replica never gets two holds. */
  async #acquire(): Promise<void> {
    const { app, log, data } = this.#parts;
    while (this.#isWanted && this.#tenure === undefined) {
      const { signal } = (this.#request = new AbortController());
      try {
        // Meanwhile, a standby that has the latest data steps in.
        await data?.untilCurrent(signal);
        const hold = await acquireLock(app, signal);
        this.#isWanted = false;
        this.#restartReason = undefined;
        this.#tenure = new Tenure(hold, { ...this.#parts, onEvent: this.#onEvent });
        this.#onEvent({ type: 'acquired', tenure: hold.fencingToken });
      } catch (error) {
        if (signal.aborted) continue;
        log.warn("cannot take the program's lock", { error });
        await sleep(RETRY_MS);
      }
    }
    this.#request = undefined;
  }

  #start(times: StartTimes): void {
    const { name: replica, tenure = 0, address } = this.own;
    const place = placeOf({ address });
    const [hasData, reason] = [this.#parts.data !== undefined, this.#restartReason];
    const start = { tenure, replica, place, hasData, atMs: Date.now(), reason };
    if (this.own.isFallback) {
      const text = 'this replica does not stop, because no other can run the program';
      this.#parts.log.event('stopPostponed', text);
    }
    this.#tenure!.start(start, times);
  }

  /**
   * A process that waits for a disk cannot end, so the lock could never be released. This replica
   * waits for the disk too, as it would at its next write as a standby. As in any pause, its guard
   * then kills the program, and another replica takes over.
   */
  #pauseIfHanging(cause: Cause): void {
    if (cause.type !== 'diskFault' || !this.#isDiskHanging) return;
    const text = 'the disk of --data is not responding: this replica pauses until it does';
    this.#parts.log.event('dataObstacle', text);
    this.#tenure!.forbidFreeze();
    blockUntilWritable(this.#folders);
    this.#isDiskHanging = false;
  }

  #terminate(cause: Cause, timeoutMs: number): void {
    const { log } = this.#parts;
    const unfinished = this.ports?.unfinished ?? 0;
    this.#restartReason = this.#reasonOf(cause);
    if (cause.type === 'failed') log.event('programFailed', `the program ${cause.failure.message}`);
    else if (cause.type === 'expiring')
      log.event('programLostLease', `the program is killed: ${this.#restartReason}`);
    else if (unfinished === 0) log.event('programStopping', 'the program is stopping');
    else log.event('requestsOpen', `the program is stopping with ${unfinished} requests open`);
    void this.#tenure!.terminate(timeoutMs);
  }

  async #release(cause: Cause | undefined): Promise<void> {
    const tenure = this.#tenure!;
    await tenure.close({
      isLeaving: () => this.own.isLeaving,
      // Dropping its changes may be what makes room on a full disk.
      awaitsMajority: () => this.#outages.isRecent && !this.own.hasDiskFault,
    });
    if (cause !== undefined) {
      const end = this.#reasonOf(cause);
      const isOurs = (record?: ProgramRecord) => tenure.lock.owns(record);
      const written = this.#write((record) => (isOurs(record) ? { ...record!, end } : record));
      await settlesWithin(written, cause.type === 'expiring' ? 0 : WRITE_MS_MAX);
    }
    await settlesWithin(tenure.lock.hold.release(), WRITE_MS_MAX);
    this.#tenure = undefined;
    this.#onEvent({ type: 'released' });
  }

  #reasonOf(cause: Cause): string {
    const { name } = this.#parts.app.replica;
    if (cause.type === 'failed') return `on ${name} it ${cause.failure.message}`;
    if (cause.type === 'expiring') return `${name} was paused or had no majority`;
    if (cause.type === 'shutdown') return 'too few replicas would remain for a majority';
    if (cause.type === 'diskFault') return `the disk of ${name} was ${this.#diskFault}`;
    return cause.type === 'leaving' ? `${name} was told to stop` : 'a switchover was requested';
  }

  /** The end of a tenure only informs, so nothing waits long for it. */
  async #write(change: (old?: ProgramRecord) => ProgramRecord | undefined): Promise<void> {
    const { app, log } = this.#parts;
    await recordsOf(app)
      .update(RECORD, change)
      .catch((error: unknown) => log.debug("cannot update the program's record", { error }));
  }

  /** The member's znode keeps the latest value, across outages and sessions. */
  #publish(): void {
    const { app, address } = this.#parts;
    const own = { format: FORMAT, recordsFirst: true, address, data: this.#data } as const;
    const run = { ...this.#decider.standing, ...own };
    if (isDeepStrictEqual({ run }, this.#published)) return;
    this.#published = { run };
    app.members.setMetadata({ run }).catch(() => {});
  }
}

import { clearTimer, setTimer, sleep, type Timer } from '@bellwether/basics';
import { isDeepStrictEqual } from 'node:util';
import type { Logger } from '../common/log/logger.ts';
import { formatDuration } from '../common/text/duration.ts';
import { settlesWithin } from '../objects/within.ts';
import type { ProgramData } from './data/program-data.ts';
import { Decider } from './decisions/decider.ts';
import type { Cause, Effect, RunEvent } from './decisions/events.ts';
import { isSound, type Obstacle } from './decisions/standing.ts';
import { blockUntilWritable, HANGING, watchDisks } from './disk-watch.ts';
import type { ProgramPorts } from './forward/program-ports.ts';
import { sessionMsOf } from './limits.ts';
import type { RunSettings } from './settings.ts';
import {
  afterStart,
  FORMAT,
  holderAmong,
  LOCK,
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
  type Start,
  WITHOUT_DATA,
} from './shared-state.ts';
import { Tenure } from './tenure.ts';

/** Without a majority, a release waits this long for each of its writes. They continue after that. */
const WRITE_MS_MAX = 1_000;
const RETRY_MS = 200;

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
  readonly #events: RunEvent[] = [];
  #onExit!: (exitCode: number) => void;
  #tenure: Tenure | undefined;
  #isWanted = false;
  #request: AbortController | undefined;
  #tick: Timer;
  #outage: Timer;
  #isConnected = true;
  /** At the latest view. */
  #wasInOutage = false;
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
    if (this.#wasInOutage !== this.#isInOutage) return this.#look();
    const isSame = isDeepStrictEqual(this.#obstacle, this.#decider.standing.obstacle);
    if (isSame) this.#publish();
    else this.#onEvent({ type: 'data', obstacle: this.#obstacle });
  }

  get #isInOutage(): boolean {
    return this.#parts.data?.isInOutage === true;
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
    return data && { ...data.standing, problems: [...faults, ...data.warnings.problems] };
  }

  get #folders(): readonly string[] {
    return this.#parts.data?.settings.folders.map(({ path }) => path) ?? [];
  }

  #look(): void {
    const { record, own } = this;
    const { app } = this.#parts;
    const candidates = replicasOf(app);
    this.#endPredecessors(candidates);
    // The replica whose folder an operator has chosen must have the program to adopt it.
    const chosen = candidates.find((it) => it.data?.isChosen && isSound(it) && !it.stage);
    const switchover = chosen
      ? { tenure: chosen.id === own.id ? 0 : (own.tenure ?? 0), to: chosen.id }
      : record?.switchover && { tenure: record.tenure, to: record.switchover.to };
    this.#wasInOutage = this.#isInOutage;
    // A tenure's end is recorded after its last changes.
    const isIncomplete = this.#isInOutage && record !== undefined && record.end === undefined;
    this.#onEvent({ type: 'data', obstacle: this.#obstacle });
    this.#onEvent({
      type: 'view',
      view: {
        candidates,
        switchover,
        isIncomplete,
        isConnected: this.#isConnected,
        stayingMin: app.stayingMin,
      },
    });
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
        return this.#start(effect.timeoutMs);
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
        return this.#terminate(effect.cause);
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
    const { app, log } = this.#parts;
    while (this.#isWanted && this.#tenure === undefined) {
      const { signal } = (this.#request = new AbortController());
      try {
        const hold = await app.lock(LOCK).acquire({ signal });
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

  #start(timeoutMs: number): void {
    const { name: replica, tenure = 0, address } = this.own;
    const place = placeOf({ address });
    const [hasData, reason] = [this.#parts.data !== undefined, this.#restartReason];
    const start = { tenure, replica, place, hasData, atMs: Date.now(), reason };
    if (this.own.isFallback) {
      const text = 'this replica does not stop, because no other can run the program';
      this.#parts.log.event('stopPostponed', text);
    }
    this.#tenure!.start(timeoutMs);
    void this.#recordStart(start);
  }

  async #recordStart(start: Start): Promise<void> {
    let previous: ProgramRecord | undefined;
    await this.#write((record) => afterStart((previous = record), start));
    if (previous !== undefined && previous.tenure < start.tenure && previous.end === undefined)
      this.#parts.data?.warnings.onInterrupted(previous.replica);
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
    blockUntilWritable(this.#folders);
    this.#isDiskHanging = false;
  }

  #terminate(cause: Cause): void {
    const { log } = this.#parts;
    const unfinished = this.ports?.unfinished ?? 0;
    this.#restartReason = this.#reasonOf(cause);
    if (cause.type === 'failed') log.event('programFailed', `the program ${cause.failure.message}`);
    else if (cause.type === 'expiring')
      log.event('programLostLease', `the program is stopped: ${this.#restartReason}`);
    else if (unfinished === 0) log.event('programStopping', 'the program is stopping');
    else log.event('requestsOpen', `the program is stopping with ${unfinished} requests open`);
    void this.#tenure!.terminate();
  }

  async #release(cause: Cause | undefined): Promise<void> {
    const tenure = this.#tenure!;
    await tenure.close({
      isLeaving: () => this.own.isLeaving,
      // Dropping its changes may be what makes room on a full disk.
      awaitsMajority: () => this.#isInOutage && !this.own.hasDiskFault,
    });
    if (cause !== undefined) {
      const end = this.#reasonOf(cause);
      const isOurs = (record?: ProgramRecord) => record?.tenure === tenure.hold.fencingToken;
      const written = this.#write((record) => (isOurs(record) ? { ...record!, end } : record));
      await settlesWithin(written, cause.type === 'expiring' ? 0 : WRITE_MS_MAX);
    }
    await settlesWithin(tenure.hold.release(), WRITE_MS_MAX);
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

  /** The record only informs, so nothing waits long for it. */
  async #write(change: (old?: ProgramRecord) => ProgramRecord | undefined): Promise<void> {
    const { app, log } = this.#parts;
    await recordsOf(app)
      .update(RECORD, change)
      .catch((error: unknown) => log.debug("cannot update the program's record", { error }));
  }

  /** The member's znode keeps the latest value, across outages and sessions. */
  #publish(): void {
    const { app, address } = this.#parts;
    const run = { ...this.#decider.standing, format: FORMAT, address, data: this.#data };
    if (isDeepStrictEqual({ run }, this.#published)) return;
    this.#published = { run };
    app.members.setMetadata({ run }).catch(() => {});
  }
}

import type { Hold } from '@bellwether/client/recipes';
import type { Logger } from '../common/log/logger.ts';
import { ActiveData, type Ending } from './data/active-data.ts';
import type { ProgramData } from './data/program-data.ts';
import type { Failure, RunEvent, StartTimes } from './decisions/events.ts';
import { ProgramPorts } from './forward/program-ports.ts';
import { PROCESS_LIMITS } from './limits.ts';
import { Checks, takenPort } from './process/checks.ts';
import { deletedDirectory } from './process/command.ts';
import { monotonicMs } from './process/guard.ts';
import { Instance } from './process/instance.ts';
import { killReplaced, newRunId } from './process/orphans.ts';
import type { RunSettings } from './settings.ts';
import { RECORD, recordsOf, type RunApp, type Start, WITHOUT_DATA } from './shared-state.ts';
import { TenureLock } from './tenure-lock.ts';

export interface TenureParts {
  readonly app: RunApp;
  readonly settings: RunSettings;
  readonly log: Logger;
  readonly data: ProgramData | undefined;
  readonly onEvent: (event: RunEvent) => void;
}

const LAST_EVENTS = ['exit', 'uncaughtExceptionMonitor'];

/** Starts, watches and stops the program while this replica has the lock, or may get it back. */
export class Tenure {
  readonly lock: TenureLock;
  readonly #parts: TenureParts;
  readonly #data: ActiveData | undefined;
  readonly #timer: NodeJS.Timeout;
  /** Aborts when the current start is stopped. */
  #stopped = new AbortController();
  #waits = 0;
  #instance: Instance | undefined;
  #ports: ProgramPorts | undefined;
  /** Resolves when the latest freeze has ended, in either way. */
  #reclaimed: Promise<void> | undefined;

  constructor(hold: Hold, parts: TenureParts) {
    this.#parts = parts;
    const { app, data } = parts;
    this.lock = new TenureLock(app, hold, this.#renew);
    const own = {
      hold: () => this.lock.hold,
      whileFrozen: () => (this.#renew(), this.#reclaimed ?? Promise.resolve()),
      replica: app.replica.name,
      instance: () => this.#instance,
    };
    this.#data = data && new ActiveData({ ...parts, ...own, data });
    this.#timer = setInterval(() => this.#renew(), PROCESS_LIMITS.renewMs);
    // A process that ends gives up its locks, without waiting for its guard.
    for (const event of LAST_EVENTS)
      (process as NodeJS.EventEmitter).prependListener(event, this.kill);
  }

  /** Defined from the moment that the program is ready, except while it is frozen. */
  get ports(): ProgramPorts | undefined {
    return this.#instance?.isOverdue ? undefined : this.#ports;
  }

  start(start: Omit<Start, 'runId'>, times: StartTimes): void {
    const { signal } = (this.#stopped = new AbortController());
    const onFailed = (failure: Failure): void => {
      // A program that its guard has killed is not to blame.
      this.#renew();
      if (!signal.aborted) this.#parts.onEvent({ type: 'failed', failure });
    };
    this.#ports = undefined;
    this.#run({ ...start, runId: newRunId() }, times, onFailed).then(onFailed, (error: Error) =>
      onFailed({ message: `cannot be supervised: ${error.message}`, exitCode: 1 }),
    );
  }

  async wait(how: 'drain' | 'settle'): Promise<void> {
    const { signal } = this.#stopped;
    const turn = (this.#waits += 1);
    await this.#ports![how]();
    if (!signal.aborted && turn === this.#waits) this.#parts.onEvent({ type: 'drained' });
  }

  /** Lets the frozen program continue as soon as that is proven to be safe. */
  reclaim(): void {
    this.#reclaimed = this.#reclaim(this.#stopped.signal);
  }

  /** The program is killed if its lease ends. */
  forbidFreeze(): void {
    this.#instance?.forbidFreeze();
  }

  /** @param timeoutMs the time until it is killed */
  async terminate(timeoutMs: number): Promise<void> {
    const { stopSignal, stopTimeoutMs } = this.#parts.settings;
    this.#stopped.abort();
    this.#ports?.close(stopTimeoutMs);
    // The longer time is for the program's own work, and not for clients that it waits for.
    const cut = (): void => void (timeoutMs > stopTimeoutMs && this.#ports?.cut());
    const timer = setTimeout(cut, stopTimeoutMs);
    if (this.#instance !== undefined) this.#data?.onStopping();
    const exitCode = (await this.#instance?.stop(stopSignal)) ?? 0;
    clearTimeout(timer);
    this.#instance = undefined;
    this.#parts.onEvent({ type: 'ended', exitCode });
  }

  readonly kill = (): void => this.#instance?.kill();

  forward(signal: NodeJS.Signals): void {
    this.#instance?.forward(signal);
  }

  /** Replicates the program's last changes, and stops watching the lease. No process may be left. */
  async close(ending: Ending): Promise<void> {
    await this.#data?.flush(ending);
    await this.#data?.close(ending.isLeaving() ? 'leave' : 'mirror');
    clearInterval(this.#timer);
    this.lock.stopWatching();
    for (const event of LAST_EVENTS) process.off(event, this.kill);
  }

  /** Resolves with the failure of a check. */
  async #run(
    start: Start,
    times: StartTimes,
    onFailed: (failure: Failure) => void,
  ): Promise<Failure> {
    const { app, settings, log, data, onEvent } = this.#parts;
    const { signal } = this.#stopped;
    const { token, interrupted } = await this.lock.begin(start, signal);
    if (interrupted !== undefined) data?.warnings.onInterrupted(interrupted.replica);
    if (interrupted?.runId !== undefined) await killReplaced(interrupted.runId);
    const taken = await takenPort(settings);
    const unprepared = taken ? undefined : await this.#prepareData(signal);
    this.#renew();
    signal.throwIfAborted();
    const obstacle = taken ?? unprepared ?? deletedDirectory(settings);
    if (obstacle !== undefined) return obstacle;
    const variables = {
      BELLWETHER_FENCING_TOKEN: `${token}`,
      BELLWETHER_REPLICA: app.replica.name,
    };
    const instance = new Instance({
      settings,
      id: start.runId,
      variables,
      deadlineMs: this.#deadlineMs(),
      onFailed,
    });
    this.#instance = instance;
    log.event('programStarting', 'the program is starting', { pid: instance.pid, token });
    onEvent({ type: 'started', token });
    const checks = new Checks(settings, instance, signal);
    const warn = (text: string): void => log.event('programNotReady', `the program ${text}`);
    const failure = (await checks.untilReady(times, warn)) ?? (await this.#refusal());
    signal.throwIfAborted();
    if (failure !== undefined) return failure;
    this.#data?.onReady();
    this.#ports = new ProgramPorts(token, settings.ports, log, this.#data?.gate);
    log.event('programReady', 'the program is ready');
    onEvent({ type: 'ready' });
    return checks.untilUnhealthy(this.#ports, warn);
  }

  async #reclaim(signal: AbortSignal): Promise<void> {
    const { settings, log, onEvent } = this.#parts;
    // Its clients may find the program through another replica.
    const timer = setTimeout(() => this.#ports?.cut(), settings.waitTimeoutMs);
    const isOurs = await this.lock.reclaim(signal);
    clearTimeout(timer);
    if (signal.aborted) return;
    if (!isOurs || !this.#instance!.thaw(this.#deadlineMs())) return onEvent({ type: 'replaced' });
    log.event('programReady', 'the program continues: no other replica has started it');
    onEvent({ type: 'continued', tenure: this.lock.hold.fencingToken });
  }

  async #refusal(): Promise<Failure | undefined> {
    const message = await this.#data?.admit();
    return message === undefined ? undefined : { message, exitCode: 1 };
  }

  /** Resolves with the failure, if there is one. */
  async #prepareData(signal: AbortSignal): Promise<Failure | undefined> {
    try {
      if (this.#data !== undefined) await this.#data.prepare();
      else if ((await recordsOf(this.#parts.app).read(RECORD, { signal }))?.hasData)
        throw new Error(`this replica ${WITHOUT_DATA.what}`);
      return undefined;
    } catch (error) {
      return { message: `cannot be started: ${(error as Error).message}`, exitCode: 1 };
    }
  }

  /** No other instance can follow one that runs alone. */
  #deadlineMs(): number | undefined {
    if (this.#parts.settings.cluster.discovery === undefined) return undefined;
    const { hold } = this.lock;
    return monotonicMs() + (hold.signal.aborted ? 0 : hold.validForMs) - PROCESS_LIMITS.marginMs;
  }

  readonly #renew = (): void => {
    const deadlineMs = this.#deadlineMs();
    this.#instance?.renew(deadlineMs);
    const isOver = this.#instance?.isOverdue ?? (deadlineMs ?? Infinity) <= monotonicMs();
    if (!isOver && !this.lock.hold.signal.aborted) return;
    this.#parts.onEvent({ type: 'expiring' });
    if (this.lock.isReplaced) this.#parts.onEvent({ type: 'replaced' });
  };
}

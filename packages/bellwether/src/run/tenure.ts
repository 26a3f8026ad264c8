import { setTimeout as delay } from 'node:timers/promises';
import type { Hold } from '@bellwether/client/recipes';
import type { Logger } from '../common/log/logger.ts';
import { ActiveData, type Ending } from './data/active-data.ts';
import type { ProgramData } from './data/program-data.ts';
import type { Failure, RunEvent } from './decisions/events.ts';
import { ProgramPorts } from './forward/program-ports.ts';
import { PROCESS_LIMITS } from './limits.ts';
import { Checks, takenPort } from './process/checks.ts';
import { deletedDirectory } from './process/command.ts';
import { monotonicMs } from './process/guard.ts';
import { Instance } from './process/instance.ts';
import type { RunSettings } from './settings.ts';
import { RECORD, recordsOf, type RunApp, WITHOUT_DATA } from './shared-state.ts';

export interface TenureParts {
  readonly app: RunApp;
  readonly settings: RunSettings;
  readonly log: Logger;
  readonly data: ProgramData | undefined;
  readonly onEvent: (event: RunEvent) => void;
}

const LAST_EVENTS = ['exit', 'uncaughtExceptionMonitor'];

/** Starts, watches and stops the program while this replica has the lock. */
export class Tenure {
  readonly hold: Hold;
  readonly #parts: TenureParts;
  readonly #data: ActiveData | undefined;
  readonly #timer: NodeJS.Timeout;
  /** Aborts when the current start is stopped. */
  #stopped = new AbortController();
  #waits = 0;
  #instance: Instance | undefined;
  #ports: ProgramPorts | undefined;

  constructor(hold: Hold, parts: TenureParts) {
    this.hold = hold;
    this.#parts = parts;
    const { app, data } = parts;
    const own = { hold, replica: app.replica.name, instance: () => this.#instance };
    this.#data = data && new ActiveData({ ...parts, ...own, data });
    this.#timer = setInterval(() => this.#renew(), PROCESS_LIMITS.renewMs);
    hold.signal.addEventListener('abort', this.#renew);
    // A process that ends gives up its locks, without waiting for its guard.
    for (const event of LAST_EVENTS)
      (process as NodeJS.EventEmitter).prependListener(event, this.kill);
  }

  /** Defined from the moment that the program is ready. */
  get ports(): ProgramPorts | undefined {
    return this.#ports;
  }

  start(timeoutMs: number): void {
    const { signal } = (this.#stopped = new AbortController());
    const report = (event: RunEvent): void => void (signal.aborted || this.#parts.onEvent(event));
    const onFailed = (failure: Failure): void => {
      // A program that its guard has killed is not to blame.
      this.#renew();
      report({ type: 'failed', failure });
    };
    this.#ports = undefined;
    this.#run(timeoutMs, signal, report, onFailed).then(onFailed, (error: Error) =>
      onFailed({ message: `cannot be supervised: ${error.message}`, exitCode: 1 }),
    );
  }

  async wait(how: 'drain' | 'settle'): Promise<void> {
    const { signal } = this.#stopped;
    const turn = (this.#waits += 1);
    await this.#ports![how]();
    if (!signal.aborted && turn === this.#waits) this.#parts.onEvent({ type: 'drained' });
  }

  async terminate(): Promise<void> {
    this.#stopped.abort();
    this.#ports?.close(this.#parts.settings.stopTimeoutMs);
    if (this.#instance !== undefined) this.#data?.onStopping();
    const exitCode = (await this.#instance?.stop(this.#parts.settings.stopSignal)) ?? 0;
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
    this.hold.signal.removeEventListener('abort', this.#renew);
    for (const event of LAST_EVENTS) process.off(event, this.kill);
  }

  /** Resolves with the failure of a check. */
  async #run(
    timeoutMs: number,
    signal: AbortSignal,
    report: (event: RunEvent) => void,
    onFailed: (failure: Failure) => void,
  ): Promise<Failure> {
    const { app, settings, log } = this.#parts;
    const [token, taken] = await Promise.all([this.#newToken(signal), takenPort(settings)]);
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
      variables,
      deadlineMs: this.#deadlineMs(),
      onFailed,
    });
    this.#instance = instance;
    log.event('programStarting', 'the program is starting', { pid: instance.pid, token });
    report({ type: 'started', token });
    const checks = new Checks(settings, instance, signal);
    const warn = (text: string): void => log.event('programNotReady', `the program ${text}`);
    const failure = (await checks.untilReady(timeoutMs, warn)) ?? (await this.#refusal());
    signal.throwIfAborted();
    if (failure !== undefined) return failure;
    this.#data?.onReady();
    this.#ports = new ProgramPorts(token, settings.ports, log, this.#data?.gate);
    log.event('programReady', 'the program is ready');
    report({ type: 'ready' });
    return checks.untilUnhealthy(this.#ports, warn);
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

  /**
   * Each start gets a higher token. A write to the lock's znode succeeds only while the lock is
   * held, so its zxid lies between the tokens of this holder and the next.
   */
  async #newToken(signal: AbortSignal): Promise<number> {
    const { client, replica } = this.#parts.app;
    for (;;) {
      try {
        return (await client.setData(this.hold.path, replica.name, { signal })).mzxid;
      } catch {
        // If the lock is lost, the start is stopped.
        await delay(PROCESS_LIMITS.renewMs, undefined, { signal });
      }
    }
  }

  /** No other instance can follow one that runs alone. */
  #deadlineMs(): number | undefined {
    if (this.#parts.settings.cluster.discovery === undefined) return undefined;
    const { signal } = this.hold;
    return monotonicMs() + (signal.aborted ? 0 : this.hold.validForMs) - PROCESS_LIMITS.killMs;
  }

  readonly #renew = (): void => {
    const { settings, onEvent } = this.#parts;
    const deadlineMs = this.#deadlineMs();
    this.#instance?.renew(deadlineMs);
    const noticeMs = settings.leaseMs * PROCESS_LIMITS.noticeShare - PROCESS_LIMITS.killMs;
    const isNear = deadlineMs !== undefined && deadlineMs - monotonicMs() < noticeMs;
    if (isNear || this.hold.signal.aborted || this.#instance?.isOverdue)
      onEvent({ type: 'expiring' });
  };
}

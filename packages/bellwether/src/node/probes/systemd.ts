import { type ChildProcess, spawn } from 'node:child_process';
import type { Logger } from '../../common/log/logger.ts';
import { HEALTH_LIMITS } from '../limits.ts';
import type { NodeCondition } from './node-condition.ts';

/*
 * systemd listens on a Unix datagram socket, which Node.js cannot open without native code, so the
 * node runs `systemd-notify`. A small shell runs it once per line, because forking a process with a
 * large heap is slow. The shell exits with the node, and ignores the stop signals so that it can
 * send the last notification.
 */
const NOTIFIER = `trap '' TERM INT HUP; while IFS= read -r line; do systemd-notify "$line"; done`;

/** The interval between watchdog notifications, as a fraction of systemd's watchdog timeout. */
const WATCHDOG_SHARE = 1 / 3;

/** The interval at which READY=1 is repeated for a unit without a watchdog. */
const READY_REPEAT_MS = 20_000;

type Environment = Readonly<Record<string, string | undefined>>;

/** The watchdog notification interval; undefined if the unit has no watchdog for this process. */
function watchdogMs(
  { WATCHDOG_USEC: time, WATCHDOG_PID: pid }: Environment,
  ownPid: number,
): number | undefined {
  const ms = Number(time) / 1_000;
  if (!(ms > 0) || (pid !== undefined && Number(pid) !== ownPid)) return undefined;
  return ms * WATCHDOG_SHARE;
}

/**
 * Reports readiness, status and liveness to systemd. The watchdog restarts a node whose event loop
 * is blocked, or whose consensus does not respond.
 */
export class Systemd {
  readonly #condition: NodeCondition;
  readonly #log: Logger;
  #notifier: ChildProcess | undefined;
  readonly #watchdogMs: number | undefined;
  readonly #timer: NodeJS.Timeout;
  /** The time since which the node has been waiting for other nodes. */
  #aloneSinceMs: number | undefined;
  #isReady = false;
  #status = '';
  #repeatedMs = -Infinity;

  /** Returns undefined unless systemd started this process and expects notifications. */
  static connect(
    condition: NodeCondition,
    log: Logger,
    environment: Environment,
  ): Systemd | undefined {
    if (!environment['NOTIFY_SOCKET']) return undefined;
    return new Systemd(condition, log, watchdogMs(environment, process.pid));
  }

  private constructor(condition: NodeCondition, log: Logger, feedMs: number | undefined) {
    this.#condition = condition;
    this.#log = log;
    this.#watchdogMs = feedMs;
    this.#timer = setInterval(() => this.#notify(), HEALTH_LIMITS.notifyMs);
    this.#timer.unref();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#emit('STOPPING=1');
  }

  #notify(): void {
    const { text, isAlive } = this.#condition;
    if (text !== this.#status) this.#emit(`STATUS=${text}`);
    this.#status = text;
    const nowMs = performance.now();
    const becomesReady = !this.#isReady && this.#isStarted(nowMs);
    const isDue = nowMs - this.#repeatedMs >= (this.#watchdogMs ?? READY_REPEAT_MS);
    if (!becomesReady && !isDue) return;
    this.#isReady ||= becomesReady;
    this.#repeatedMs = nowMs;
    // Before version 246, systemd drops a message whose sender has already exited.
    if (this.#isReady) this.#emit('READY=1');
    if (this.#watchdogMs !== undefined && isAlive) this.#emit('WATCHDOG=1');
  }

  /** When nodes are started one by one, the first must not wait forever for the others. */
  #isStarted(nowMs: number): boolean {
    const { phase, isWaiting, awaitsDonor } = this.#condition;
    if (phase === 'serving') return true;
    const isAlone = phase === 'leaderless' || phase === 'noMember' || isWaiting;
    if (!isAlone && !awaitsDonor) return false;
    this.#aloneSinceMs ??= nowMs;
    return nowMs - this.#aloneSinceMs >= HEALTH_LIMITS.startAloneMs;
  }

  #emit(variable: string): void {
    this.#notifier ??= this.#startNotifier();
    this.#notifier.stdin?.write(`${variable}\n`);
  }

  /** Called again if the shell exits: without it, the watchdog would consider the node dead. */
  #startNotifier(): ChildProcess {
    const notifier = spawn('/bin/sh', ['-c', NOTIFIER], { stdio: ['pipe', 'ignore', 'inherit'] });
    const onError = (error: Error): void => {
      this.#log.event('systemdNotTold', 'systemd could not be notified', { error });
      this.#notifier = undefined;
    };
    notifier.on('error', onError);
    notifier.stdin.on('error', onError);
    notifier.on('exit', () => (this.#notifier = undefined));
    notifier.unref();
    return notifier;
  }
}

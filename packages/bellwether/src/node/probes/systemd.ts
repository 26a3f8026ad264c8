import { type ChildProcess, spawn } from 'node:child_process';
import type { Logger } from '../../common/log/logger.ts';
import { HEALTH_LIMITS } from '../limits.ts';
import { NodeCondition } from './node-condition.ts';

/*
 * systemd listens at a Unix socket of datagrams, which Node.js can't open without native code. So
 * its own `systemd-notify` speaks for the node. A small shell starts it, line by line: to start a
 * process takes long where the heap is large. The shell ends with the node, and outlives the
 * signals that stop it to say the last word.
 */
const SPEAKER = `trap '' TERM INT HUP; while IFS= read -r line; do systemd-notify "$line"; done`;

/** The pause between two signs of life, as a share of systemd's watchdog time. */
const WATCHDOG_SHARE = 1 / 3;

/** How often READY=1 is repeated for a unit without a watchdog. */
const READY_REPEAT_MS = 20_000;

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * How often a unit's watchdog has to be fed, in ms; undefined when it has none, or one for another
 * process.
 */
function watchdogMs(
  { WATCHDOG_USEC: time, WATCHDOG_PID: pid }: Environment,
  ownPid: number,
): number | undefined {
  const ms = Number(time) / 1_000;
  if (!(ms > 0) || (pid !== undefined && Number(pid) !== ownPid)) return undefined;
  return ms * WATCHDOG_SHARE;
}

/**
 * Tells systemd when this node serves, how it is, and that it is alive: the watchdog restarts one
 * whose event loop stands still, or whose consensus does not answer.
 */
export class Systemd {
  readonly #condition: NodeCondition;
  readonly #log: Logger;
  #speaker: ChildProcess | undefined;
  readonly #watchdogMs: number | undefined;
  readonly #timer: NodeJS.Timeout;
  /** Since when the node has waited for other nodes. */
  #aloneSinceMs: number | undefined;
  #isReady = false;
  #status = '';
  #repeatedMs = -Infinity;

  /** undefined unless systemd started this process and wants to hear of it. */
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
    this.#timer = setInterval(() => this.#tell(), HEALTH_LIMITS.notifyMs);
    this.#timer.unref();
  }

  /** The node is about to end. */
  stop(): void {
    clearInterval(this.#timer);
    this.#say('STOPPING=1');
  }

  #tell(): void {
    const { text, isAlive } = this.#condition;
    if (text !== this.#status) this.#say(`STATUS=${text}`);
    this.#status = text;
    const nowMs = performance.now();
    const becomesReady = !this.#isReady && this.#isStarted(nowMs);
    const isDue = nowMs - this.#repeatedMs >= (this.#watchdogMs ?? READY_REPEAT_MS);
    if (!becomesReady && !isDue) return;
    this.#isReady ||= becomesReady;
    this.#repeatedMs = nowMs;
    // Before version 246, systemd drops a message whose sender has already exited.
    if (this.#isReady) this.#say('READY=1');
    if (this.#watchdogMs !== undefined && isAlive) this.#say('WATCHDOG=1');
  }

  /** When nodes are started one by one, the first must not wait forever for the others. */
  #isStarted(nowMs: number): boolean {
    const { phase, waitsFor, awaitsDonor } = this.#condition;
    if (phase === 'serving') return true;
    const isAlone = phase === 'leaderless' || phase === 'noMember' || waitsFor !== undefined;
    if (!isAlone && !awaitsDonor) return false;
    this.#aloneSinceMs ??= nowMs;
    return nowMs - this.#aloneSinceMs >= HEALTH_LIMITS.startAloneMs;
  }

  #say(variable: string): void {
    this.#speaker ??= this.#startSpeaker();
    this.#speaker.stdin?.write(`${variable}\n`);
  }

  /** Anew when it has ended: without it the watchdog would take the node for dead. */
  #startSpeaker(): ChildProcess {
    const speaker = spawn('/bin/sh', ['-c', SPEAKER], { stdio: ['pipe', 'ignore', 'inherit'] });
    const onError = (error: Error): void => {
      this.#log.event('systemdNotTold', 'systemd was not told', { error });
      this.#speaker = undefined;
    };
    speaker.on('error', onError);
    speaker.stdin.on('error', onError);
    speaker.on('exit', () => (this.#speaker = undefined));
    speaker.unref();
    return speaker;
  }
}

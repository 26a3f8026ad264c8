/* The checks of one instance: until it is ready, and then for as long as it is healthy. */
import { request } from 'node:http';
import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { formatDuration } from '../../common/text/duration.ts';
import { isLoopback } from '../../node/http/origin-rule.ts';
import type { Failure, StartTimes } from '../decisions/events.ts';
import type { ProgramPorts } from '../forward/program-ports.ts';
import { remoteSources } from '../forward/remote-clients.ts';
import { PROCESS_LIMITS } from '../limits.ts';
import type { ReadyCheck, RunSettings } from '../settings.ts';
import type { Instance } from './instance.ts';
import { linksOf, listenersOf } from './listeners.ts';
import { connectLocally, isShortage, whyOutOfReach } from './listening.ts';
import { WorkMeter } from './work.ts';

/** A check that has failed before the program could answer it. */
const NOT_LISTENING = 'nothing listens';
const NO_ANSWER = 'gets no answer';
const FROZEN = 'a process is stopped by a signal';
/** It says nothing about the program. */
const SHORTAGE = 'the supervisor has no port or open file left for a check';
const USER_AGENT = 'bellwether-check';

/** The program would not get its port, and its clients would reach a stranger. */
export async function takenPort({ ports }: RunSettings): Promise<Failure | undefined> {
  for (const { target } of ports) {
    const signal = AbortSignal.timeout(PROCESS_LIMITS.checkMsMax);
    const socket = await connectLocally(target, signal).catch(() => undefined);
    if (socket === undefined) continue;
    socket.destroy();
    const remedy = `stop that process, which "ss -ltnp" names`;
    const message = `cannot be started: another process listens on its port ${target}: ${remedy}`;
    return { message, exitCode: 1 };
  }
  return undefined;
}

/** Remote clients would get no answer from a program that is ready. */
async function unreachablePort({ ports }: RunSettings): Promise<Failure | undefined> {
  for (const { listen, target } of ports) {
    if (listen.address === 'localhost' || isLoopback(listen.address ?? '')) continue;
    const signal = AbortSignal.timeout(PROCESS_LIMITS.checkMsMax);
    const message = await whyOutOfReach(target, signal, remoteSources());
    if (message !== undefined) return { message, exitCode: 1 };
  }
  return undefined;
}

/** All methods reject when `stopped` aborts. */
export class Checks {
  readonly #settings: RunSettings;
  readonly #instance: Instance;
  readonly #stopped: AbortSignal;

  constructor(settings: RunSettings, instance: Instance, stopped: AbortSignal) {
    this.#settings = settings;
    this.#instance = instance;
    this.#stopped = stopped;
  }

  /**
   * Resolves with undefined when the program is ready.
   *
   * @param timeoutMs is repeated while the program works, until the start has taken `workingMs`
   */
  async untilReady(
    { timeoutMs, workingMs }: StartTimes,
    onProgress: (text: string) => void,
  ): Promise<Failure | undefined> {
    const { listenPollMs, readyPollMs, portlessMs, progressMs, checkMsMax } = PROCESS_LIMITS;
    const instance = this.#instance;
    const startMs = instance.nowMs;
    const meter = workingMs > timeoutMs ? new WorkMeter(instance, timeoutMs) : undefined;
    if (this.#port === undefined) await this.#pause(portlessMs);
    for (let reportMs = progressMs, limitMs = timeoutMs; ;) {
      const leftMs = startMs + limitMs - instance.nowMs;
      meter?.count();
      const fault = await this.#check(Math.max(readyPollMs, Math.min(leftMs, checkMsMax)));
      if (fault === undefined) {
        instance.pids();
        return unreachablePort(this.#settings);
      }
      const waitedMs = instance.nowMs - startMs;
      if (meter !== undefined) limitMs = Math.min(workingMs, meter.workedMs - startMs + timeoutMs);
      if (waitedMs >= limitMs && fault !== SHORTAGE) {
        const idle = meter && limitMs < workingMs ? ' without any work' : '';
        const time = formatDuration(idle ? timeoutMs : limitMs) + idle;
        const message = `was not ready after ${time}: ${this.#explain(fault)}`;
        return { message, exitCode: 1, isTimeout: true };
      }
      if (waitedMs >= reportMs) {
        onProgress(`is not ready after ${formatDuration(reportMs)}: ${this.#explain(fault)}`);
        reportMs *= 2;
      }
      const pauseMs = fault === NOT_LISTENING ? listenPollMs : readyPollMs;
      await this.#pause(pauseMs);
      // Answering a check is no progress. A longer wait leaves time in which to see any other work.
      if (meter === undefined || waitedMs < timeoutMs / 10) continue;
      if (fault !== NOT_LISTENING && !fault.endsWith(NO_ANSWER)) meter.skip();
      await this.#pause(4 * pauseMs);
    }
  }

  /** Resolves when every check has failed for as long as its kind of fault is tolerated. */
  async untilUnhealthy(ports: ProgramPorts, onWarning: (text: string) => void): Promise<Failure> {
    const { unhealthyMs, unansweredMs } = this.#settings;
    const intervalMs = Math.min(PROCESS_LIMITS.healthPollMs, unhealthyMs / 3);
    let firstMs: number | undefined;
    for (;;) {
      await this.#pause(intervalMs);
      const askedMs = this.#instance.nowMs;
      // A slow answer is an answer. The last attempt also covers a pause of this process.
      const leftMs = (firstMs ?? askedMs) + unansweredMs - askedMs;
      const timeoutMs = Math.max(intervalMs, Math.min(leftMs, unansweredMs * 0.8));
      const isSilent = ports.silentMs() >= Math.min(PROCESS_LIMITS.silenceMs, unansweredMs);
      const fault = await this.#check(timeoutMs, isSilent);
      if (fault === SHORTAGE) continue;
      if (fault === undefined) {
        firstMs = undefined;
        if (isSilent) ports.onHeard();
        continue;
      }
      const limitMs = fault.endsWith(NO_ANSWER) ? unansweredMs : unhealthyMs;
      if (firstMs === undefined) onWarning(`has failed a health check: ${this.#explain(fault)}`);
      else if (this.#instance.nowMs - firstMs >= limitMs) {
        const message = `was unhealthy for ${formatDuration(limitMs)}: ${this.#explain(fault)}`;
        return { message, exitCode: 1 };
      }
      firstMs ??= askedMs;
    }
  }

  get #port(): number | undefined {
    return this.#settings.ready?.port ?? this.#settings.ports[0]?.target;
  }

  /**
   * Resolves with the fault, if there is one.
   *
   * @param isSilent requests have been waiting, so a connection alone proves too little
   */
  async #check(timeoutMs: number, isSilent = false): Promise<string | undefined> {
    const { ready, ports } = this.#settings;
    // The kernel accepts connections for a frozen program.
    const isFrozen = this.#instance.isStopped;
    if (isFrozen && ready === undefined) return FROZEN;
    if (isFrozen) timeoutMs = Math.min(timeoutMs, PROCESS_LIMITS.healthPollMs);
    const http = isSilent ? ports.find(({ kind }) => kind === 'http')?.target : undefined;
    const port = ready?.port ?? http ?? this.#port;
    if (port === undefined) return undefined;
    const signal = AbortSignal.timeout(Math.ceil(Math.min(timeoutMs, 2 ** 31 - 1)));
    const socket = await connectLocally(port, signal).catch((error: unknown) =>
      isShortage(error) ? SHORTAGE : undefined,
    );
    if (socket === SHORTAGE) return SHORTAGE;
    let fault: string | undefined;
    if (socket === undefined) fault = signal.aborted ? `a connection ${NO_ANSWER}` : NOT_LISTENING;
    else if (ready) fault = await faultOfAnswer(socket, ready, signal);
    else if (http) fault = await faultOfSilence(socket, signal);
    // A reset would appear as an error in the program's log.
    socket
      ?.resume()
      .end()
      .setTimeout(PROCESS_LIMITS.checkMsMax, () => socket.destroy());
    this.#stopped.throwIfAborted();
    return fault && isFrozen ? FROZEN : fault;
  }

  #explain(fault: string): string {
    if (fault !== NOT_LISTENING) return fault;
    const listeners = listenersOf(new Set(this.#instance.pids().flatMap(linksOf)));
    const addresses = listeners.map((it) => it.address);
    const port = `port ${this.#port}`;
    if (addresses.length === 0) return `it does not listen on ${port}, or on any other`;
    const isOtherHost = listeners.some((it) => it.port === this.#port);
    const remedy = isOtherHost ? 'make it listen on 127.0.0.1' : 'correct --port';
    return `it listens on ${addresses.join(', ')}, and not on loopback ${port}: ${remedy}`;
  }

  /** A program without its lease gets no check. */
  async #pause(delayMs: number): Promise<void> {
    do await delay(delayMs, undefined, { signal: this.#stopped });
    while (this.#instance.isOverdue);
  }
}

/** Any reaction shows that the program lives. */
function faultOfSilence(socket: Socket, signal: AbortSignal): Promise<string | undefined> {
  socket.write(`OPTIONS / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: ${USER_AGENT}\r\n\r\n`);
  return new Promise((resolve) => {
    socket.once('data', () => resolve(undefined)).once('close', () => resolve(undefined));
    signal.addEventListener('abort', () => resolve(`OPTIONS / ${NO_ANSWER}`));
  });
}

/** A status from 200 to 399 passes, as in Kubernetes. */
function faultOfAnswer(
  socket: Socket,
  { path, host }: ReadyCheck,
  signal: AbortSignal,
): Promise<string | undefined> {
  const headers = { Host: host, 'User-Agent': USER_AGENT };
  return new Promise((resolve) => {
    request({ createConnection: () => socket, path, headers, signal }, (response) => {
      const status = response.statusCode!;
      const hint = status === 400 ? ': if it checks the Host header, give --ready a whole URL' : '';
      const end = (): void =>
        resolve(status < 400 ? undefined : `GET ${path} answers ${status}${hint}`);
      response.on('error', end).on('close', end).resume();
    })
      .on('upgrade', () => resolve(`GET ${path} answers 101`))
      .on('error', ({ message }) => {
        resolve(`GET ${path} ${signal.aborted ? NO_ANSWER : `fails: ${message}`}`);
      })
      .end();
  });
}

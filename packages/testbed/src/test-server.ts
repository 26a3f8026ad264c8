import { setTimeout as sleep } from 'node:timers/promises';
import { askMode } from './four-letter-word.ts';
import { signalNode } from './node-processes.ts';
import { ServerProcess } from './server-process.ts';

const SERVING_MS_MAX = 120_000;
const LOG_TAIL_CHARACTERS = 4_000;
export const POLL_MS = 50;

/** A restartable server on loopback that speaks ZooKeeper's protocol. */
export class TestServer {
  readonly port: number;
  readonly #command: readonly [string, ...string[]];
  #process: ServerProcess | undefined;

  constructor(port: number, command: readonly [string, ...string[]]) {
    this.port = port;
    this.#command = command;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  get isRunning(): boolean {
    return this.#process?.isRunning === true;
  }

  start(): void {
    this.#process = new ServerProcess(this.#command);
  }

  /** Sends the signal to all its processes. */
  signal(signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void {
    const pid = this.#process?.pid;
    if (this.isRunning && pid !== undefined) signalNode(pid, signal);
  }

  /** kill -9 of all its processes; resolves when it is gone. */
  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.#process?.waitForEnd();
  }

  /** Sends SIGTERM, as a service manager does, and resolves when the server has exited. */
  async terminate(): Promise<void> {
    await this.#process?.end('SIGTERM');
  }

  /** Returns leader, follower or standalone; undefined while it is not serving. */
  mode(): Promise<string | undefined> {
    return askMode(this.address);
  }

  /** Throws, with the end of its log, if the server has exited. */
  assertRunning(): void {
    if (!this.isRunning) throw this.#failure(`has exited (${this.#process?.exitCode ?? 'killed'})`);
  }

  async waitUntilServing(): Promise<void> {
    const untilMs = performance.now() + SERVING_MS_MAX;
    while ((await this.mode()) === undefined) {
      this.assertRunning();
      if (performance.now() > untilMs) throw this.#failure('is not serving');
      await sleep(POLL_MS);
    }
  }

  #failure(what: string): Error {
    const log = this.#process?.output.slice(-LOG_TAIL_CHARACTERS) ?? '';
    return new Error(`the server at ${this.address} ${what}:\n${log}`);
  }
}

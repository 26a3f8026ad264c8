import { readFileSync } from 'node:fs';
import type { Command } from './commands.ts';
import { signalNode } from './node-processes.ts';
import { ServerProcess, type SpawnOptions } from './server-process.ts';

const LOG_TAIL_CHARACTERS = 4_000;
const LAST_LINES = 10;
/** Blank lines and stack frames. */
const NOISE = /^\s*$|^\s+at /;

export type Signal = 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT' | 'SIGHUP';

export interface ProcessOptions extends SpawnOptions {
  /** Its name in messages, such as "node 2". */
  readonly name: string;
  /** Added to this process's variables; undefined removes one. */
  readonly environment?: NodeJS.ProcessEnv;
  /** The time after which a process that does not stop is killed. Default: no limit. */
  readonly stopMsMax?: number;
  /** Called when it exits without a request, or exceeds `stopMsMax`. */
  readonly onProblem?: (text: string) => void;
}

/** A program that can be killed, paused and restarted: the base of servers and replicas. */
export class ManagedProcess {
  readonly name: string;
  readonly #command: Command | (() => Command);
  readonly #options: ProcessOptions;
  #process: ServerProcess | undefined;
  #earlierOutput = '';
  #shouldRun = false;
  #isPaused = false;

  /** @param command a function is called before each start */
  constructor(command: Command | (() => Command), options: ProcessOptions) {
    this.name = options.name;
    this.#command = command;
    this.#options = options;
  }

  /** True while it has a process, even a paused one. */
  get isRunning(): boolean {
    return this.#process?.isRunning ?? false;
  }

  /** True from a start until it is killed or stopped, even if it has exited by itself. */
  get shouldRun(): boolean {
    return this.#shouldRun;
  }

  get isPaused(): boolean {
    return this.isRunning && this.#isPaused;
  }

  /** The process of the latest start. */
  get process(): ServerProcess | undefined {
    return this.#process;
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** Null while it runs, and after a signal has ended it. */
  get exitCode(): number | null {
    return this.#process?.exitCode ?? null;
  }

  /** The output of all its starts. */
  get output(): string {
    if (this.#process === undefined) return '';
    const { outputTo } = this.#options;
    const isInFile = typeof outputTo === 'object';
    const earlier = isInFile ? readFileSync(outputTo.file, 'utf8') : this.#earlierOutput;
    return earlier + this.#process.output;
  }

  get logTail(): string {
    return this.output.slice(-LOG_TAIL_CHARACTERS);
  }

  start(): void {
    if (this.isRunning) throw new Error(`${this.name} is already running: stop or kill it first`);
    if (this.#process !== undefined && this.#options.outputTo === undefined) {
      this.#earlierOutput = `${this.output}\n--- restart ---\n`;
    }
    const command = typeof this.#command === 'function' ? this.#command() : this.#command;
    this.#process = new ServerProcess(command, this.#options.environment, this.#options);
    this.#shouldRun = true;
    this.#isPaused = false;
    void this.#process.waitForEnd().then(() => this.onExit());
  }

  /** Waits until it has exited, then starts it again. */
  async restart(): Promise<void> {
    await this.#process?.waitForEnd();
    this.start();
  }

  /** Signals all its processes, or only the one that was started. Does nothing if it is down. */
  signal(signal: Signal, processes: 'all' | 'main' = 'all'): void {
    if (signal === 'SIGKILL' || signal === 'SIGTERM') this.#shouldRun = false;
    else if (signal !== 'SIGHUP') this.#isPaused = signal === 'SIGSTOP';
    if (!this.isRunning || this.pid === undefined) return;
    if (processes === 'all') signalNode(this.pid, signal);
    else this.#process?.child.kill(signal);
  }

  /** Kills all its processes, as the loss of its machine would, and waits for the exit. */
  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.#process?.waitForEnd();
  }

  /** Sends SIGTERM, as a service manager does, and waits for the exit. */
  stop(): Promise<void> {
    this.signal('SIGTERM', 'main');
    return this.exitAfter('SIGTERM');
  }

  /** Waits for the exit that `cause` must bring about, and kills it after `stopMsMax`. */
  async exitAfter(cause: string): Promise<void> {
    const { stopMsMax, onProblem } = this.#options;
    this.#shouldRun = false;
    if (this.#process === undefined || (await this.#process.endsWithin(stopMsMax))) return;
    onProblem?.(`${this.name} did not stop within ${stopMsMax} ms of ${cause}`);
    await this.kill();
  }

  /** Throws, with the end of its log, if it has exited without a request. */
  assertRunning(): void {
    if (this.#shouldRun && !this.isRunning) throw new Error(this.describeExit());
  }

  /** Starts with the likely cause, because a summary may show only the first lines of a message. */
  protected describeExit(): string {
    const { logTail } = this;
    const exit = `${this.name} ended with ${this.#process?.signalCode ?? this.exitCode}`;
    const lines = logTail.split('\n').filter((line) => !NOISE.test(line));
    if (lines.length === 0) return exit;
    return `${exit}:\n${lines.slice(-LAST_LINES).join('\n')}\n--- the end of its log\n${logTail}`;
  }

  protected onExit(): void {
    if (this.#shouldRun) this.#options.onProblem?.(this.describeExit());
  }
}

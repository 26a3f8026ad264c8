import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import type { Command } from './commands.ts';
import { signalNode } from './node-processes.ts';

const OUTPUT_CHARACTERS_MAX = 200_000;
const living = new Set<ChildProcess>();

// This runs first, so that no process still uses the disks and directories that are removed next.
process.prependListener('exit', () => {
  for (const { pid } of living) if (pid !== undefined) signalNode(pid, 'SIGKILL');
});

export interface SpawnOptions {
  /**
   * Appends the output to a file, or prints it with this process's own. The child then never waits
   * for this process to read it. Default: the end of the output is kept in `output`.
   */
  readonly outputTo?: { readonly file: string } | 'parent';
  /** Gives it its own process group, so that Ctrl-C reaches only this process. */
  readonly isDetached?: boolean;
  /** Opens Node.js's message channel to it. */
  readonly hasChannel?: boolean;
}

function spawnChild(command: Command, env: NodeJS.ProcessEnv, options: SpawnOptions): ChildProcess {
  const [program, ...args] = command;
  const { outputTo, isDetached = false, hasChannel = false } = options;
  const file = typeof outputTo === 'object' ? openSync(outputTo.file, 'a') : undefined;
  const output = file ?? (outputTo === 'parent' ? 'inherit' : 'pipe');
  const child = spawn(program, args, {
    stdio: ['pipe', output, output, ...(hasChannel ? (['ipc'] as const) : [])],
    serialization: 'advanced',
    detached: isDetached,
    env,
  });
  if (file !== undefined) closeSync(file);
  return child;
}

/** The exit code and output of a command. The code is null if a signal ended it. */
export interface CommandResult {
  readonly code: number | null;
  readonly output: string;
}

/** Runs a command that may fail, and kills it if it takes longer than `timeoutMs`. */
export async function runToEnd(command: Command, timeoutMs?: number): Promise<CommandResult> {
  const running = new ServerProcess(command);
  running.endInput();
  if (!(await running.endsWithin(timeoutMs))) await running.end('SIGKILL');
  return { code: running.exitCode, output: running.output };
}

/** A child process whose output can be awaited, and is kept for failure messages. */
export class ServerProcess {
  readonly child: ChildProcess;
  readonly #waiting = new Set<() => void>();
  readonly #ended: Promise<void>;
  #output = '';

  /** @param environment added to this process's variables; undefined removes one */
  constructor(command: Command, environment: NodeJS.ProcessEnv = {}, options: SpawnOptions = {}) {
    this.child = spawnChild(command, { ...process.env, ...environment }, options);
    living.add(this.child);
    this.#ended = this.#watchEnd();
    this.child.stdin?.on('error', () => {});
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => this.#append(text));
    }
  }

  /** Undefined when the program could not be started. */
  get pid(): number | undefined {
    return this.child.pid;
  }

  get isRunning(): boolean {
    return living.has(this.child);
  }

  get exitCode(): number | null {
    return this.child.exitCode;
  }

  /** The signal that killed the process, if one did. */
  get signalCode(): NodeJS.Signals | null {
    return this.child.signalCode;
  }

  /** Standard output and error, interleaved. */
  get output(): string {
    return this.#output;
  }

  writeLine(line: string): void {
    this.child.stdin?.write(`${line}\n`);
  }

  endInput(): void {
    this.child.stdin?.end();
  }

  /** Resolves with the match once the output has it; rejects when the process ends without it. */
  async waitForOutput(pattern: RegExp): Promise<RegExpExecArray> {
    for (;;) {
      const match = pattern.exec(this.#output);
      if (match !== null) return match;
      if (!this.isRunning) throw new Error(`ended without ${pattern}:\n${this.#output}`);
      await new Promise<void>((resolve) => this.#waiting.add(resolve));
    }
  }

  /** Sends the signal and resolves once the process has exited, or at once if it already has. */
  async end(signal: 'SIGTERM' | 'SIGINT' | 'SIGKILL'): Promise<void> {
    if (this.isRunning) this.child.kill(signal);
    await this.#ended;
  }

  /** Resolves once the process has exited. */
  async waitForEnd(): Promise<void> {
    await this.#ended;
  }

  /** Resolves with true once the process has exited, or with false after `timeoutMs`, if given. */
  endsWithin(timeoutMs: number | undefined): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = timeoutMs === undefined ? undefined : setTimeout(resolve, timeoutMs, false);
      void this.#ended.then(() => resolve(true)).finally(() => clearTimeout(timer));
    });
  }

  async #watchEnd(): Promise<void> {
    try {
      // 'close' rather than 'exit': by then all of the output has been read.
      await once(this.child, 'close');
    } catch (error) {
      this.#append(`${(error as Error).message}\n`);
    }
    living.delete(this.child);
    this.#wake();
  }

  #append(text: string): void {
    this.#output = (this.#output + text).slice(-OUTPUT_CHARACTERS_MAX);
    this.#wake();
  }

  #wake(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    waiting.forEach((resolve) => resolve());
  }
}

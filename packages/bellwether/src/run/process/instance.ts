import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { sleep } from '@bellwether/basics';
import type { Failure } from '../decisions/events.ts';
import type { RunSettings } from '../settings.ts';
import { environmentOf, failureOfSpawn } from './command.ts';
import { Guard, monotonicMs } from './guard.ts';
import { processTree, type TreeMarks } from './process-tree.ts';

/** Above the descriptors that shell scripts and socket activation use. */
const MARK_DESCRIPTOR = 19;
const END_POLL_MS = 5;

export interface InstanceOptions {
  readonly settings: Pick<RunSettings, 'command' | 'ports'>;
  readonly variables: NodeJS.ProcessEnv;
  /** The time on `monotonicMs` at which it is killed, unless `renew` moves that. */
  readonly deadlineMs: number | undefined;
  /** Called when its first process has ended, or could not be started. */
  readonly onFailed: (failure: Failure) => void;
}

/** One start of the program: its process tree, and the guard of that tree. */
export class Instance {
  readonly #tree = processTree(fs);
  readonly #guard: Guard;
  readonly #exited: Promise<void>;
  #marks: TreeMarks;
  #child: ChildProcess | undefined;
  #deadlineMs: number | undefined;
  #isKilled = false;

  constructor({ settings, variables, deadlineMs, onFailed }: InstanceOptions) {
    const id = randomBytes(12).toString('hex');
    this.#marks = { id, descriptor: MARK_DESCRIPTOR, supervisor: process.pid };
    this.#deadlineMs = deadlineMs;
    // The guard comes first, so that the program is never without one.
    this.#guard = new Guard({ ...this.#marks, deadlineMs }, (reason) => {
      this.kill();
      onFailed({ message: `was killed, because its guard cannot run: ${reason}`, exitCode: 1 });
    });
    const environment = environmentOf(settings, { ...variables, BELLWETHER_RUN_ID: id });
    this.#exited = this.#spawn(settings.command, environment).then(onFailed);
    this.#marks = { ...this.#marks, leader: this.#child?.pid };
    this.renew(deadlineMs);
  }

  get pid(): number | undefined {
    return this.#marks.leader;
  }

  /** True if the guard may have killed it. */
  get isOverdue(): boolean {
    return monotonicMs() >= (this.#deadlineMs ?? Infinity);
  }

  /** True if all processes of the latest `pids` are stopped, or wait for one that is. */
  get isFrozen(): boolean {
    return this.#tree.known().some(({ state }) => state === 'T');
  }

  pids(): readonly number[] {
    const pids = this.#tree.find(this.#marks);
    this.#instructGuard();
    return pids;
  }

  /** A deadline that has passed is final. */
  renew(deadlineMs: number | undefined): void {
    if (!this.isOverdue) this.#deadlineMs = deadlineMs;
    this.#instructGuard();
    if (this.isOverdue && !this.#isKilled) this.kill();
  }

  /** Signals only the first process, as `systemctl reload` and `docker kill` do. */
  forward(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  kill(): void {
    this.#isKilled = true;
    this.#tree.signal(this.#marks, 'SIGKILL');
  }

  /**
   * Signals every process, as systemd does: a shell or npm does not pass a signal on. Resolves when
   * none is left, with an exit code that is 0 if the signal itself has ended the program.
   */
  async stop(signal: NodeJS.Signals): Promise<number> {
    if (this.#tree.signal(this.#marks, signal).length > 0 && this.isFrozen)
      this.#tree.signal(this.#marks, 'SIGCONT');
    await this.#exited;
    while (this.#tree.known().length > 0 || this.pids().length > 0) {
      if (this.#isKilled) this.kill();
      await sleep(this.#isKilled ? 10 * END_POLL_MS : END_POLL_MS);
    }
    this.#guard.dismiss();
    const { exitCode = 0, signalCode = null } = this.#child ?? {};
    return signalCode === signal ? 0 : codeOf(exitCode, signalCode);
  }

  #instructGuard(): void {
    this.#guard.update({ ...this.#marks, seen: this.#tree.seen(), deadlineMs: this.#deadlineMs });
  }

  #spawn(command: RunSettings['command'], env: NodeJS.ProcessEnv): Promise<Failure> {
    const mark = openMark(this.#marks.id);
    const stdio: StdioOptions = Array.from({ length: MARK_DESCRIPTOR + 1 }, (_, at) =>
      at <= 2 ? 'inherit' : at === MARK_DESCRIPTOR && mark !== undefined ? mark : 'ignore',
    );
    return new Promise<Failure>((resolve, reject) => {
      // In a session of its own, it gets the terminal's Ctrl-C only after its requests have ended.
      this.#child = spawn(command[0], command.slice(1), { env, stdio, detached: true });
      this.#child.on('error', (error) => this.#child!.pid === undefined && reject(error));
      this.#child.once('exit', (code, signal) => resolve(this.#failureOf(code, signal)));
    })
      .catch((error: Error) => failureOfSpawn(command, error))
      .finally(() => mark !== undefined && fs.closeSync(mark));
  }

  #failureOf(code: number | null, signal: NodeJS.Signals | null): Failure {
    const exitCode = codeOf(code, signal);
    if (signal !== null) return { message: `was ended by ${signal}`, exitCode };
    const isDaemon = code === 0 && this.pids().length > 0;
    const hint = isDaemon ? ' and left processes behind: make it run in the foreground' : '';
    return { message: `exited with code ${code}${hint}`, exitCode };
  }
}

const codeOf = (code: number | null, signal: NodeJS.Signals | null): number =>
  signal === null ? Math.max(0, code ?? 0) : 128 + constants.signals[signal];

/** Opens a deleted file with the id in its name. Without a writable folder, the other marks remain. */
function openMark(id: string): number | undefined {
  for (const folder of ['/dev/shm', tmpdir()]) {
    try {
      const path = join(folder, `bellwether-run-${id}`);
      const descriptor = fs.openSync(path, 'wx', 0o600);
      fs.unlinkSync(path);
      return descriptor;
    } catch {
      // The next folder may be writable.
    }
  }
  return undefined;
}

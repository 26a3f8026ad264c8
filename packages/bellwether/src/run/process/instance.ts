import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process';
import * as fs from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { sleep } from '@bellwether/basics';
import type { Failure } from '../decisions/events.ts';
import type { RunSettings } from '../settings.ts';
import { environmentOf, failureOfSpawn } from './command.ts';
import { Guard, monotonicMs } from './guard.ts';
import { newRunId } from './orphans.ts';
import { MARK_DESCRIPTOR, processTree, type TreeMarks } from './process-tree.ts';

const END_POLL_MS = 5;

export interface InstanceOptions {
  readonly settings: Pick<RunSettings, 'command' | 'workingDirectory' | 'ports'>;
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
  #scanned: { readonly listing: string; readonly pids: readonly number[] } | undefined;
  #paused: readonly number[] | undefined;

  constructor({ settings, variables, deadlineMs, onFailed }: InstanceOptions) {
    const id = newRunId();
    this.#marks = { id, descriptor: MARK_DESCRIPTOR, supervisor: process.pid };
    this.#deadlineMs = deadlineMs;
    // The guard comes first, so that the program is never without one.
    this.#guard = new Guard({ ...this.#marks, deadlineMs }, (reason) => {
      this.kill();
      onFailed({ message: `was killed, because its guard cannot run: ${reason}`, exitCode: 1 });
    });
    const environment = environmentOf(settings, { ...variables, BELLWETHER_RUN_ID: id });
    this.#exited = this.#spawn(settings, environment).then(onFailed);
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

  /** True if a process of the latest `pids` is stopped by a signal. */
  get isFrozen(): boolean {
    return this.#paused === undefined && this.#tree.known().some(({ state }) => state === 'T');
  }

  /** Those of the latest `pids` that are left. It needs no scan. */
  get knownPids(): readonly number[] {
    const known = this.#tree.known().map(({ pid }) => pid);
    return known.length > 0 ? known : this.pids();
  }

  /** The same as `pids`, but without a scan while no process of the machine has begun or ended. */
  get currentPids(): readonly number[] {
    const listing = fs.readdirSync('/proc').join();
    if (listing !== this.#scanned?.listing) this.#scanned = { listing, pids: this.pids() };
    return this.#scanned.pids;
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

  /** Stops its process group, and its known processes outside that. */
  pause(): void {
    const isAlive = this.#child?.exitCode === null && this.#child.signalCode === null;
    this.#paused = [...(isAlive && this.pid ? [-this.pid] : []), ...this.knownPids];
    for (const pid of this.#paused) trySignal(pid, 'SIGSTOP');
  }

  resume(): void {
    for (const pid of this.#paused ?? []) trySignal(pid, 'SIGCONT');
    this.#paused = undefined;
  }

  kill(): void {
    this.#isKilled = true;
    this.#tree.signal(this.#marks, 'SIGKILL');
  }

  /**
   * Signals the first process, and each other one when it has lost its parent. So a program can let
   * its children finish, none gets the signal twice, and a shell that dies of it hides nothing.
   * Resolves when no process is left, with an exit code that is 0 if the signal itself has ended it.
   */
  async stop(signal: NodeJS.Signals): Promise<number> {
    const isAlive = this.pids().length > 0;
    this.resume();
    this.forward(signal);
    if (isAlive && this.isFrozen) this.#tree.signal(this.#marks, 'SIGCONT');
    await this.#exited;
    const told = new Set<number>();
    for (let count = 0; ;) {
      if (count === 0 || this.#tree.known().length < count) count = this.pids().length;
      if (count === 0) break;
      if (this.#isKilled) this.kill();
      else this.#signalOrphans(signal, told);
      await sleep(this.#isKilled ? 10 * END_POLL_MS : END_POLL_MS);
    }
    this.#guard.dismiss();
    const { exitCode = 0, signalCode = null } = this.#child ?? {};
    return signalCode === signal ? 0 : codeOf(exitCode, signalCode);
  }

  #signalOrphans(signal: NodeJS.Signals, told: Set<number>): void {
    const left = this.#tree.known();
    const pids = new Set(left.map(({ pid }) => pid));
    for (const { pid, parent } of left) {
      if (pids.has(parent) || told.has(pid)) continue;
      told.add(pid);
      trySignal(pid, signal);
    }
  }

  #instructGuard(): void {
    this.#guard.update({ ...this.#marks, seen: this.#tree.seen(), deadlineMs: this.#deadlineMs });
  }

  #spawn(settings: InstanceOptions['settings'], env: NodeJS.ProcessEnv): Promise<Failure> {
    const { command, workingDirectory: cwd } = settings;
    const mark = openMark(this.#marks.id);
    const stdio: StdioOptions = Array.from({ length: MARK_DESCRIPTOR + 1 }, (_, at) =>
      at <= 2 ? 'inherit' : at === MARK_DESCRIPTOR && mark !== undefined ? mark : 'ignore',
    );
    return new Promise<Failure>((resolve, reject) => {
      // In a session of its own, it gets the terminal's Ctrl-C only after its requests have ended.
      this.#child = spawn(command[0], command.slice(1), { cwd, env, stdio, detached: true });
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

function trySignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It has just ended, or it is another user's.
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

import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process';
import * as fs from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { sleep } from '@bellwether/basics';
import { stopThread } from '@bellwether/folder';
import type { Failure } from '../decisions/events.ts';
import { PROCESS_LIMITS } from '../limits.ts';
import type { RunSettings } from '../settings.ts';
import { environmentOf, failureOfSpawn } from './command.ts';
import { Guard, monotonicMs, type Order } from './guard.ts';
import { asFirstVictim, leavingOneCpu, lowerPriority } from './precedence.ts';
import { processTable } from './process-table.ts';
import { MARK_DESCRIPTOR, type Member, processTree, type TreeMarks } from './process-tree.ts';
import { treeControl } from './tree-control.ts';
import { type Work, workOf } from './work.ts';

const END_POLL_MS = 5;

export interface InstanceOptions {
  readonly settings: Pick<RunSettings, 'command' | 'workingDirectory' | 'ports'>;
  /** From `newRunId`. */
  readonly id: string;
  readonly variables: NodeJS.ProcessEnv;
  /** The time on `monotonicMs` at which it is frozen, unless `renew` moves that. */
  readonly deadlineMs: number | undefined;
  /** Called when its first process has ended, or could not be started. */
  readonly onFailed: (failure: Failure) => void;
}

/** One start of the program: its process tree, and the guard of that tree. */
export class Instance {
  readonly #table = processTable(fs);
  readonly #tree = processTree(this.#table);
  readonly #control = treeControl(this.#table, this.#tree, stopThread);
  readonly #onFailed: (failure: Failure) => void;
  readonly #exited: Promise<void>;
  #guard: Guard;
  #marks: TreeMarks;
  #child: ChildProcess | undefined;
  #deadlineMs: number | undefined;
  #frozenSinceMs: number | undefined;
  /** The length of the earlier freezes. */
  #frozenMs = 0;
  /** The guard may have come first, so it is not known which processes were stopped before. */
  #hasGuardStopped = false;
  #mayContinue = true;
  #isPaused = false;
  #isKilled = false;

  constructor({ settings, id, variables, deadlineMs, onFailed }: InstanceOptions) {
    this.#marks = { id, descriptor: MARK_DESCRIPTOR, supervisor: process.pid };
    this.#deadlineMs = deadlineMs;
    this.#onFailed = onFailed;
    // The guard comes first, so that the program is never without one.
    this.#guard = this.#newGuard();
    const environment = environmentOf(settings, { ...variables, BELLWETHER_RUN_ID: id });
    this.#exited = this.#spawn(settings, environment).then(onFailed);
    this.#marks = { ...this.#marks, leader: this.#child?.pid };
    this.renew(deadlineMs);
    if (this.pid !== undefined) lowerPriority(this.pid, () => this.#members());
  }

  get pid(): number | undefined {
    return this.#marks.leader;
  }

  /** True from a deadline that has passed until `thaw`. */
  get isOverdue(): boolean {
    return monotonicMs() >= (this.#deadlineMs ?? Infinity);
  }

  /** A clock that stands still while it is overdue. */
  get nowMs(): number {
    const nowMs = this.#frozenSinceMs ?? Math.min(monotonicMs(), this.#deadlineMs ?? Infinity);
    return nowMs - this.#frozenMs;
  }

  /** True if a signal that is not this supervisor's has stopped a process of the latest `pids`. */
  get isStopped(): boolean {
    const isStopped = this.#tree.known().some(({ state }) => state === 'T');
    return isStopped && !this.#isPaused && !this.isOverdue;
  }

  /** The same as `pids`, but without a scan while no process of the machine has begun or ended. */
  get currentPids(): readonly number[] {
    return pidsOf(this.#tree.current(this.#marks));
  }

  /** The work of its processes so far. */
  get work(): Work {
    return workOf(this.#table, this.currentPids);
  }

  pids(): readonly number[] {
    return pidsOf(this.#members());
  }

  /** Freezes it if this deadline or an earlier one has passed. */
  renew(deadlineMs: number | undefined): void {
    const oldMs = this.#deadlineMs ?? Infinity;
    if (!this.isOverdue) this.#deadlineMs = deadlineMs;
    if (this.isOverdue && !this.#isKilled) {
      const sinceMs = Math.min(monotonicMs(), oldMs);
      const isFrozen =
        this.#mayContinue && this.#control.stop(this.#marks, PROCESS_LIMITS.freezeMs);
      if (this.#frozenSinceMs === undefined) this.#hasGuardStopped ||= monotonicMs() >= oldMs;
      this.#frozenSinceMs ??= sinceMs;
      if (!isFrozen) this.kill();
    }
    this.#guard.update(this.#order);
  }

  /** Lets a frozen program continue, under a new lease. Returns false if it has to be killed. */
  thaw(deadlineMs: number | undefined): boolean {
    this.renew(0);
    if (this.#isKilled) return false;
    const old = this.#guard;
    this.#frozenMs += monotonicMs() - this.#frozenSinceMs!;
    this.#frozenSinceMs = undefined;
    this.#deadlineMs = deadlineMs;
    // Until it has read a new deadline, the old guard would kill processes that continue.
    this.#guard = this.#newGuard();
    old.dismiss();
    this.#continue();
    return true;
  }

  /** From now on, it is killed at its deadline. */
  forbidFreeze(): void {
    this.#mayContinue = false;
    this.renew(this.#deadlineMs);
  }

  /** Signals only the first process, as `systemctl reload` and `docker kill` do. */
  forward(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  /** Its processes run none of their own code until `resume`. */
  pause(): void {
    const leftMs = (this.#deadlineMs ?? Infinity) - monotonicMs();
    this.#isPaused = true;
    this.#control.stop(this.#marks, Math.min(PROCESS_LIMITS.pauseMs, leftMs / 2));
  }

  resume(): void {
    this.#isPaused = false;
    this.#continue();
  }

  kill(): void {
    this.#isKilled = true;
    this.#control.kill(this.#marks);
  }

  /**
   * Signals the first process, and each other one when it has lost its parent. So a program can let
   * its children finish, none gets the signal twice, and a shell that dies of it hides nothing.
   * Resolves when no process is left, with an exit code that is 0 if the signal itself has ended it.
   * One that is overdue is killed without running again.
   */
  async stop(signal: NodeJS.Signals): Promise<number> {
    this.#members();
    this.forbidFreeze();
    this.resume();
    if (!this.#isKilled) this.forward(signal);
    if (!this.#isKilled && this.isStopped) this.#control.resume('all');
    await this.#exited;
    const told = new Set<number>();
    for (let count = 0; ;) {
      if (count === 0 || this.#tree.known().length < count) count = this.#members().length;
      if (count === 0) break;
      if (this.#isKilled) this.kill();
      else this.#signalOrphans(signal, told);
      await sleep(this.#isKilled ? 10 * END_POLL_MS : END_POLL_MS);
    }
    // A hidden process cannot be told from the zombies in its group.
    if (this.#table.mayHide) this.kill();
    this.#guard.dismiss();
    const { exitCode = 0, signalCode = null } = this.#child ?? {};
    return signalCode === signal ? 0 : codeOf(exitCode, signalCode);
  }

  #continue(): void {
    if (this.#isPaused || this.#isKilled || this.isOverdue) return;
    this.#control.resume(this.#hasGuardStopped ? 'all' : 'own');
    this.#hasGuardStopped = false;
  }

  #members(): readonly Member[] {
    const members = this.#tree.find(this.#marks);
    this.#guard.update(this.#order);
    return members;
  }

  #signalOrphans(signal: NodeJS.Signals, told: Set<number>): void {
    const left = this.#tree.known();
    const pids = new Set(left.map(({ pid }) => pid));
    for (const { pid, parent } of left) {
      if (pids.has(parent) || told.has(pid)) continue;
      told.add(pid);
      this.#table.signal(pid, signal);
    }
  }

  get #order(): Order {
    const [seen, deadlineMs, mayContinue] = [
      this.#tree.seen(),
      this.#deadlineMs,
      this.#mayContinue,
    ];
    return { ...this.#marks, seen, deadlineMs, mayContinue };
  }

  #newGuard(): Guard {
    return new Guard(this.#order, (reason) => {
      this.kill();
      this.#onFailed({
        message: `was killed, because its guard cannot run: ${reason}`,
        exitCode: 1,
      });
    });
  }

  #spawn(settings: InstanceOptions['settings'], env: NodeJS.ProcessEnv): Promise<Failure> {
    const { command, workingDirectory: cwd } = settings;
    const mark = openMark(this.#marks.id);
    const stdio: StdioOptions = Array.from({ length: MARK_DESCRIPTOR + 1 }, (_, at) =>
      at <= 2 ? 'inherit' : at === MARK_DESCRIPTOR && mark !== undefined ? mark : 'ignore',
    );
    return new Promise<Failure>((resolve, reject) => {
      // In a session of its own, it gets the terminal's Ctrl-C only after its requests have ended.
      const options = { cwd, env, stdio, detached: true };
      this.#child = asFirstVictim(() =>
        leavingOneCpu(() => spawn(command[0], command.slice(1), options)),
      );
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

const pidsOf = (members: readonly Member[]): readonly number[] =>
  members.map(({ pid }) => pid).filter((pid) => pid > 0);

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

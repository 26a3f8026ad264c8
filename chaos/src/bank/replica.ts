import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FailingDisk, type Network } from '@bellwether/testbed';
import type { ReplicaSettings, Reply, Tasks } from './replica-process.ts';

const PROGRAM = fileURLToPath(new URL('replica-process.js', import.meta.url));
const DISK_BYTES = 128 * 1024 * 1024;
/** A frozen replica does not time out by itself. */
const CALL_MS_MAX = 6_000;
const STOP_MS_MAX = 20_000;
/** The errors that a fault may cause. */
const EXPECTED = new Set(['TIMED_OUT', 'STOPPED', 'OUTCOME_UNKNOWN']);

/** The result of a call that has none. It may have taken effect. */
export const UNKNOWN = Symbol('unknown');

export interface ReplicaOptions extends Omit<ReplicaSettings, 'dataDir'> {
  /** The directory for the log of its output. */
  readonly directory: string;
  /** The directory in which its disk is mounted. */
  readonly disks: string;
  readonly network: Network;
  readonly onProblem: (text: string) => void;
}

/** A replica process with its own network and an ext4 disk that can lose power. */
export class Replica {
  readonly id: number;
  /** False while the process is down or still opening the database. */
  isOpen = false;
  readonly #options: ReplicaOptions;
  readonly #mount: string;
  readonly #disk: FailingDisk;
  readonly #waiting = new Map<number, (result: unknown) => void>();
  #child: ChildProcess | undefined;
  #isEnding = false;
  #calls = 0;

  constructor(options: ReplicaOptions) {
    this.id = options.id;
    this.#options = options;
    this.#mount = join(options.disks, String(this.id));
    mkdirSync(this.#mount);
    this.#disk = new FailingDisk(this.#mount, DISK_BYTES);
  }

  start(): void {
    const { directory, disks: _disks, network, onProblem, ...node } = this.#options;
    const settings: ReplicaSettings = { ...node, dataDir: join(this.#mount, 'data') };
    const command = [process.execPath, PROGRAM, JSON.stringify(settings)] as const;
    const [program, ...args] = network.commandOn(this.id, command);
    const log = openSync(join(directory, `replica-${this.id}.log`), 'a');
    const child = spawn(program, args, { stdio: ['ignore', log, log, 'ipc'] });
    closeSync(log);
    this.#child = child;
    this.#isEnding = false;
    child.on('message', (reply: Reply | 'open') => this.#onReply(reply));
    child.on('exit', (code, signal) => {
      if (!this.#isEnding) onProblem(`replica ${this.id} exited by itself with ${signal ?? code}`);
      this.#child = undefined;
      this.isOpen = false;
      for (const settle of this.#waiting.values()) settle(UNKNOWN);
    });
  }

  call<Task extends keyof Tasks>(
    task: Task,
    ...args: Parameters<Tasks[Task]>
  ): Promise<Awaited<ReturnType<Tasks[Task]>> | typeof UNKNOWN> {
    if (!this.isOpen) return Promise.resolve(UNKNOWN);
    const id = (this.#calls += 1);
    this.#child?.send([id, task, ...args], () => undefined);
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.#waiting.get(id)?.(UNKNOWN), CALL_MS_MAX);
      this.#waiting.set(id, (result) => {
        clearTimeout(timer);
        this.#waiting.delete(id);
        resolve(result as never);
      });
    });
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child?.kill(signal);
  }

  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    this.#isEnding = true;
    child.kill(signal);
    const timer = setTimeout(() => {
      this.#options.onProblem(`replica ${this.id} did not stop`);
      child.kill('SIGKILL');
    }, STOP_MS_MAX);
    await once(child, 'exit');
    clearTimeout(timer);
  }

  /** Discards everything that was not flushed. The process must have ended. */
  losePower(): void {
    this.#disk.losePower();
  }

  wipe(): void {
    rmSync(join(this.#mount, 'data'), { recursive: true, force: true });
  }

  /** Fills the disk, and returns the function that frees the space. */
  fillDisk(): () => void {
    const ballast = join(this.#mount, 'ballast');
    const { bfree, bsize } = statfsSync(this.#mount);
    // It fails when the disk is full, and keeps what it has allocated.
    spawnSync('fallocate', ['--length', String(bfree * bsize), ballast]);
    return () => rmSync(ballast, { force: true });
  }

  #onReply(reply: Reply | 'open'): void {
    if (reply === 'open') return void (this.isOpen = this.#child !== undefined);
    if ('code' in reply && !EXPECTED.has(String(reply.code))) {
      this.#options.onProblem(`replica ${this.id}: ${String(reply.code)}: ${reply.message}`);
    }
    this.#waiting.get(reply.id)?.('message' in reply ? UNKNOWN : reply.result);
  }
}

import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FailingDisk, type Network, Replica } from '@bellwether/testbed';
import type { TaskError } from '@bellwether/testbed/tasks';
import type { ReplicaSettings, Tasks } from './replica-process.ts';

const PROGRAM = fileURLToPath(new URL('replica-process.js', import.meta.url));
const DISK_BYTES = 128 * 1024 * 1024;
/** A frozen replica does not time out by itself. */
const CALL_MS_MAX = 6_000;
const STOP_MS_MAX = 20_000;
/** The errors that a fault may cause. */
const EXPECTED = new Set(['TIMED_OUT', 'STOPPED', 'OUTCOME_UNKNOWN', 'EXITED']);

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
export class BankReplica extends Replica<Tasks> {
  readonly id: number;
  /** False while the process is down or still opening the database. */
  isOpen = false;
  readonly #onProblem: ReplicaOptions['onProblem'];
  readonly #mount: string;
  readonly #disk: FailingDisk;

  constructor({ directory, disks, network, onProblem, ...node }: ReplicaOptions) {
    const { id } = node;
    const mount = join(disks, String(id));
    const settings: ReplicaSettings = { ...node, dataDir: join(mount, 'data') };
    super(network.commandOn(id, [process.execPath, PROGRAM, JSON.stringify(settings)]), {
      name: `replica ${id}`,
      outputTo: { file: join(directory, `replica-${id}.log`) },
      stopMsMax: STOP_MS_MAX,
      onProblem,
    });
    this.id = id;
    this.#onProblem = onProblem;
    this.#mount = mount;
    mkdirSync(this.#mount);
    this.#disk = new FailingDisk(this.#mount, DISK_BYTES);
  }

  override start(): void {
    super.start();
    // It serves tasks once the database is open.
    this.ask('leaderId').then(() => (this.isOpen = this.isRunning), this.#onError);
  }

  /** Like `ask`, but a call that fails or takes too long has the result UNKNOWN. */
  call<Task extends keyof Tasks>(
    task: Task,
    ...args: Parameters<Tasks[Task]>
  ): Promise<Awaited<ReturnType<Tasks[Task]>> | typeof UNKNOWN> {
    if (!this.isOpen) return Promise.resolve(UNKNOWN);
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, CALL_MS_MAX, UNKNOWN);
      const result = this.ask(task, ...args).catch(this.#onError);
      void result.then(resolve).finally(() => clearTimeout(timer));
    });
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

  protected override onExit(): void {
    this.isOpen = false;
    super.onExit();
  }

  readonly #onError = ({ code, message }: TaskError): typeof UNKNOWN => {
    if (!EXPECTED.has(String(code))) this.#onProblem(`${this.name}: ${String(code)}: ${message}`);
    return UNKNOWN;
  };
}

import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ConsensusMember } from '@bellwether/cluster';
import { findFreePorts } from '@bellwether/testbed';
import { NODES } from '../limits.ts';
import type { Tasks } from './replica-process.ts';

/** One replica, which can be killed and started again. */
export class Replica {
  readonly id: number;
  readonly dataDir: string;
  readonly #peers: readonly ConsensusMember[];
  readonly #waiting = new Map<number, (result: never) => void>();
  #child: ChildProcess | undefined;
  #requests = 0;

  constructor(id: number, peers: readonly ConsensusMember[], directory: string) {
    this.id = id;
    this.#peers = peers;
    this.dataDir = join(directory, String(id));
  }

  get pid(): number {
    return this.#child!.pid!;
  }

  start(): Promise<void> {
    // Node.js would parse the extra certificates at every start.
    const env = { ...process.env, NODE_ENV: 'production', NODE_EXTRA_CA_CERTS: '' };
    const child = fork(new URL('replica-process.js', import.meta.url), { env });
    this.#child = child;
    child.on('message', ([id, result]: [number, never]) => this.#waiting.get(id)?.(result));
    child.on('exit', () => {
      if (!child.killed) throw new Error(`replica ${this.id} has exited`);
    });
    return this.ask('open', { id: this.id, peers: this.#peers, dataDir: this.dataDir });
  }

  ask<Task extends keyof Tasks>(
    task: Task,
    ...argument: Parameters<Tasks[Task]>
  ): Promise<Awaited<ReturnType<Tasks[Task]>>> {
    const id = (this.#requests += 1);
    this.#child!.send([id, task, ...argument]);
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit');
  }
}

/** Three replicas on loopback, with a temporary directory. */
export class Replicas {
  readonly directory: string;
  readonly all: readonly Replica[];

  private constructor(directory: string, ports: readonly number[]) {
    const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
    this.directory = directory;
    this.all = peers.map(({ id }) => new Replica(id, peers, directory));
  }

  /** Runs `work` on a new cluster, and then removes it. */
  static async with<T>(parent: string, work: (replicas: Replicas) => Promise<T>): Promise<T> {
    const directory = mkdtempSync(join(parent, 'bellwether-bench-'));
    const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
    process.on('exit', remove);
    const replicas = new Replicas(directory, await findFreePorts(NODES));
    try {
      await Promise.all(replicas.all.map((replica) => replica.start()));
      return await work(replicas);
    } finally {
      await Promise.all(replicas.all.map((replica) => replica.kill()));
      remove();
    }
  }

  /** Resolves once all have caught up. */
  async leaderFirst(): Promise<readonly [Replica, Replica, Replica]> {
    const [leaderId] = await Promise.all(this.all.map((replica) => replica.ask('leaderId')));
    const isLeader = ({ id }: Replica): number => Number(id === leaderId);
    return this.all.toSorted((a, b) => isLeader(b) - isLeader(a)) as [Replica, Replica, Replica];
  }
}

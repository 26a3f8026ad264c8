import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConsensusMember } from '@bellwether/cluster';
import { findFreePorts } from '@bellwether/testbed';
import type { Build } from '../checkout.ts';
import type { Tasks } from './host-process.ts';

export const IDS = [1, 2, 3];
const POLL_MS = 100;
const SPREAD_MS_MAX = 60_000;

/** Three processes with the same groups. */
export class Hosts {
  readonly #directory = mkdtempSync(join(tmpdir(), 'bellwether-bench-'));
  readonly #children = new Map<number, ChildProcess>();
  readonly #peers: readonly ConsensusMember[];
  readonly #count: number;
  readonly #script: string;

  private constructor(script: string, ports: readonly number[], count: number) {
    this.#peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
    this.#count = count;
    this.#script = script;
  }

  /** Calls `use` once all groups serve and their leaders are balanced, then cleans up. */
  static async with<T>(
    { script }: Build,
    count: number,
    use: (hosts: Hosts) => Promise<T>,
  ): Promise<T> {
    const hosts = new Hosts(script, await findFreePorts(IDS.length), count);
    try {
      await Promise.all(IDS.map((id) => hosts.start(id)));
      await hosts.untilSpread();
      return await use(hosts);
    } finally {
      await Promise.all(IDS.map((id) => hosts.kill(id)));
      rmSync(hosts.#directory, { recursive: true, force: true });
    }
  }

  get pids(): number[] {
    return [...this.#children.values()].map(({ pid }) => pid ?? NaN);
  }

  async start(id: number): Promise<void> {
    const env = { ...process.env, NODE_ENV: 'production' };
    const child = fork(this.#script, { serialization: 'advanced', env });
    child.on('exit', () => child.killed || child.emit('error', new Error(`node ${id} has ended`)));
    this.#children.set(id, child);
    const options = { id, peers: this.#peers, dataDir: join(this.#directory, String(id)) };
    await this.ask(id, 'start', { options, count: this.#count });
  }

  async kill(id: number): Promise<void> {
    const child = this.#children.get(id);
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
  }

  /** Runs a task on a node. Each node runs one at a time. */
  async ask<Task extends keyof Tasks>(
    id: number,
    task: Task,
    ...argument: Parameters<Tasks[Task]>
  ): Promise<Awaited<ReturnType<Tasks[Task]>>> {
    const child = this.#children.get(id)!;
    child.send([task, ...argument]);
    const [answer] = (await once(child, 'message')) as [{ result: never }];
    return answer.result;
  }

  /**
   * Waits until the nodes' leader counts differ by at most one, and returns each group's leader.
   */
  async untilSpread(): Promise<number[]> {
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      const leaders = await this.ask(1, 'leaders');
      const counts = IDS.map((id) => leaders.filter((leader) => leader === id).length);
      if (!leaders.includes(0) && Math.max(...counts) - Math.min(...counts) < 2) return leaders;
      if (waitedMs > SPREAD_MS_MAX) throw new Error(`the nodes lead ${counts.join(', ')} groups`);
      await sleep(POLL_MS);
    }
  }
}

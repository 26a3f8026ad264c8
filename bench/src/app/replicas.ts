import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { askMode, findFreePortBlock } from '@bellwether/testbed';
import { builtFile, checkoutsWith } from '../checkout.ts';
import { NODES } from '../limits.ts';
import type { Tasks } from './replica-process.ts';

/** For discovery, the consensus and clients. The last only tells the benchmark who leads. */
const PORTS_EACH = 3;
const WAIT_MS_MAX = 60_000;

type Answer<Task extends keyof Tasks> = Awaited<ReturnType<Tasks[Task]>>;

/** A process that calls `joinCluster`. */
export class Replica {
  readonly process: ChildProcess;
  readonly port: number;
  readonly #waiting = new Map<number, (answer: { result: never; error?: string }) => void>();
  #nextId = 0;

  constructor(port: number) {
    const library = builtFile(checkoutsWith(undefined)[0]!, 'packages/bellwether/dist/index.js');
    const env = { ...process.env, NODE_ENV: 'production' };
    this.port = port;
    this.process = tracked(
      fork(new URL('replica-process.js', import.meta.url), [library], { env }),
    );
    this.process.on('message', (answer: { id: number; result: never }) => {
      this.#waiting.get(answer.id)?.(answer);
      this.#waiting.delete(answer.id);
    });
    this.process.on('exit', () => {
      const answer = { result: undefined as never, error: 'the replica has ended' };
      for (const settle of this.#waiting.values()) settle(answer);
    });
  }

  ask<Task extends keyof Tasks>(
    task: Task,
    ...argument: Parameters<Tasks[Task]>
  ): Promise<Answer<Task>> {
    const id = this.#nextId++;
    this.process.send([id, task, ...argument]);
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, ({ result, error }) =>
        error === undefined ? resolve(result) : reject(new Error(`${task}: ${error}`)),
      );
    });
  }

  mode(): Promise<string | undefined> {
    return askMode(`127.0.0.1:${this.port + 2}`);
  }
}

/** Three voting replicas: the leader, then the followers. */
export type Voters = readonly [Replica, Replica, Replica];

/** Runs `body` on a new cluster with a secret, no disks and default settings. */
export async function withReplicas<Result>(
  body: (voters: Voters) => Promise<Result>,
): Promise<Result> {
  const first = await findFreePortBlock(NODES * PORTS_EACH);
  const replicas = Array.from({ length: NODES }, (_, at) => new Replica(first + at * PORTS_EACH));
  const discovery = replicas.map(({ port }) => `127.0.0.1:${port}`);
  const shared = { discovery, secret: randomBytes(24).toString('hex'), log: 'error' } as const;
  try {
    await Promise.all(
      replicas.map((one) =>
        one.ask('join', { ...shared, port: one.port, clientPort: one.port + 2 }),
      ),
    );
    return await body(await until('three replicas vote', () => votersOf(replicas)));
  } finally {
    await killAll(replicas.map((replica) => replica.process));
  }
}

async function votersOf(replicas: readonly Replica[]): Promise<Voters | undefined> {
  const modes = await Promise.all(replicas.map((replica) => replica.mode()));
  const leader = replicas.find((_, at) => modes[at] === 'leader');
  const [one, two] = replicas.filter((_, at) => modes[at] === 'follower');
  return leader && one && two && [leader, one, two];
}

/** Polls until `find` returns something. */
export async function until<Found>(
  what: string,
  find: () => Promise<Found | undefined | false>,
): Promise<Found> {
  for (const endMs = performance.now() + WAIT_MS_MAX; performance.now() < endMs; await sleep(20)) {
    const found = await find();
    if (found !== undefined && found !== false) return found;
  }
  throw new Error(`timed out waiting until ${what}`);
}

const running = new Set<ChildProcess>();
process.on('exit', () => running.forEach((child) => child.kill('SIGKILL')));

/** Makes sure that the process ends with the benchmark, even if it is frozen. */
export function tracked<Child extends ChildProcess>(child: Child): Child {
  running.add(child);
  return child.on('exit', () => running.delete(child));
}

export async function killAll(children: readonly ChildProcess[]): Promise<void> {
  const killed = children.filter((child) => running.has(child) && child.kill('SIGKILL'));
  await Promise.all(killed.map((child) => once(child, 'exit')));
}

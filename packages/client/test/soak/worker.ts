// A process that runs some of the clients. `main.ts` starts it and controls it by messages.
import { setTimeout as sleep } from 'node:timers/promises';
import { TaskChannel } from '@bellwether/testbed/tasks';
import type { Judge } from '../../src/testing/judge.ts';
import { Player } from '../../src/testing/player.ts';
import { CutRuntime } from '../servers/cut-runtime.ts';
import { seededRandom } from './random.ts';

const JUDGED = [
  'now',
  'claim',
  'leave',
  'count',
  'put',
  'complete',
  'barrier',
  'passed',
] as const satisfies readonly (keyof Judge)[];

export interface WorkerOptions {
  readonly servers: string;
  /** Indexes of its clients. */
  readonly indexes: readonly number[];
  readonly clients: number;
  readonly sessionTimeoutMs: number;
  readonly pauseMs: number;
  readonly seed: number;
}

/** A worker's resource usage after a garbage collection. */
export interface WorkerReport {
  readonly heapBytes: number;
  /** Counts of sockets, timers and other resources, by type. */
  readonly resources: Readonly<Record<string, number>>;
  readonly watches: number;
  readonly pendingRequests: number;
  readonly listeners: number;
  readonly sessions: number;
}

interface Played {
  readonly player: Player;
  readonly runtime: CutRuntime;
}

let played: readonly Played[] = [];
const players = (): Player[] => played.map(({ player }) => player);

const judge = Object.fromEntries(
  JUDGED.map((method) => [method, (...args: []) => main.ask(method, ...args)]),
) as unknown as Judge;

function play({ indexes, seed, ...common }: WorkerOptions): void {
  played = indexes.map((index) => {
    const runtime = new CutRuntime();
    const random = seededRandom(seed * 1_000 + index);
    return { player: new Player({ ...common, index, judge, runtime, random }), runtime };
  });
  for (const { player } of played) player.play();
}

async function report(): Promise<WorkerReport> {
  await sleep(200);
  globalThis.gc?.();
  const resources: Record<string, number> = {};
  for (const kind of process.getActiveResourcesInfo()) resources[kind] = (resources[kind] ?? 0) + 1;
  const clients = played.map(({ player }) => player.client);
  const sum = (count: (client: Player['client']) => number): number =>
    clients.reduce((total, client) => total + count(client), 0);
  return {
    heapBytes: process.memoryUsage().heapUsed,
    resources,
    watches: sum(({ watchCount }) => watchCount),
    pendingRequests: sum(({ pendingRequests }) => pendingRequests),
    listeners: sum((client) => client.listenerCount('state') + client.listenerCount('closed')),
    sessions: sum(({ sessionNumber }) => sessionNumber),
  };
}

const TASKS = {
  play,
  report,
  cut: (index: number) => played[index]?.runtime.cut(),
  heal: (index: number) => played[index]?.runtime.heal(),
  /** Steps by client and role. */
  progress: () => players().map(({ progress }) => [...progress]),
  problems: () => players().flatMap(({ problems }) => problems),
  settle: async (withinMs: number) =>
    (await Promise.all(players().map((player) => player.settle(withinMs)))).flat(),
  /** Stops the roles, but keeps the clients open. */
  rest: () => Promise.all(players().map((player) => player.rest())),
  /** Closes the clients, after which the process must exit on its own. */
  async close(): Promise<void> {
    await Promise.all(players().map(({ client }) => client.close()));
    // Only this channel may still keep the process alive.
    setImmediate(() => process.disconnect!());
  },
};

export type Tasks = typeof TASKS;

const main = new TaskChannel<Judge>(process, TASKS);
process.on('disconnect', () => {
  // The main process has exited.
  if (played.some(({ player }) => player.client.state !== 'closed')) process.exit(1);
});

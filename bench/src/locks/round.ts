import { tmpdir } from 'node:os';
import { Ensemble, LOOPBACK } from '../ensemble.ts';
import { say } from '../program.ts';
import { whole } from '../table.ts';
import { measureContest, type ContestResult } from './contest.ts';
import type { Rival } from './coordination.ts';
import { measureTask, TASKS } from './tasks.ts';

const CLIENTS = 10;

export const LOADS = TASKS.flatMap((task) =>
  [1, 100].map((width) => ({ task, width, name: `${task}, ${width} at a time` })),
);

type Speed = readonly [perSecond: number, p50Us: number, p99Us: number];

export interface Round extends ContestResult {
  /** One for each of LOADS. */
  readonly speeds: readonly Speed[];
}

/** Runs every load on a new cluster, then kills its leader. */
export async function measureRound(rival: Rival, seconds: number): Promise<Round> {
  const { name, version } = rival.system;
  say(`starting ${name} ${version}`);
  const ensemble = await Ensemble.start(rival.system, tmpdir(), LOOPBACK, rival.servers);
  const clients = await Promise.all(
    Array.from({ length: CLIENTS }, () => rival.connect(ensemble.hosts)),
  );
  try {
    for (const task of TASKS) await measureTask(clients, task, CLIENTS, seconds);
    const speeds: Speed[] = [];
    for (const load of LOADS) {
      const { perSecond, latencies } = await measureTask(clients, load.task, load.width, seconds);
      speeds.push([perSecond, latencies.percentileUs(0.5), latencies.percentileUs(0.99)]);
      say(`${name}, ${load.name}: ${whole(perSecond)} per second`);
    }
    const leader = await ensemble.leaderPosition();
    if (leader === undefined) throw new Error(`${name} has no leader`);
    say(`${name} loses its leader`);
    return {
      speeds,
      ...(await measureContest(clients, () => ensemble.servers[leader]!.signal('SIGKILL'))),
    };
  } finally {
    for (const client of clients) await client.close();
    await ensemble.stop();
  }
}

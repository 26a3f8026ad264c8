import { setTimeout as sleep } from 'node:timers/promises';
import { FAULTS, type FaultName, type Stage } from '../failover/faults.ts';
import { type RoundResult, runRound } from '../failover/round.ts';
import { SETTLE_MS } from '../limits.ts';
import { writesBesideDashboards } from './dashboards.ts';
import { memoryMb, restartMs, writesBesideSnapshots } from './measure.ts';

/** One round on a filled cluster. */
interface Round extends Stage {
  readonly number: number;
  readonly leader: number;
  readonly follower: number;
  readonly seconds: number;
}

/** A measurement, which returns one figure per column. */
export interface Case {
  readonly name: string;
  readonly columns: readonly string[];
  readonly measure: (round: Round) => Promise<readonly number[]>;
}

/** Lets the snapshots and file removals after a load finish before the next turn. */
const AFTER_WRITES_MS = 6_000;

async function inject(round: Round, name: FaultName): Promise<RoundResult> {
  const fault = FAULTS.find((each) => each.name === name)!;
  const result = await runRound(round, fault, round.number, undefined);
  const { lost, doubled } = result;
  if (lost + doubled > 0) throw new Error(`${lost} writes were lost, ${doubled} applied twice`);
  return result;
}

/** In the order in which they run, unless --only gives another. */
export const CASES: readonly Case[] = [
  {
    name: 'memory',
    columns: ['MB when filled', 'Node.js counted once'],
    measure: ({ ensemble, follower }) => Promise.resolve(memoryMb(ensemble.pids[follower]!)),
  },
  {
    name: 'restart',
    columns: ['restart, ms', 'MB when restarted'],
    measure: async ({ ensemble, follower }) => {
      const ms = await restartMs(ensemble, follower);
      await sleep(SETTLE_MS / 2);
      return [ms, memoryMb(ensemble.pids[follower]!)[0]];
    },
  },
  {
    name: 'kill',
    columns: ['killed leader, ms'],
    measure: async (round) => [(await inject(round, 'kill')).gapMs],
  },
  {
    name: 'transfer',
    columns: ['hand-over, us', 'writes waited, us'],
    measure: async (round) => {
      const { timeline, changeGapMs } = await inject(round, 'transfer');
      return [timeline?.totalMs, changeGapMs].map((ms = Number.NaN) => ms * 1_000);
    },
  },
  {
    name: 'writes',
    columns: ['single write, p99 ms', 'longest, ms'],
    measure: async ({ ensemble, leader, seconds }) => {
      const writes = await writesBesideSnapshots(ensemble.hosts[leader]!, seconds);
      await sleep(AFTER_WRITES_MS);
      return [writes.percentileUs(0.99) / 1_000, writes.maxUs / 1_000];
    },
  },
  {
    name: 'dashboards',
    columns: ['write p50, us', 'with dashboards', 'write p99, us', 'with dashboards'],
    measure: async ({ ensemble: { hosts, adminHosts }, leader, seconds }) => {
      const both = await writesBesideDashboards(hosts[leader]!, adminHosts[leader]!, seconds);
      return [0.5, 0.99].flatMap((share) => both.map((writes) => writes.percentileUs(share)));
    },
  },
];

// What the parts of the queue benchmark share.
import { createRequire } from 'node:module';
import { poll } from '@bellwether/testbed';
import { type Voters, withVoters } from '../app/replicas.ts';
import { withRedis } from '../app/rivals.ts';
import type { Checkout } from '../checkout.ts';
import { findRedis } from '../locks/redis.ts';
import { say } from '../program.ts';
import { whole } from '../table.ts';
import type { SubjectSpec } from './subjects.ts';

const WAIT_MS_MAX = 120_000;
/** Short, because a measured time includes half of it. */
const POLL_MS = 10;

export interface Settings {
  readonly against?: Checkout | undefined;
  readonly rounds: number;
  readonly roundMs: number;
  readonly backlogs: readonly number[];
}

export interface Contestant {
  readonly name: string;
  readonly spec: SubjectSpec;
  /** Its own processes, if it has any. */
  readonly voters?: Voters;
}

export function bullMqName(redisVersion: string): string {
  const { version } = createRequire(import.meta.url)('bullmq/package.json') as { version: string };
  return `BullMQ ${version}, Redis ${redisVersion}`;
}

/** Runs `body` on a new cluster. Bellwether is the first contestant. */
export function withContestants(
  body: (voters: Voters, contestants: readonly Contestant[]) => Promise<string>,
): Promise<string> {
  const ours = { name: 'Bellwether', spec: { kind: 'work' } } as const;
  const redis = findRedis();
  if ('missing' in redis) {
    say(`BullMQ is skipped: ${redis.missing}`);
    return withVoters((voters) => body(voters, [ours]));
  }
  const name = bullMqName(redis.version);
  return withRedis(({ options }) => {
    const spec = { kind: 'bullmq', port: options.port! } as const;
    return withVoters((voters) => body(voters, [ours, { name, spec }]));
  });
}

/** The order of a round, in which a different one begins each time. */
export const inTurn = <Each>(all: readonly Each[], round: number): Each[] =>
  all.map((_, turn) => all[(turn + round) % all.length]!);

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** Formats as percentages: 34, 33, 33. */
export const formatShares = (counts: readonly number[]): string =>
  counts.map((count) => whole((100 * count) / sum(counts))).join(', ');

export const countRuns = (voters: Voters): Promise<number[]> =>
  Promise.all(voters.map((it) => it.ask('countRuns')));

export async function until(what: string, isTrue: () => Promise<boolean>): Promise<void> {
  await poll(what, WAIT_MS_MAX, async () => (await isTrue()) || undefined, POLL_MS);
}

export const untilEmpty = ([, follower]: Voters): Promise<void> =>
  until('the queue is empty', async () => (await follower.ask('queueSize')) === 0);

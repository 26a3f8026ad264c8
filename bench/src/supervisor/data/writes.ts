// One small write at a time: a commit, or an append.
import { type Replica, withVoters } from '../../app/replicas.ts';
import { LatencyHistogram } from '../../histogram.ts';
import { IDLE_MS } from '../../queues/tasks.ts';
import { timeRequests } from '../load.ts';
import { describe } from './contents.ts';
import { onActive, type Replicated, withAlone } from './stores.ts';
import { addedMs, byTurns, percentileMs, type Settings, WARM_UP_MS } from './turns.ts';

export const WRITES_HEAD = [
  'one small write, ms',
  'alone: p50',
  'p99',
  'with `--data`: p50',
  'p99',
  'added',
  'a lone write',
  'added, in lone writes',
];

/** Returns a row of the table. The program alone, the cluster and lone writes take turns. */
export function measureWrite(replicated: Replicated, settings: Settings): Promise<string[]> {
  // The program alone never looks at the other files.
  return withAlone({ ...replicated.contents, files: 0 }, (alone) =>
    withVoters(
      ([, follower]) =>
        onActive(replicated, async (port) => [
          describe(replicated.contents),
          ...(await compare(alone, port, follower, settings)).map((it) => it.toFixed(2)),
        ]),
      { dataDir: 'data' },
    ),
  );
}

async function compare(
  alonePort: number,
  port: number,
  follower: Replica,
  { rounds, turnMs }: Settings,
): Promise<number[]> {
  await timeRequests(alonePort, 'POST', WARM_UP_MS);
  await timeRequests(port, 'POST', WARM_UP_MS);
  await follower.ask('writeAlone', WARM_UP_MS, 0);
  const [alone = [], ours = [], lone = []] = await byTurns(rounds, [
    () => timeRequests(alonePort, 'POST', turnMs, IDLE_MS),
    () => timeRequests(port, 'POST', turnMs, IDLE_MS),
    () => timeLoneWrites(follower, turnMs),
  ]);
  const [added, loneMs] = [addedMs(ours, alone), percentileMs(lone, 0.5)];
  const spreads = [alone, ours].flatMap((it) => [percentileMs(it, 0.5), percentileMs(it, 0.99)]);
  return [...spreads, added, loneMs, added / loneMs];
}

async function timeLoneWrites(follower: Replica, durationMs: number): Promise<LatencyHistogram> {
  const latencies = new LatencyHistogram();
  for (const ms of await follower.ask('writeAlone', durationMs)) latencies.record(ms * 1000);
  return latencies;
}

import { getHeapStatistics } from 'node:v8';
import type { ConsensusLoop } from '@bellwether/cluster/internal';
import { memoryLimits } from '../../common/memory-limits.ts';
import type { NodeReport } from '../reports/node-report.ts';
import { type Metric, type Sample, secondsOf } from './metric.ts';

const SERVICE = { process: 'service' } as const;
const CONSENSUS = { process: 'consensus' } as const;

const heap = (
  name: string,
  help: string,
  ofService: () => number,
  ofConsensus: (loop: ConsensusLoop) => number,
): Metric => ({
  name,
  type: 'gauge',
  help,
  samples: ({ status }: NodeReport) => [
    { labels: SERVICE, value: ofService() },
    ...(status?.loop ? [{ labels: CONSENSUS, value: ofConsensus(status.loop) }] : []),
  ],
});

/** No sample while the process has no free file descriptor, which Linux needs for this figure. */
function residentMemory(): readonly Sample[] {
  try {
    return [{ labels: SERVICE, value: process.memoryUsage.rss() }];
  } catch {
    return [];
  }
}

/** A node has two event loops with a heap each: its service has the state and the clients, its consensus the log. */
export const EVENT_LOOP_METRICS: readonly Metric[] = [
  {
    name: 'bellwether_event_loop_delay_seconds',
    type: 'summary',
    help: 'how late a process gets to what is due',
    samples: ({ loopDelayMs, status }) => [
      ...secondsOf(loopDelayMs.measured, SERVICE),
      ...(status?.loop ? secondsOf(status.loop.delayMs, CONSENSUS) : []),
    ],
  },
  heap(
    'bellwether_heap_bytes',
    'memory of V8 in use',
    () => getHeapStatistics().used_heap_size,
    (loop) => loop.heapBytes,
  ),
  heap(
    'bellwether_heap_max_bytes',
    'memory that V8 may use; beyond it the process ends',
    () => getHeapStatistics().heap_size_limit,
    (loop) => loop.heapBytesMax,
  ),
  {
    name: 'bellwether_memory_bytes',
    type: 'gauge',
    help: 'resident memory of the process that has the tree',
    samples: residentMemory,
  },
  {
    name: 'bellwether_memory_max_bytes',
    type: 'gauge',
    help: 'memory of the container, or else of the machine',
    samples: () => [{ labels: SERVICE, value: memoryLimits().memoryBytes }],
  },
];

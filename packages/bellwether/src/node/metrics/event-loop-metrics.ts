import { getHeapStatistics } from 'node:v8';
import { type ConsensusLoop, residentBytes } from '@bellwether/cluster/internal';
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

function residentMemory({ status }: NodeReport): readonly Sample[] {
  const [service, consensus] = [residentBytes(), status?.loop?.residentBytes];
  return [
    ...(service === undefined ? [] : [{ labels: SERVICE, value: service }]),
    ...(consensus === undefined ? [] : [{ labels: CONSENSUS, value: consensus }]),
  ];
}

/**
 * A node has two event loops, each with its own heap: the service's (state and clients) and that of
 * the consensus (log and peers).
 */
export const EVENT_LOOP_METRICS: readonly Metric[] = [
  {
    name: 'bellwether_event_loop_delay_seconds',
    type: 'summary',
    help: 'delay of the event loop',
    samples: ({ loopDelayMs, status }) => [
      ...secondsOf(loopDelayMs.measured, SERVICE),
      ...(status?.loop ? secondsOf(status.loop.delayMs, CONSENSUS) : []),
    ],
  },
  heap(
    'bellwether_heap_bytes',
    'V8 heap in use',
    () => getHeapStatistics().used_heap_size,
    (loop) => loop.heapBytes,
  ),
  heap(
    'bellwether_heap_max_bytes',
    'V8 heap limit; the process exits beyond it',
    () => getHeapStatistics().heap_size_limit,
    (loop) => loop.heapBytesMax,
  ),
  {
    name: 'bellwether_memory_bytes',
    type: 'gauge',
    help: 'resident memory of each process',
    samples: residentMemory,
  },
  {
    name: 'bellwether_memory_max_bytes',
    type: 'gauge',
    help: 'memory of the container, or else of the machine',
    samples: () => [{ labels: SERVICE, value: memoryLimits().memoryBytes }],
  },
];

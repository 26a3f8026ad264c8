import type { HeapSpaceInfo } from 'node:v8';
import { openFileCount, openFileLimit } from '../reports/open-files.ts';
import type { Collections } from './collections.ts';
import { counter, gauge, type Metric, type Sample } from './metric.ts';
import { processFigures } from './process-figures.ts';

type Figures = ReturnType<typeof processFigures>;

const memory = (
  name: string,
  help: string,
  ofHeap: (figures: Figures) => number,
  ofRest: (figures: Figures) => number,
): Metric => ({
  name,
  type: 'gauge',
  help,
  samples: (report) => {
    const figures = processFigures(report);
    return [
      { labels: { area: 'heap' }, value: ofHeap(figures) },
      { labels: { area: 'nonheap' }, value: ofRest(figures) },
    ];
  },
});

const ofSystem = (
  name: string,
  help: string,
  of: (system: NonNullable<Figures['system']>) => number,
): Metric =>
  gauge(name, help, (report) => {
    const { system } = processFigures(report);
    return system && of(system);
  });

/** The parts of V8's heap, by V8's names. */
const pool = (name: string, help: string, of: (space: HeapSpaceInfo) => number): Metric => ({
  name,
  type: 'gauge',
  help,
  samples: (report) =>
    processFigures(report).spaces.map((space) => ({
      labels: { pool: space.space_name },
      value: of(space),
    })),
});

/** -1: no limit, as in Java. */
const NO_LIMIT = -1;
const startedSeconds = Date.now() / 1000 - process.uptime();

/**
 * Process metrics under the `jvm_` names that ZooKeeper's alerts and dashboards use, so that those
 * work unchanged.
 */
export const processMetrics = (collections: Collections): readonly Metric[] => [
  memory(
    'jvm_memory_bytes_used',
    'memory in use, in the V8 heap and outside it',
    (figures) => figures.heapUsed,
    (figures) => figures.external,
  ),
  memory(
    'jvm_memory_bytes_committed',
    'committed memory',
    (figures) => figures.heapCommitted,
    (figures) => figures.external,
  ),
  memory(
    'jvm_memory_bytes_max',
    'memory limit; -1: none',
    (figures) => figures.heapMax,
    () => NO_LIMIT,
  ),
  pool('jvm_memory_pool_bytes_used', 'memory in use in a heap space', (s) => s.space_used_size),
  pool('jvm_memory_pool_bytes_committed', 'memory committed to a heap space', (s) => s.space_size),
  pool('jvm_memory_pool_bytes_max', 'always -1: only the whole heap has a limit', () => NO_LIMIT),
  {
    name: 'jvm_gc_collection_seconds',
    type: 'summary',
    help: 'garbage collections: minor, major, and the steps of major ones',
    samples: () =>
      Object.entries(collections.counts).flatMap(([gc, { count, ms }]): readonly Sample[] => [
        { suffix: '_count', labels: { gc }, value: count },
        { suffix: '_sum', labels: { gc }, value: ms / 1000 },
      ]),
  },
  ofSystem('jvm_threads_current', 'threads', ({ threads }) => threads),
  ofSystem('jvm_threads_peak', 'threads', ({ threads }) => threads),
  ofSystem(
    'jvm_threads_daemon',
    'threads other than the main thread',
    ({ threads }) => threads - 1,
  ),
  gauge('jvm_threads_deadlocked', 'always 0: not applicable', () => 0),
  counter('process_cpu_seconds_total', 'CPU time of the service process', () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  }),
  gauge(
    'process_start_time_seconds',
    'start time of the process, in seconds since 1970',
    () => startedSeconds,
  ),
  ofSystem('process_resident_memory_bytes', 'resident memory', ({ resident }) => resident),
  ofSystem('process_virtual_memory_bytes', 'address space', (system) => system.virtual),
  gauge('process_open_fds', 'open file descriptors', openFileCount),
  gauge('process_max_fds', 'limit on open file descriptors', openFileLimit),
];

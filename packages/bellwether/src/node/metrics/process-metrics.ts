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
 * This process, by the names that alerts and boards for ZooKeeper ask for: `jvm_` though there is no JVM, so that
 * they work as they are.
 */
export const processMetrics = (collections: Collections): readonly Metric[] => [
  memory(
    'jvm_memory_bytes_used',
    'memory in use, of V8 and outside of it',
    (figures) => figures.heapUsed,
    (figures) => figures.external,
  ),
  memory(
    'jvm_memory_bytes_committed',
    'memory taken from the system',
    (figures) => figures.heapCommitted,
    (figures) => figures.external,
  ),
  memory(
    'jvm_memory_bytes_max',
    'memory that may be used; -1: no limit',
    (figures) => figures.heapMax,
    () => NO_LIMIT,
  ),
  pool('jvm_memory_pool_bytes_used', 'of a part of the heap, in use', (s) => s.space_used_size),
  pool('jvm_memory_pool_bytes_committed', 'taken from the system', (s) => s.space_size),
  pool('jvm_memory_pool_bytes_max', 'there is a limit for all parts together', () => NO_LIMIT),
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
  ofSystem('jvm_threads_daemon', 'threads but for the main one', ({ threads }) => threads - 1),
  gauge('jvm_threads_deadlocked', 'there is no such thing here', () => 0),
  counter('process_cpu_seconds_total', 'processor time of the service process', () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  }),
  gauge('process_start_time_seconds', 'start of the process, since 1970', () => startedSeconds),
  ofSystem('process_resident_memory_bytes', 'resident memory', ({ resident }) => resident),
  ofSystem('process_virtual_memory_bytes', 'address space', (system) => system.virtual),
  gauge('process_open_fds', 'files that are open', openFileCount),
  gauge('process_max_fds', 'files that may be open', openFileLimit),
];

import { readFileSync } from 'node:fs';
import { getHeapSpaceStatistics, getHeapStatistics, type HeapSpaceInfo } from 'node:v8';
import type { NodeReport } from '../reports/node-report.ts';

/** Bytes, unless the name says otherwise. */
interface ProcessFigures {
  readonly heapUsed: number;
  readonly heapCommitted: number;
  readonly heapMax: number;
  readonly external: number;
  readonly spaces: readonly HeapSpaceInfo[];
  /** Only on Linux. */
  readonly system: SystemFigures | undefined;
}

interface SystemFigures {
  readonly threads: number;
  readonly virtual: number;
  readonly resident: number;
}

const known = new WeakMap<NodeReport, ProcessFigures>();

/** Reads the process's figures once per report. */
export function processFigures(report: NodeReport): ProcessFigures {
  const figures = known.get(report) ?? read();
  known.set(report, figures);
  return figures;
}

function read(): ProcessFigures {
  const heap = getHeapStatistics();
  return {
    heapUsed: heap.used_heap_size,
    heapCommitted: heap.total_heap_size,
    heapMax: heap.heap_size_limit,
    external: heap.external_memory,
    spaces: getHeapSpaceStatistics(),
    system: readSystem(),
  };
}

/** One small file has all figures; `process.memoryUsage` takes longer than the rest of a scrape. */
function readSystem(): SystemFigures | undefined {
  try {
    const text = readFileSync('/proc/self/status', 'latin1');
    const numberOf = (name: string): number =>
      Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(text)?.[1] ?? 0);
    return {
      threads: numberOf('Threads'),
      virtual: numberOf('VmSize') * 1024,
      resident: numberOf('VmRSS') * 1024,
    };
  } catch {
    return undefined;
  }
}

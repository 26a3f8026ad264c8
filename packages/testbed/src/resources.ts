import { appendFileSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isAlive, nodeProcesses } from './node-processes.ts';

const SAMPLE_MS = 5_000;
const MB = 1_000_000;
const BLOCK_BYTES = 512;
/** A run is judged by the medians of this many equal periods. */
const PERIODS = 6;
/** Each resource may exceed its earlier medians by a tenth, and by this much. */
const SLACK = { 'memory, MB': 0, descriptors: 4, 'disk, MB': 16 } as const;

type Resource = keyof typeof SLACK;
export type Sample = Readonly<Record<Resource, number>>;

export interface Watched {
  readonly pid: number;
  readonly directory: string | undefined;
  /** Its descendants count too, unless they are a program that it supervises. */
  readonly isSupervisor?: boolean;
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** The MB of each kind of file or folder. Names that differ only in numbers are of one kind. */
function diskUseOf(directory: string | undefined): Readonly<Record<string, number>> {
  const parts: Record<string, number> = {};
  if (directory === undefined) return parts;
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    const kind = name
      .replace(/^\d+\//, '')
      .split('/')[0]!
      .replace(/[\da-f]{8,}|\d+/g, 'N');
    const blocks = lstatSync(join(directory, name), { throwIfNoEntry: false })?.blocks ?? 0;
    parts[kind] = (parts[kind] ?? 0) + (blocks * BLOCK_BYTES) / MB;
  }
  return parts;
}

function measure({ pid, directory, isSupervisor }: Watched) {
  const pids = isSupervisor ? [pid] : nodeProcesses(pid);
  const kibOf = (each: number): number =>
    Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${each}/status`, 'utf8'))?.[1] ?? 0);
  const parts = diskUseOf(directory);
  return {
    'memory, MB': Math.round((sum(pids.map(kibOf)) * 1_024) / MB),
    descriptors: sum(pids.map((each) => readdirSync(`/proc/${each}/fd`).length)),
    'disk, MB': Math.round(sum(Object.values(parts))),
    parts,
  };
}

/** The highest use of each kind of file that has taken a megabyte, in each period. */
function peaksOf(samples: readonly ReturnType<typeof measure>[]): readonly string[] {
  const kinds = new Set(samples.flatMap(({ parts }) => Object.keys(parts)));
  return [...kinds].flatMap((kind) => {
    const periods = periodsOf(samples.map(({ parts }) => parts[kind] ?? 0));
    const peaks = periods.map((period) => Math.round(Math.max(0, ...period)));
    return peaks.some((it) => it > 0) ? [`peaks of ${kind}, MB: ${peaks.join(', ')}`] : [];
  });
}

function periodsOf(values: readonly number[]): readonly number[][] {
  const size = values.length / PERIODS;
  return Array.from({ length: PERIODS }, (_, at) =>
    values.slice(Math.floor(at * size), Math.ceil((at + 1) * size)),
  );
}

function mediansOf(values: readonly number[]): readonly number[] {
  return periodsOf(values).map((period) => period.sort((a, b) => a - b)[period.length >> 1] ?? NaN);
}

/** A resource has levelled off if its last period is no higher than the first two thirds were. */
export function judgeResources(samples: readonly Sample[]): {
  readonly lines: readonly string[];
  readonly problems: readonly string[];
} {
  const rows = (Object.keys(SLACK) as Resource[]).map((name) => {
    const medians = mediansOf(samples.map((sample) => sample[name]));
    const isLevel = medians.at(-1)! <= 1.1 * Math.max(...medians.slice(0, -2)) + SLACK[name];
    return { line: `${name}: ${medians.join(', ')}`, isLevel };
  });
  return {
    lines: rows.map(({ line }) => line),
    problems: rows.filter(({ isLevel }) => !isLevel).map(({ line }) => `still growing: ${line}`),
  };
}

/**
 * Samples a node that is never restarted, also into `file`.
 *
 * @returns a function that ends this, prints the medians, and returns the problems
 */
export function watchResources(watched: Watched, file: string): () => readonly string[] {
  const { pid } = watched;
  const samples: ReturnType<typeof measure>[] = [];
  const timer = setInterval(() => {
    try {
      samples.push(measure(watched));
      appendFileSync(file, `${JSON.stringify({ at: new Date(), ...samples.at(-1) })}\n`);
    } catch (error) {
      // A child process or a folder has just gone.
      if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code!)) throw error;
    }
  }, SAMPLE_MS);
  return () => {
    clearInterval(timer);
    const { lines, problems } = judgeResources(samples);
    const report = [`process ${pid}, medians of ${PERIODS} periods`, ...lines, ...peaksOf(samples)];
    process.stdout.write(`${report.join('\n  ')}\n`);
    return isAlive(pid) ? problems : [`process ${pid} has ended`];
  };
}

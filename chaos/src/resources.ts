import { appendFileSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isAlive, nodeProcesses } from '@bellwether/testbed';

const SAMPLE_MS = 5_000;
const MB = 1_000_000;
const BLOCK_BYTES = 512;
/** A run is judged by the medians of this many equal periods. */
const PERIODS = 6;
/** Each resource may exceed its earlier medians by a tenth, and by this much. */
const SLACK = { 'memory, MB': 0, descriptors: 4, 'disk, MB': 16 } as const;

type Resource = keyof typeof SLACK;
export type Sample = Readonly<Record<Resource, number>>;

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

function measure(pid: number, directory: string | undefined): Sample {
  const pids = nodeProcesses(pid);
  const kibOf = (each: number): number =>
    Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${each}/status`, 'utf8'))?.[1] ?? 0);
  const names = directory ? readdirSync(directory, { recursive: true, encoding: 'utf8' }) : [];
  const blocksOf = (name: string): number =>
    lstatSync(join(directory!, name), { throwIfNoEntry: false })?.blocks ?? 0;
  return {
    'memory, MB': Math.round((sum(pids.map(kibOf)) * 1_024) / MB),
    descriptors: sum(pids.map((each) => readdirSync(`/proc/${each}/fd`).length)),
    'disk, MB': Math.round((sum(names.map(blocksOf)) * BLOCK_BYTES) / MB),
  };
}

function mediansOf(values: readonly number[]): readonly number[] {
  const size = values.length / PERIODS;
  return Array.from({ length: PERIODS }, (_, at) => {
    const period = values.slice(Math.floor(at * size), Math.ceil((at + 1) * size));
    return period.sort((a, b) => a - b)[period.length >> 1] ?? NaN;
  });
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
export function watchResources(
  pid: number,
  directory: string | undefined,
  file: string,
): () => readonly string[] {
  const samples: Sample[] = [];
  const timer = setInterval(() => {
    try {
      samples.push(measure(pid, directory));
      appendFileSync(file, `${JSON.stringify({ at: new Date(), ...samples.at(-1) })}\n`);
    } catch (error) {
      // A child process or a folder has just gone.
      if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code!)) throw error;
    }
  }, SAMPLE_MS);
  return () => {
    clearInterval(timer);
    const { lines, problems } = judgeResources(samples);
    console.log([`process ${pid}, medians of ${PERIODS} periods`, ...lines].join('\n  '));
    return isAlive(pid) ? problems : [`process ${pid} has ended`];
  };
}

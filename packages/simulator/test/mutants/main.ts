import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { CANARY, HARMLESS, MUTANTS } from './catalogue.ts';
import { recordSeed, seedsFor } from './known-seeds.ts';
import type { Mutant } from './mutant.ts';
import { type Catch, type Verdict, Workbench } from './workbench.ts';

const USAGE = `Puts known bugs into a copy of the packages, one at a time, and lets the simulator find them.

  npm run proof -- mutants
  npm run proof -- mutants --only NAME[,NAME...]

  --only NAMES     test only these bugs
  --shard K/N      test the canary and every Nth bug, starting with the Kth
  --seeds N        run at most N seeds per bug, instead of the bug's own limit
  --rate N         run N seeds per bug, and report how many reveal it
  --faults NAMES   with --rate: inject only these faults
  --jobs N         bugs to test in parallel (default: the number of cores)
  --list           list the bugs

REWRITE=1 records the seed that reveals each bug, which later runs try first.
Exits with 1 if a bug or the canary survives, or if a harmless variant fails.`;

const PROGRESS_INTERVAL_MS = 10_000;
const REWRITES = process.env['REWRITE'] === '1';

interface Row {
  readonly mutant: Mutant;
  readonly verdict: Verdict | Unbuilt;
  readonly seconds: number;
}

/** A mutant that does not compile, with the compiler's output. */
interface Unbuilt {
  readonly kind: 'unbuilt';
  readonly seeds: 0;
  readonly why: string;
}

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function isRight({ mutant, verdict }: Row): boolean {
  if (HARMLESS.includes(mutant)) return verdict.kind === 'survived';
  return verdict.kind === 'caught';
}

function lineOf(row: Row): string {
  const { mutant, verdict, seconds } = row;
  const mark = isRight(row) ? ' ' : '!';
  const seeds = `${verdict.seeds}/${mutant.seedsMax}`;
  const faults = mutant.faults === undefined ? '' : ` (${mutant.faults.join(', ')})`;
  return `${mark} ${mutant.name.padEnd(34)} ${seeds.padStart(9)} ${seconds.toFixed(1).padStart(7)} s  ${outcomeOf(row)}${faults}`;
}

function outcomeOf({ mutant, verdict }: Row): string {
  switch (verdict.kind) {
    case 'caught':
      return `${verdict.by} at seed ${verdict.seed}`;
    case 'stuck':
      return 'NOT CAUGHT: a seed does not terminate';
    case 'unbuilt':
      return `NOT TRIED: ${verdict.why}`;
    case 'survived':
      return HARMLESS.includes(mutant) ? 'nothing, as expected' : 'NOT CAUGHT';
    default:
      return verdict satisfies never;
  }
}

/** Reports how many seeds reveal a bug, and how. Used to choose its `seedsMax`. */
function rateLine({ name }: Mutant, seeds: number, found: readonly Catch[]): string {
  const counts = new Map<string, number>();
  for (const { by } of found) counts.set(by, (counts.get(by) ?? 0) + 1);
  const by = [...counts].map(([what, count]) => `${what} ${count}`).join(', ');
  const first = found.length === 0 ? '' : `, first ${Math.min(...found.map(({ seed }) => seed))}`;
  return `  ${name.padEnd(34)} ${found.length}/${seeds}${first}: ${by}`;
}

type Work = (workbench: Workbench, mutant: Mutant) => Promise<void>;

/** Runs `work` for each mutant on `jobs` workers, slowest mutants first. */
async function forEach(mutants: readonly Mutant[], jobs: number, work: Work): Promise<void> {
  const waiting = mutants.toSorted((a, b) => b.seedsMax - a.seedsMax);
  const worker = async (): Promise<void> => {
    const workbench = new Workbench();
    try {
      for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
        await work(workbench, mutant);
      }
    } finally {
      workbench.remove();
    }
  };
  await Promise.all(Array.from({ length: jobs }, worker));
}

async function tryOne(workbench: Workbench, mutant: Mutant, seedsMax: number): Promise<Row> {
  const startedMs = performance.now();
  let toldMs = startedMs;
  const secondsNow = (): number => (performance.now() - startedMs) / 1000;
  const why = await reasonNotToBuild(workbench, mutant);
  if (why !== undefined) {
    return { mutant, verdict: { kind: 'unbuilt', seeds: 0, why }, seconds: secondsNow() };
  }
  const verdict = await workbench.run(mutant, seedsFor(mutant.name, seedsMax), (count) => {
    if (performance.now() - toldMs < PROGRESS_INTERVAL_MS) return;
    toldMs = performance.now();
    process.stderr.write(`  ${mutant.name}: ${count} seeds have passed\n`);
  });
  return { mutant, verdict, seconds: secondsNow() };
}

async function reasonNotToBuild(workbench: Workbench, mutant: Mutant): Promise<string | undefined> {
  try {
    await workbench.build(mutant);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Returns the exit code. */
async function tryAll(
  mutants: readonly Mutant[],
  jobs: number,
  seeds: number | undefined,
): Promise<number> {
  const rows: Row[] = [];
  say(`  ${'bug'.padEnd(34)} ${'seeds/max'.padStart(9)} ${'time'.padStart(9)}  caught by`);
  await forEach(mutants, jobs, async (workbench, mutant) => {
    const row = await tryOne(workbench, mutant, seeds ?? mutant.seedsMax);
    rows.push(row);
    if (REWRITES && row.verdict.kind === 'caught') recordSeed(mutant.name, row.verdict.seed);
    say(lineOf(row));
  });
  const wrong = rows.filter((row) => !isRight(row));
  const bugs = mutants.filter((mutant) => !HARMLESS.includes(mutant)).length;
  say(`${bugs} bugs, ${wrong.length} unexpected results`);
  return wrong.length === 0 ? 0 : 1;
}

async function rateAll(
  mutants: readonly Mutant[],
  jobs: number,
  { seeds, faults }: { readonly seeds: number; readonly faults: readonly string[] | undefined },
): Promise<number> {
  await forEach(mutants, jobs, async (workbench, mutant) => {
    await workbench.build(mutant);
    say(
      rateLine(mutant, seeds, await workbench.runAll(mutant, seedsFor(mutant.name, seeds), faults)),
    );
  });
  return 0;
}

function chosen(only: string | undefined): readonly Mutant[] {
  const all = [CANARY, ...HARMLESS, ...MUTANTS];
  if (only === undefined) return all;
  return only.split(',').map((name) => {
    const found = all.find((mutant) => mutant.name === name);
    if (found === undefined) throw new Error(`unknown bug "${name}"; see --list`);
    return found;
  });
}

function shardOf(mutants: readonly Mutant[], shard: string): readonly Mutant[] {
  const [, position = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.map(Number) ?? [];
  if (position < 1 || position > count) throw new Error(`--shard ${shard}: give K/N, such as 2/8`);
  return mutants.filter((mutant, at) => mutant === CANARY || at % count === position - 1);
}

const numberOf = (text: string | undefined): number | undefined =>
  text === undefined ? undefined : Number(text);

async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string' },
      shard: { type: 'string', default: '1/1' },
      seeds: { type: 'string' },
      rate: { type: 'string' },
      faults: { type: 'string' },
      jobs: { type: 'string' },
      list: { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  const mutants = shardOf(chosen(values.only), values.shard);
  const jobs = numberOf(values.jobs) ?? availableParallelism();
  const seeds = numberOf(values.rate);
  const faults = values.faults?.split(',');
  if (values.help === true) say(USAGE);
  else if (values.list === true) for (const { name, what } of mutants) say(`${name}: ${what}`);
  else if (seeds !== undefined) return rateAll(mutants, jobs, { seeds, faults });
  else return tryAll(mutants, jobs, numberOf(values.seeds));
  return 0;
}

process.exitCode = await main(process.argv.slice(2));

// Measures how long a wiped node takes to vote again, and the cost of its repair.
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Ensemble, type System } from '../ensemble.ts';
import { fillTree } from '../failover/fill-tree.ts';
import { parseNumber } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say } from '../program.ts';
import { mediansOf } from '../report.ts';
import { findBellwether } from '../systems.ts';
import { formatTable, whole } from '../table.ts';
import { measureRepair, type Repair } from './measure.ts';

const USAGE = `Wipes one of three nodes of Bellwether, and measures its repair. Needs Linux.
The exit code is 1 if a median misses its target.

usage: npm run bench -- repair [options]
  --znodes N     size of the tree, in znodes of 100 bytes (default 1000000)
  --rounds N     new clusters, one at a time; the table has medians (default 3)
  --seconds N    how long writes are measured before the wipe (default 5)
  --rest N       seconds between the last create and the first write (default 10)
  --write PART   write the table into that section of docs/performance.md
  --help         this text`;

interface Figure {
  readonly name: string;
  readonly of: (repair: Repair) => number;
  readonly digits: number;
  readonly max?: number;
}

const FIGURES: readonly Figure[] = [
  { name: 'votes again after, s', of: (r) => r.readyMs / 1_000, digits: 1, max: 15 },
  { name: 'normal memory, MB', of: (r) => r.normalMb, digits: 0 },
  { name: 'peak memory, MB', of: (r) => r.peakMb, digits: 0 },
  { name: 'peak / normal', of: (r) => r.peakMb / r.normalMb, digits: 2, max: 1.25 },
  { name: 'single write before, p99 ms', of: (r) => r.p99BeforeUs / 1_000, digits: 2 },
  { name: 'single write during, p99 ms', of: (r) => r.p99DuringUs / 1_000, digits: 2 },
  { name: 'during / before', of: (r) => r.p99DuringUs / r.p99BeforeUs, digits: 2, max: 2 },
];

async function runRound(znodes: number, seconds: number, restSeconds: number): Promise<number[]> {
  const ours = findBellwether();
  const system: System = {
    ...ours,
    config: (plan) =>
      `${ours.config(plan)}bellwether.healthAddress=127.0.0.1\nbellwether.healthPort=${plan.metricsPort}\n`,
  };
  const ensemble = await Ensemble.start(system, tmpdir());
  try {
    await fillTree(ensemble.hosts[(await ensemble.leaderPosition()) ?? 0]!, znodes, say);
    await sleep(restSeconds * 1_000);
    const repair = await measureRepair(ensemble, seconds);
    say(FIGURES.map(({ name, of, digits }) => `${name}: ${of(repair).toFixed(digits)}`).join('; '));
    return FIGURES.map(({ of }) => of(repair));
  } finally {
    await ensemble.stop();
  }
}

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      znodes: { type: 'string', default: '1000000' },
      rounds: { type: 'string', default: '3' },
      seconds: { type: 'string', default: '5' },
      rest: { type: 'string', default: '10' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const znodes = parseNumber('--znodes', values.znodes, 1, 1e7);
  const rounds = parseNumber('--rounds', values.rounds, 1, 1000);
  const seconds = parseNumber('--seconds', values.seconds, 1, 3600);
  const restSeconds = parseNumber('--rest', values.rest, 0, 3600);
  if (values.write !== undefined) checkPart(values.write);
  const results: number[][] = [];
  while (results.length < rounds) results.push(await runRound(znodes, seconds, restSeconds));
  const medians = mediansOf(results);
  const rows = FIGURES.map(({ name, digits, max }, at) => [
    name,
    medians[at]!.toFixed(digits),
    Math.max(...results.map((result) => result[at]!)).toFixed(digits),
    max === undefined ? '' : `at most ${max}`,
  ]);
  const headings = [`${whole(znodes)} znodes`, 'median', 'highest', 'target'];
  publish('repair', [formatTable([headings, ...rows])], values.write);
  const missed = FIGURES.filter(({ max = Infinity }, at) => medians[at]! > max);
  if (missed.length > 0) throw new Error(`missed: ${missed.map(({ name }) => name).join('; ')}`);
});

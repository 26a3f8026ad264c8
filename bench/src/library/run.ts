// Measures writes to a `Cluster` of three processes.
import { parseArgs } from 'node:util';
import { withReplicas } from '@bellwether/testbed';
import { builtFile, checkoutsWith, type Checkout } from '../checkout.ts';
import { parseNumber } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say } from '../program.ts';
import { mediansOf } from '../report.ts';
import { residentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';
import type { Tasks } from './node-process.ts';

const LOADS = [
  { writers: 1, bytes: 100 },
  { writers: 64, bytes: 100 },
  { writers: 1024, bytes: 100 },
  { writers: 64, bytes: 16_384 },
];
const WARM_UP_MS = 2_000;
const USAGE = `Proposes at the leader of three processes with a Cluster each. Needs Linux.

usage: npm run bench -- library [options]
  --seconds N       of each load (default 2)
  --rounds N        new clusters of each checkout, by turns; the table has medians (default 5)
  --against DIR     another checkout too
  --write PART      write the table into that section of docs/performance.md
  --help            this text`;

/** For each load: writes per second, p50, p99, and the leader's resident MB afterwards. */
function measure(checkout: Checkout, seconds: number): Promise<number[][]> {
  const library = builtFile(checkout, 'packages/bellwether/dist/index.js');
  const program = new URL('node-process.js', import.meta.url);
  return withReplicas<Tasks, number[][]>({ program, args: [library] }, async ({ all }) => {
    const results: number[][] = [];
    for (const load of LOADS) {
      const leader = all[(await all[0]!.ask('leaderId')) - 1]!;
      await leader.ask('write', { ...load, ms: results.length === 0 ? WARM_UP_MS : 300 });
      const { rate, p50Ms, p99Ms } = await leader.ask('write', { ...load, ms: seconds * 1000 });
      results.push([rate, p50Ms, p99Ms, residentMb(leader.pid!)]);
    }
    return results;
  });
}

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      seconds: { type: 'string', default: '2' },
      rounds: { type: 'string', default: '5' },
      against: { type: 'string' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const seconds = parseNumber('--seconds', values.seconds, 1, 10_000);
  const rounds = parseNumber('--rounds', values.rounds, 1, 100);
  if (values.write !== undefined) checkPart(values.write);
  const results = checkoutsWith(values.against).map((each) => ({ each, runs: [] as number[][][] }));
  for (let round = 1; round <= rounds; round += 1) {
    for (const { each, runs } of round % 2 === 1 ? results : results.toReversed()) {
      const run = await measure(each, seconds);
      say(`${each.name}, round ${round}: ${run.map(([rate]) => whole(rate!)).join('  ')} writes/s`);
      runs.push(run);
    }
  }
  const rows = LOADS.flatMap(({ writers, bytes }, row) =>
    results.map(({ each, runs }) => {
      const [rate, p50Ms, p99Ms, mb] = mediansOf(runs.map((run) => run[row]!));
      const name = `${whole(writers)} x ${whole(bytes)}, ${each.name}`;
      return [name, whole(rate!), p50Ms!.toFixed(2), p99Ms!.toFixed(2), whole(mb!)];
    }),
  );
  const headings = ['writers x bytes', 'writes/s', 'p50, ms', 'p99, ms', "leader's MB"];
  publish('library', [formatTable([headings, ...rows])], values.write);
});

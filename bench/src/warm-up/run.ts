// Measures how soon a new cluster reaches its full write rate.
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Ensemble, type System } from '../ensemble.ts';
import { LatencyHistogram } from '../histogram.ts';
import { LoadSession, type Tally } from '../load-session.ts';
import { LOADS } from '../loads.ts';
import { parseNumber, selectSystems } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say } from '../program.ts';
import { median } from '../report.ts';
import { findBellwether, findSystems, inCheckout } from '../systems.ts';
import { formatTable, whole } from '../table.ts';
import { encodeCreate } from '../wire.ts';

const SINGLE_WRITES = LOADS.find(({ name }) => name === 'set-1x1')!;
const PATH = '/warm-up';
/** The end of each period, in seconds. */
const ENDS = [1, 2, 5, 10, 15, 20];
const USAGE = `Starts three servers, and counts one client's writes from the moment they serve.

usage: npm run bench -- warm-up [options]
  --rounds N        new clusters of each system, by turns; the table has medians (default 3)
  --system NAME,... of: bellwether, zookeeper (default: both)
  --against DIR     another checkout too
  --write PART      write the table into that section of docs/performance.md
  --help            this text`;

/** Writes per second in each period. */
async function countWrites(host: string): Promise<number[]> {
  const tally: Tally = { histogram: new LatencyHistogram(), acknowledged: 0, errors: 0 };
  const session = new LoadSession({ host, tls: false }, 1, tally);
  await session.open();
  await session.request(encodeCreate(PATH, Buffer.alloc(0)));
  session.start(SINGLE_WRITES, PATH);
  const rates: number[] = [];
  for (const [i, end] of ENDS.entries()) {
    const sinceMs = performance.now();
    tally.acknowledged = 0;
    await sleep((end - (ENDS[i - 1] ?? 0)) * 1000);
    rates.push((tally.acknowledged * 1000) / (performance.now() - sinceMs));
  }
  await session.stop();
  await session.close();
  if (tally.errors > 0) throw new Error(`${tally.errors} writes at ${host} failed`);
  return rates;
}

async function measure(system: System): Promise<number[]> {
  const ensemble = await Ensemble.start(system, tmpdir());
  try {
    return await countWrites((await ensemble.followersFirst())[0]!);
  } finally {
    await ensemble.stop();
  }
}

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      rounds: { type: 'string', default: '3' },
      system: { type: 'string' },
      against: { type: 'string' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const rounds = parseNumber('--rounds', values.rounds, 1, 100);
  if (values.write !== undefined) checkPart(values.write);
  const systems = findSystems(selectSystems(values.system), findBellwether);
  if (values.against !== undefined) systems.push(inCheckout(findBellwether(), values.against));
  const results = systems.map((system) => ({ system, runs: [] as number[][] }));
  for (let round = 1; round <= rounds; round += 1) {
    for (const { system, runs } of results) {
      const rates = await measure(system);
      say(`${system.name}, round ${round}: ${rates.map(whole).join('  ')} writes/s`);
      runs.push(rates);
    }
  }
  const headings = [
    'writes per second',
    ...ENDS.map((end, i) => `${ENDS[i - 1] ?? 0} to ${end} s`),
  ];
  const rows = results.map(({ system, runs }) => [
    `${system.name} ${system.version}`,
    ...ENDS.map((_end, i) => whole(median(runs.map((rates) => rates[i]!)))),
  ]);
  publish('warm-up', [formatTable([headings, ...rows])], values.write);
});

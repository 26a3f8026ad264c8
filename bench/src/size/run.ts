// Measures the cost of a large tree: memory, restart time and write latency.
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Ensemble, LOOPBACK } from '../ensemble.ts';
import type { Stage } from '../failover/faults.ts';
import { fillTree } from '../failover/fill-tree.ts';
import { FINDERS, type FailoverSystem } from '../failover/systems.ts';
import { parseNumber, splitList, UsageError } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say } from '../program.ts';
import { mediansOf } from '../report.ts';
import { inCheckout } from '../systems.ts';
import { formatTable, whole } from '../table.ts';
import { CASES, type Case } from './cases.ts';

const CASE_NAMES = CASES.map(({ name }) => name).join(',');
const USAGE = `Measures three nodes of Bellwether with trees of znodes of 100 bytes. Needs Linux.

usage: npm run bench -- size [options]
  --znodes N,...    sizes of the tree (default 0,100000,1000000)
  --only CASE,...   some of ${CASE_NAMES}, in the order given
  --rounds N        how often each is measured; the table has medians (default 3)
  --seconds N       how long one client writes while snapshots are taken (default 20)
  --rest N          seconds between the last create and the first case (default 2)
  --anew            fill a new cluster for each round, one at a time
  --against DIR     another checkout, measured by turns with this one
  --write PART      write the table into that section of docs/performance.md
  --help            this text`;

interface Plan {
  readonly systems: readonly FailoverSystem[];
  readonly cases: readonly Case[];
  readonly rounds: number;
  readonly seconds: number;
  readonly restSeconds: number;
}

function caseNamed(name: string): Case {
  const found = CASES.find((each) => each.name === name);
  if (found === undefined) throw new UsageError(`--only: "${name}" is not one of ${CASE_NAMES}`);
  return found;
}

/** For each stage, the median of each column. */
async function byTurns(
  stages: readonly Stage[],
  what: Case,
  { rounds, seconds }: Plan,
): Promise<number[][]> {
  const results = stages.map((): (readonly number[])[] => []);
  for (let number = 0; number < rounds; number++) {
    for (const [at, stage] of stages.entries()) {
      const leader = (await stage.ensemble.leaderPosition()) ?? 0;
      const follower = (leader + 1 + (number % 2)) % stage.ensemble.hosts.length;
      const figures = await what.measure({ ...stage, number, leader, follower, seconds });
      say(`${stage.system.name}, ${what.name}: ${figures.map(whole).join(' / ')}`);
      results[at]!.push(figures);
    }
  }
  return results.map(mediansOf);
}

/** A row for each system. */
async function measure(znodes: number, plan: Plan): Promise<number[][]> {
  const stages: Stage[] = [];
  try {
    // This checkout is filled last, so that it rests for exactly `--rest` seconds.
    for (const system of plan.systems.toReversed()) {
      const ensemble = await Ensemble.start(system, tmpdir());
      stages.unshift({ system, ensemble, site: { ...LOOPBACK, name: 'loopback' } });
      const leader = (await ensemble.leaderPosition()) ?? 0;
      if (znodes > 0) await fillTree(ensemble.hosts[leader]!, znodes, say);
    }
    await sleep(plan.restSeconds * 1_000);
    const rows = stages.map((): number[] => []);
    for (const what of plan.cases) {
      const medians = await byTurns(stages, what, plan);
      for (const [at, row] of rows.entries()) row.push(...medians[at]!);
    }
    return rows;
  } finally {
    await Promise.all(stages.map(({ ensemble }) => ensemble.stop()));
  }
}

/** Like `measure`, with a new cluster for each round and system, and only one running at a time. */
async function measureAnew(znodes: number, plan: Plan): Promise<number[][]> {
  const results = plan.systems.map((): number[][] => []);
  for (let round = 0; round < plan.rounds; round++) {
    for (const [at, system] of plan.systems.entries()) {
      results[at]!.push(...(await measure(znodes, { ...plan, systems: [system], rounds: 1 })));
    }
  }
  return results.map(mediansOf);
}

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      znodes: { type: 'string', default: '0,100000,1000000' },
      only: { type: 'string', default: CASE_NAMES },
      rounds: { type: 'string', default: '3' },
      seconds: { type: 'string', default: '20' },
      rest: { type: 'string', default: '2' },
      anew: { type: 'boolean', default: false },
      against: { type: 'string' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const sizes = splitList(values.znodes).map((text) => parseNumber('--znodes', text, 0, 1e7));
  const ours = FINDERS.bellwether() as FailoverSystem;
  const others = values.against === undefined ? [] : [inCheckout(ours, values.against)];
  const plan: Plan = {
    systems: [ours, ...others],
    cases: splitList(values.only).map(caseNamed),
    rounds: parseNumber('--rounds', values.rounds, 1, 1000),
    seconds: parseNumber('--seconds', values.seconds, 1, 3600),
    restSeconds: parseNumber('--rest', values.rest, 0, 3600),
  };
  if (values.write !== undefined) checkPart(values.write);
  const rows = [['znodes', ...plan.cases.flatMap(({ columns }) => columns)]];
  for (const znodes of sizes) {
    const figures = await (values.anew ? measureAnew : measure)(znodes, plan);
    for (const [at, { name }] of plan.systems.entries()) {
      rows.push([
        whole(znodes) + (others.length > 0 ? `, ${name}` : ''),
        ...figures[at]!.map(whole),
      ]);
    }
  }
  publish('size', [formatTable(rows)], values.write);
});

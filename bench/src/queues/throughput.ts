import { setTimeout as sleep } from 'node:timers/promises';
import { type Voters, withVoters } from '../app/replicas.ts';
import { say } from '../program.ts';
import { median, mediansOf } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import {
  type Contestant,
  countRuns,
  formatShares,
  inTurn,
  type Settings,
  sum,
  until,
  untilEmpty,
  withContestants,
} from './contest.ts';

const LOADS = (['single', 'bulk'] as const).flatMap((mode) =>
  [100, 10, 1].map((concurrency) => ({
    mode,
    concurrency,
    name: `${mode} puts, concurrency ${concurrency}`,
  })),
);
type Load = (typeof LOADS)[number];

const WARM_UP_ITEMS_EACH = 15_000;
/** For the first round of a load, which only finds its rate. */
const TRIAL_ITEMS_EACH = 1_500;
/** Lets the new workers register, and the previous turn end. */
const SETTLE_MS = 200;

interface Turn {
  readonly contestant: Contestant;
  readonly rate: number;
  readonly runs: readonly number[];
}

async function runTurn(
  shared: Voters,
  contestant: Contestant,
  load: Load,
  itemsEach: number,
): Promise<Turn> {
  const { voters = shared } = contestant;
  await Promise.all(voters.map((it) => it.ask('selectQueue', contestant.spec)));
  await Promise.all(voters.map((it) => it.ask('startWorkers', load.concurrency, 'empty')));
  await sleep(SETTLE_MS);
  const items = itemsEach * voters.length;
  const beganMs = performance.now();
  await Promise.all(voters.map((it) => it.ask('putItems', itemsEach, load.mode)));
  await until('all items have run', async () => sum(await countRuns(voters)) >= items);
  await untilEmpty(voters);
  const rate = (items * 1000) / (performance.now() - beganMs);
  await Promise.all(voters.map((it) => it.ask('stopWorkers')));
  const runs = await countRuns(voters);
  if (sum(runs) !== items)
    throw new Error(`${contestant.name}: ${sum(runs)} runs of ${items} items`);
  say(`${contestant.name}, ${load.name}: ${whole(rate)} per second (${formatShares(runs)} %)`);
  return { contestant, rate, runs };
}

export function measureThroughput(settings: Settings): Promise<string> {
  const { against } = settings;
  if (against === undefined) return measureBeside([], settings);
  const other = { name: against.name, spec: { kind: 'work' } } as const;
  return withVoters((voters) => measureBeside([{ ...other, voters }], settings), {}, against);
}

/** In one process, each library would slow the other down with its heap and its hooks. */
const withOwnProcesses: typeof withContestants = (body) =>
  withContestants((shared, [ours, rival]) =>
    rival === undefined
      ? body(shared, [ours!])
      : withVoters((voters) => body(shared, [ours!, { ...rival, voters }])),
  );

function measureBeside(others: Contestant[], { rounds, roundMs }: Settings): Promise<string> {
  return withOwnProcesses(async (voters, usual) => {
    const contestants = [...usual, ...others];
    const headings = contestants.flatMap(({ name }) => [name, '% by replica']);
    const rows = [['jobs per second, put and done', ...headings]];
    for (const it of contestants) await runTurn(voters, it, LOADS[1]!, WARM_UP_ITEMS_EACH);
    for (const load of LOADS) {
      const counted: Turn[] = [];
      for (let round = 0, itemsEach = TRIAL_ITEMS_EACH; round <= rounds; round++) {
        const turns: Turn[] = [];
        for (const contestant of inTurn(contestants, round)) {
          turns.push(await runTurn(voters, contestant, load, itemsEach));
        }
        const slowest = Math.min(...turns.map(({ rate }) => rate));
        itemsEach = Math.ceil((slowest * roundMs) / 1000 / voters.length);
        if (round > 0) counted.push(...turns);
      }
      const cells = contestants.flatMap((contestant) => {
        const own = counted.filter((it) => it.contestant === contestant);
        const runs = mediansOf(own.map((it) => it.runs));
        return [whole(median(own.map(({ rate }) => rate))), formatShares(runs)];
      });
      rows.push([load.name, ...cells]);
    }
    return formatTable(rows);
  });
}

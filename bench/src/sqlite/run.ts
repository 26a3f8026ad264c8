// Measures replicated SQLite on three processes.
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { withReplicas } from '@bellwether/testbed';
import { builtFile, type Checkout, checkoutsWith } from '../checkout.ts';
import type { Tasks as LibraryTasks } from '../library/node-process.ts';
import { checkDirectory, parseNumber, select, splitList, UsageError } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say } from '../program.ts';
import { mediansOf } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { measureAppInserts, measureIdleApp } from './in-app.ts';
import { measureLarge } from './large.ts';
import { compareRates } from './rates.ts';
import { leaderFirst, type Replicas, withDatabase } from './replicas.ts';
import { SIZES_MAX } from './workload/deployment.ts';
import { measureWorkload } from './workload/measure.ts';
import { ROWS_MIN } from './workload/shop.ts';

const PARTS = [
  'inserts',
  'transactions',
  'reads',
  'workload',
  'functions',
  'failover',
  'large',
  'app-idle',
  'app-inserts',
] as const;
const IN_FLIGHT = [100, 1];
const INSERT_BYTES = 130;
const CALLERS = 30;
const FAILOVERS_PER_ROUND = 4;
const ROWS = '10000,100000,1000000';
const USAGE = `Measures replicated SQLite on three processes, and PostgreSQL with one synchronous standby
where Debian's package is installed. Needs Linux.

usage: npm run bench -- sqlite [options]
  --only PART,...   of: ${PARTS.join(', ')} (default: all)
  --seconds N       of each write load, and of the whole workload (default 3)
  --rounds N        by turns, after a warm-up round; the tables have medians (default 5)
  --rows N,...      up to ${SIZES_MAX} sizes of the workload's database (default ${ROWS})
  --megabytes N     size of the large database; it needs eight times that on disk (default 5000)
  --against DIR     another checkout too, in inserts, reads, workload, functions and large
  --data DIR        where the temporary directories are made (default ${tmpdir()})
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

interface Settings {
  readonly seconds: number;
  readonly rounds: number;
  readonly rows: readonly number[];
  readonly megabytes: number;
  readonly data: string;
  /** This one, and that of `--against`. */
  readonly checkouts: readonly Checkout[];
}

type RateOf = (writers: number) => Promise<number>;

/** Runs `work` beside a cluster that replicates commands of an insert's size, and executes none. */
function withBareLog(
  { checkouts, data, seconds }: Settings,
  work: (rateOf: RateOf) => Promise<string>,
): Promise<string> {
  const program = new URL('../library/node-process.js', import.meta.url);
  const args = [builtFile(checkouts[0]!, 'packages/bellwether/bundle/cluster.js')];
  return withReplicas<LibraryTasks, string>({ program, args, parentDirectory: data }, ({ all }) =>
    work(async (writers) => {
      const leader = all[(await all[0]!.ask('leaderId')) - 1]!;
      return (await leader.ask('write', { writers, bytes: INSERT_BYTES, ms: seconds * 1000 })).rate;
    }),
  );
}

function measureInserts(own: Replicas, settings: Settings): Promise<string> {
  const { seconds, data, checkouts } = settings;
  const through = (replicas: Replicas, at: 0 | 1) => async (writers: number) => {
    const replica = (await leaderFirst(replicas))[at];
    const { rate, failures } = await replica.ask('insert', { writers, ms: seconds * 1000 });
    if (failures > 0) throw new Error(`${failures} inserts failed`);
    await leaderFirst(replicas);
    return rate;
  };
  const compareWith = (name: string, rateOf: RateOf) =>
    compareRates(settings, {
      unit: 'inserts',
      loads: IN_FLIGHT.map((writers) => [`${writers} in flight`, writers]),
      ours: [
        ['Bellwether, at the leader', through(own, 0)],
        ['Bellwether, at a follower', through(own, 1)],
        [name, rateOf],
      ],
      onPostgres: (postgres, writers) => postgres.insert(writers, seconds),
    });
  const [, other] = checkouts;
  if (other === undefined)
    return withBareLog(settings, (rateOf) => compareWith('the log alone, without SQLite', rateOf));
  const compare = (theirs: Replicas) =>
    compareWith(`${other.name}, at the leader`, through(theirs, 0));
  return withDatabase(data, compare, 'standalone', other);
}

async function measureTransactions(replicas: Replicas, settings: Settings): Promise<string> {
  const { seconds } = settings;
  await replicas.all[0]!.ask('createAccounts', CALLERS);
  const through =
    (count: number) =>
    async ({ callers, rows }: { callers: number; rows: number }) => {
      const used = (await leaderFirst(replicas)).slice(-count);
      const before = await used[0]!.ask('balance');
      const accounts = Array.from({ length: callers }, (_, caller) => caller % rows);
      const shareOf = (at: number) => accounts.filter((_, caller) => caller % count === at);
      const beganMs = performance.now();
      const counts = await Promise.all(
        used.map((it, at) => it.ask('deposit', shareOf(at), seconds * 1000)),
      );
      const tookMs = performance.now() - beganMs;
      const commits = counts.reduce((sum, it) => sum + it);
      if ((await used[0]!.ask('balance')) !== before + commits)
        throw new Error('an update was lost');
      return (commits * 1000) / tookMs;
    };
  return compareRates(settings, {
    unit: 'transactions',
    loads: [
      [`${CALLERS} callers, one row`, { callers: CALLERS, rows: 1 }],
      [`${CALLERS} callers, separate rows`, { callers: CALLERS, rows: CALLERS }],
      ['1 caller', { callers: 1, rows: 1 }],
    ],
    ours: [
      ['Bellwether, on all replicas', through(3)],
      ['Bellwether, on one follower', through(1)],
    ],
    onPostgres: (postgres, { callers, rows }) => postgres.deposit(callers, rows, seconds),
  });
}

async function measureReads(replicas: Replicas): Promise<string> {
  const [leader, follower] = await leaderFirst(replicas);
  await leader.ask('insert', { writers: 100, ms: 3_000 });
  await leaderFirst(replicas);
  const times = await follower.ask('reads', replicas.directory);
  const rows = times.map(({ name, us }) => [name, us.toFixed(2), (us / times[0]!.us).toFixed(2)]);
  return formatTable([['point read on a follower', 'µs', 'ratio'], ...rows]);
}

async function measureFunctions(replicas: Replicas, { rounds }: Settings): Promise<string> {
  const [leader] = await leaderFirst(replicas);
  const results = await leader.ask('functions', replicas.directory, rounds);
  const rows = results.map(({ name, plainMs, stubbedMs, replicaMs }) => [
    name,
    whole(plainMs),
    whole(stubbedMs),
    whole(replicaMs),
    (replicaMs / plainMs).toFixed(1),
  ]);
  return formatTable([
    [
      'update of 200,000 rows, CPU ms',
      'plain SQLite',
      'with empty functions',
      'a replica',
      'ratio',
    ],
    ...rows,
  ]);
}

/** Kills the leader again and again, while a follower inserts. */
async function measureFailovers(replicas: Replicas, { rounds }: Settings): Promise<string> {
  const rows: string[][] = [];
  for (const writers of IN_FLIGHT) {
    const pausesMs: number[] = [];
    let [failed, wrong] = [0, 0];
    while (pausesMs.length < rounds * FAILOVERS_PER_ROUND) {
      const [leader, follower] = await leaderFirst(replicas);
      await follower.ask('insert', { writers, ms: 1_000 });
      const before = await follower.ask('orders');
      const writing = follower.ask('insert', { writers, ms: 700 });
      await sleep(200);
      await leader.kill();
      const { pauseMs, inserts, failures } = await writing;
      pausesMs.push(pauseMs);
      failed += failures;
      wrong += Math.abs((await follower.ask('orders')) - before - inserts);
      await leader.open();
    }
    say(`${writers} in flight: pauses of ${pausesMs.map(whole).join(', ')} ms`);
    const [median] = mediansOf(pausesMs.map((ms) => [ms]));
    const figures = [pausesMs.length, median!, Math.max(...pausesMs), failed, wrong];
    rows.push([`${writers} in flight`, ...figures.map(whole)]);
  }
  const headings = ['kills', 'median pause, ms', 'longest, ms', 'failed', 'lost or doubled'];
  return formatTable([['leader killed', ...headings], ...rows]);
}

type Measure = (replicas: Replicas, settings: Settings) => Promise<string>;

const onNewDatabase = (measure: Measure) => (settings: Settings) =>
  withDatabase(settings.data, (replicas) => measure(replicas, settings));

const onEachCheckout = (measure: Measure) => async (settings: Settings) => {
  const tables: string[] = [];
  for (const checkout of settings.checkouts) {
    if (tables.length > 0) tables.push(`${checkout.name}:`);
    tables.push(
      await withDatabase(settings.data, (it) => measure(it, settings), 'standalone', checkout),
    );
  }
  return tables.join('\n\n');
};

const MEASURE = {
  inserts: onNewDatabase(measureInserts),
  transactions: onNewDatabase(measureTransactions),
  reads: onEachCheckout(measureReads),
  workload: measureWorkload,
  functions: onEachCheckout(measureFunctions),
  failover: onNewDatabase(measureFailovers),
  large: onEachCheckout((replicas, { megabytes }) => measureLarge(replicas, megabytes * 1e6)),
  'app-idle': measureIdleApp,
  'app-inserts': measureAppInserts,
};

function parseSizes(text: string): number[] {
  const sizes = new Set(
    splitList(text).map((it) => parseNumber('--rows', it, ROWS_MIN, 10_000_000)),
  );
  if (sizes.size <= SIZES_MAX) return [...sizes];
  throw new UsageError(`--rows takes at most ${SIZES_MAX} sizes, not ${sizes.size}`);
}

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      only: { type: 'string' },
      seconds: { type: 'string', default: '3' },
      rounds: { type: 'string', default: '5' },
      rows: { type: 'string', default: ROWS },
      megabytes: { type: 'string', default: '5000' },
      data: { type: 'string', default: tmpdir() },
      against: { type: 'string' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const settings: Settings = {
    seconds: parseNumber('--seconds', values.seconds, 1, 10_000),
    rounds: parseNumber('--rounds', values.rounds, 1, 100),
    rows: parseSizes(values.rows),
    megabytes: parseNumber('--megabytes', values.megabytes, 200, 1_000_000),
    data: checkDirectory('--data', values.data),
    checkouts: checkoutsWith(values.against),
  };
  if (values.write !== undefined) checkPart(values.write);
  const tables: string[] = [];
  for (const part of select('--only', PARTS, values.only)) {
    tables.push(await MEASURE[part](settings));
  }
  publish('sqlite', tables, values.write);
});

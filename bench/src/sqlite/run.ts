// Measures replicated SQLite on three processes.
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { checkDirectory, parseNumber, select } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say } from '../program.ts';
import { mediansOf } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { measureAppInserts, measureIdleApp } from './in-app.ts';
import { measureLarge } from './large.ts';
import { findPostgres, Postgres } from './postgres.ts';
import { leaderFirst, type Replicas, withDatabase } from './replicas.ts';

const PARTS = ['inserts', 'reads', 'failover', 'large', 'app-idle', 'app-inserts'] as const;
const IN_FLIGHT = [100, 1];
const FAILOVERS_PER_ROUND = 4;
const USAGE = `Measures replicated SQLite on three processes, and PostgreSQL with one synchronous standby
where Debian's package is installed. Needs Linux.

usage: npm run bench -- sqlite [options]
  --only PART,...   of: ${PARTS.join(', ')} (default: all)
  --seconds N       of each insert load (default 3)
  --rounds N        by turns, after a warm-up round; the tables have medians (default 5)
  --megabytes N     size of the large database; it needs eight times that on disk (default 5000)
  --data DIR        where the temporary directories are made (default ${tmpdir()})
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

interface Settings {
  readonly seconds: number;
  readonly rounds: number;
  readonly megabytes: number;
  readonly data: string;
}

type Contestant = readonly [name: string, insert: (inFlight: number) => Promise<number>];

async function measureInserts(replicas: Replicas, settings: Settings): Promise<string> {
  const { seconds, rounds, data } = settings;
  const through = (at: 0 | 1) => async (writers: number) => {
    const replica = (await leaderFirst(replicas))[at];
    const { rate, failures } = await replica.ask('insert', { writers, ms: seconds * 1000 });
    if (failures > 0) throw new Error(`${failures} inserts failed`);
    await leaderFirst(replicas);
    return rate;
  };
  const contestants: Contestant[] = [
    ['Bellwether, at the leader', through(0)],
    ['Bellwether, at a follower', through(1)],
  ];
  const programs = findPostgres();
  const postgres = programs === undefined ? undefined : await Postgres.start(programs, data);
  if (postgres === undefined) say('PostgreSQL is not installed: apt-get install postgresql');
  else contestants.push([`PostgreSQL ${postgres.version}`, (n) => postgres.insert(n, seconds)]);
  const runs = contestants.map((): number[][] => []);
  for (let round = 0; round <= rounds; round += 1) {
    for (const turn of contestants.keys()) {
      const at = (turn + round) % contestants.length;
      const [name, insert] = contestants[at]!;
      const rates: number[] = [];
      for (const inFlight of IN_FLIGHT) rates.push(await insert(inFlight));
      say(`${name}, round ${round}: ${rates.map(whole).join('  ')} inserts/s`);
      if (round > 0) runs[at]!.push(rates);
    }
  }
  postgres?.stop();
  const rows = contestants.map(([name], at) => [name, ...mediansOf(runs[at]!).map(whole)]);
  return formatTable([['inserts per second', ...IN_FLIGHT.map((n) => `${n} in flight`)], ...rows]);
}

async function measureReads(replicas: Replicas): Promise<string> {
  const [leader, follower] = await leaderFirst(replicas);
  await leader.ask('insert', { writers: 100, ms: 3_000 });
  await leaderFirst(replicas);
  const times = await follower.ask('reads', replicas.directory);
  const rows = times.map(({ name, us }) => [name, us.toFixed(2), (us / times[0]!.us).toFixed(2)]);
  return formatTable([['point read on a follower', 'µs', 'ratio'], ...rows]);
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

const onNewDatabase =
  (measure: (replicas: Replicas, settings: Settings) => Promise<string>) => (settings: Settings) =>
    withDatabase(settings.data, (replicas) => measure(replicas, settings));

const MEASURE = {
  inserts: onNewDatabase(measureInserts),
  reads: onNewDatabase(measureReads),
  failover: onNewDatabase(measureFailovers),
  large: onNewDatabase((replicas, { megabytes }) => measureLarge(replicas, megabytes * 1e6)),
  'app-idle': measureIdleApp,
  'app-inserts': measureAppInserts,
};

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      only: { type: 'string' },
      seconds: { type: 'string', default: '3' },
      rounds: { type: 'string', default: '5' },
      megabytes: { type: 'string', default: '5000' },
      data: { type: 'string', default: tmpdir() },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const settings: Settings = {
    seconds: parseNumber('--seconds', values.seconds, 1, 10_000),
    rounds: parseNumber('--rounds', values.rounds, 1, 100),
    megabytes: parseNumber('--megabytes', values.megabytes, 200, 1_000_000),
    data: checkDirectory('--data', values.data),
  };
  if (values.write !== undefined) checkPart(values.write);
  const tables: string[] = [];
  for (const part of select('--only', PARTS, values.only)) {
    tables.push(await MEASURE[part](settings));
  }
  publish('sqlite', tables, values.write);
});

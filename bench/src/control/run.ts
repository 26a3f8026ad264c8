// Gives the same events to one website on Bellwether and on BullMQ, and compares what users see.
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import {
  removeDirectory,
  whyNoCpuQuotas,
  whyNoMemoryCaps,
  whyNoNetworks,
} from '@bellwether/testbed';
import { libraryOf } from '../app/replicas.ts';
import { checkoutsWith } from '../checkout.ts';
import { findRedis } from '../locks/redis.ts';
import { checkDirectory, parseNumber, select } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say } from '../program.ts';
import { bullMqName } from '../queues/contest.ts';
import { EVENTS, type SiteEvent } from './events.ts';
import { readPodSettings } from './manifest.ts';
import { CONTROL, controlTable, findWorse, type Row, verdictOf } from './report.ts';
import { runRound } from './round.ts';
import type { System } from './site.ts';

type EventName = keyof typeof EVENTS;
const NAMES = Object.keys(EVENTS) as EventName[];
const USAGE = `Runs one website on Bellwether and on BullMQ with Redis, and gives both the same faults.
Needs Linux, root and redis-server. Exits with 1 if an event leaves this checkout worse off.

usage: npm run bench -- control [options]
  --only EVENT,...   names or their first words (default: all), of:
${NAMES.map((name) => `                       ${name}`).join('\n')}
  --against DIR      also measure another built checkout, with its own manifest
  --system NAME,...  of: Bellwether, ${CONTROL} and that directory's name (default: all)
  --parallel N       the number of websites that run at a time (default 4)
  --keep DIR         keep the logs, requests and data in a new folder there
  --write PART       write the table into that section of docs/performance.md
  --help             this text`;

function findSystems(against: string | undefined, only: string | undefined): System[] {
  const ours = checkoutsWith(against).map((it) => ({
    name: it.name,
    library: libraryOf(it),
    settings: readPodSettings(it),
  }));
  const all = [...ours, { name: CONTROL, settings: ours[0]!.settings }];
  const known = all.map(({ name }) => name);
  return all.filter(({ name }) => select('--system', known, only).includes(name));
}

function checkMachine(events: readonly SiteEvent[]): void {
  const why =
    whyNoNetworks() ??
    (events.some(({ cores }) => cores) ? whyNoCpuQuotas() : undefined) ??
    (events.some(({ memoryMiB }) => memoryMiB) ? whyNoMemoryCaps() : undefined);
  if (why !== undefined) throw new Error(why);
}

async function measure(
  names: readonly EventName[],
  systems: readonly System[],
  parallel: number,
  directory: string,
): Promise<Row[]> {
  const rounds = names.flatMap((name) =>
    systems.map((system) => ({ name, system, event: EVENTS[name] as SiteEvent })),
  );
  const rows: Row[] = [];
  const work = async (waiting: typeof rounds): Promise<void> => {
    for (let round = waiting.shift(); round !== undefined; round = waiting.shift()) {
      const { name, system, event } = round;
      const figures = await runRound(system, event, join(directory, name, system.name)).catch(
        (cause: Error) => {
          throw new Error(`${name} on ${system.name}: ${cause.message}`, { cause });
        },
      );
      say(`${name} on ${system.name}: ${JSON.stringify(figures)}`);
      rows[rounds.indexOf(round)] = { event: name, system: system.name, figures };
    }
  };
  const light = rounds.filter(({ event }) => !event.isHeavy);
  await Promise.all(Array.from({ length: parallel }, () => work(light)));
  await work(rounds.filter(({ event }) => event.isHeavy));
  return rows;
}

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      only: { type: 'string' },
      against: { type: 'string' },
      system: { type: 'string' },
      parallel: { type: 'string', default: '4' },
      keep: { type: 'string' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const names = select('--only', NAMES, values.only);
  const systems = findSystems(values.against, values.system);
  const parallel = parseNumber('--parallel', values.parallel, 1, 32);
  const parent = checkDirectory('--keep', values.keep ?? tmpdir());
  if (values.write !== undefined) checkPart(values.write);
  const redis = findRedis();
  if ('missing' in redis)
    throw new Error(`${redis.missing} (Debian: apt-get install redis-server)`);
  checkMachine(names.map((name) => EVENTS[name]));
  const directory = mkdtempSync(join(parent, 'bellwether-control-'));
  if (values.keep === undefined) process.on('exit', () => removeDirectory(directory));
  else say(`The logs are in ${directory}`);
  const rows = await measure(names, systems, parallel, directory);
  const ours = systems.filter(({ name }) => name !== CONTROL);
  const verdicts = [
    `The control is ${bullMqName(redis.version)}.`,
    ...ours.map(({ name }) => verdictOf(rows, name)),
  ];
  const hasControl = ours.length < systems.length;
  publish('control', [controlTable(rows), ...(hasControl ? verdicts : [])], values.write);
  if (findWorse(rows, 'Bellwether').length > 0) process.exitCode = 1;
});

// Measures an application's queue on three replicas.
import { parseArgs } from 'node:util';
import { checkoutsWith } from '../checkout.ts';
import { parseNumber, select, splitList } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram } from '../program.ts';
import { measureBacklogs } from './backlog.ts';
import type { Settings } from './contest.ts';
import { measureFailovers } from './failover.ts';
import { measureLatency } from './latency.ts';
import { measureThroughput } from './throughput.ts';

const MEASURE = {
  throughput: measureThroughput,
  'backlog-work': (settings: Settings) => measureBacklogs('work', settings),
  'backlog-recipe': (settings: Settings) => measureBacklogs('recipe', settings),
  latency: measureLatency,
  failover: measureFailovers,
};
const PARTS = Object.keys(MEASURE) as (keyof typeof MEASURE)[];
const BACKLOGS = '1000,100000,1000000';
const USAGE = `Measures app.queue on three replicas, and BullMQ if redis-server is in the PATH. Needs Linux.

usage: npm run bench -- queues [options]
  --only PART,...   of: ${PARTS.join(', ')} (default: all)
  --against DIR     in throughput, also measure another built checkout
  --seconds N       of each round (default 2)
  --rounds N        after a warm-up; the tables have medians (default 3)
  --backlogs N,...  the lengths of the queue (default ${BACKLOGS})
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      only: { type: 'string' },
      against: { type: 'string' },
      seconds: { type: 'string', default: '2' },
      rounds: { type: 'string', default: '3' },
      backlogs: { type: 'string', default: BACKLOGS },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const backlogs = splitList(values.backlogs).map((it) => parseNumber('--backlogs', it, 100, 1e6));
  const settings: Settings = {
    against: checkoutsWith(values.against)[1],
    roundMs: parseNumber('--seconds', values.seconds, 1, 30) * 1000,
    rounds: parseNumber('--rounds', values.rounds, 1, 100),
    backlogs: backlogs.sort((a, b) => a - b),
  };
  if (values.write !== undefined) checkPart(values.write);
  const tables: string[] = [];
  for (const part of select('--only', PARTS, values.only)) {
    tables.push(await MEASURE[part](settings));
  }
  publish('queues', tables, values.write);
});

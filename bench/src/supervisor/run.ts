// Measures three replicas of `bellwether run`.
import { parseArgs } from 'node:util';
import { whyNoLinux } from '@bellwether/testbed';
import { parseNumber, select } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram } from '../program.ts';
import { measureMemory } from './memory.ts';
import { measureModel } from './model.ts';
import { measurePauses } from './pauses.ts';
import { measureRequests } from './requests.ts';

const PARTS = ['pauses', 'requests', 'memory', 'model'] as const;
const USAGE = `Measures a small web server under three replicas of "bellwether run". Needs Linux.

usage: npm run bench -- run [options]
  --only NAME,...   of: ${PARTS.join(', ')} (default: all but model)
  --rounds N        of each fault and each load (default 4)
  --seconds N       of each turn of a load (default 1)
  --settle N        seconds from the start until the memory is read (default 40)
  --clusters N      model: clusters that run at once (default 8)
  --minutes N       model: duration of the faults (default 15)
  --seed N          model: determines the faults (default 1)
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      only: { type: 'string', default: 'pauses,requests,memory' },
      rounds: { type: 'string', default: '4' },
      seconds: { type: 'string', default: '1' },
      settle: { type: 'string', default: '40' },
      clusters: { type: 'string', default: '8' },
      minutes: { type: 'string', default: '15' },
      seed: { type: 'string', default: '1' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const parts = select('--only', PARTS, values.only);
  const rounds = parseNumber('--rounds', values.rounds, 1, 100);
  const seconds = parseNumber('--seconds', values.seconds, 1, 3600);
  const settleSeconds = parseNumber('--settle', values.settle, 10, 3600);
  const model = {
    clusters: parseNumber('--clusters', values.clusters, 2, 30),
    seconds: 60 * parseNumber('--minutes', values.minutes, 1, 120),
    seed: parseNumber('--seed', values.seed, 0, 1e9),
  };
  if (values.write !== undefined) checkPart(values.write);
  const obstacle = whyNoLinux('"bellwether run"');
  if (obstacle !== undefined) throw new Error(obstacle);
  const measure = {
    pauses: () => measurePauses(rounds),
    requests: () => measureRequests(rounds, seconds),
    memory: () => measureMemory(settleSeconds),
    model: () => measureModel(model),
  };
  const tables: string[] = [];
  for (const name of parts) tables.push(await measure[name]());
  publish('run', tables, values.write);
});

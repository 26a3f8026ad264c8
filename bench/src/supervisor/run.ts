// Measures three replicas of `bellwether run`.
import { parseArgs } from 'node:util';
import { whyNoLinux } from '@bellwether/testbed';
import { parseNumber, select } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram } from '../program.ts';
import { measureMemory } from './memory.ts';
import { measurePauses } from './pauses.ts';
import { measureRequests } from './requests.ts';

const PARTS = ['pauses', 'requests', 'memory'] as const;
const USAGE = `Measures a small web server under three replicas of "bellwether run". Needs Linux.

usage: npm run bench -- run [options]
  --only NAME,...   of: ${PARTS.join(', ')} (default: all)
  --rounds N        of each fault and each load (default 4)
  --seconds N       of each turn of a load (default 1)
  --settle N        seconds from the start until the memory is read (default 40)
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      only: { type: 'string' },
      rounds: { type: 'string', default: '4' },
      seconds: { type: 'string', default: '1' },
      settle: { type: 'string', default: '40' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const parts = select('--only', PARTS, values.only);
  const rounds = parseNumber('--rounds', values.rounds, 1, 100);
  const seconds = parseNumber('--seconds', values.seconds, 1, 3600);
  const settleSeconds = parseNumber('--settle', values.settle, 10, 3600);
  if (values.write !== undefined) checkPart(values.write);
  const obstacle = whyNoLinux('"bellwether run"');
  if (obstacle !== undefined) throw new Error(obstacle);
  const measure = {
    pauses: () => measurePauses(rounds),
    requests: () => measureRequests(rounds, seconds),
    memory: () => measureMemory(settleSeconds),
  };
  const tables: string[] = [];
  for (const name of parts) tables.push(await measure[name]());
  publish('run', tables, values.write);
});

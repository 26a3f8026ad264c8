// Measures three replicas of an application that use `joinCluster`.
import { parseArgs } from 'node:util';
import { checkoutsWith } from '../checkout.ts';
import { parseNumber, select, splitList } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram } from '../program.ts';
import { measureBlocks, measureHandOvers } from './faults.ts';
import { IDLE_EXTRAS, measureIdle } from './idle.ts';
import { measureKeys } from './keys.ts';
import { type OperationName, OPERATIONS } from './operations.ts';
import { measureRates } from './rates.ts';
import { measureScale } from './scale.ts';

const CASES = ['hand-over', 'block', 'rates', 'keys', 'scale', 'idle'] as const;
const CALLS = Object.keys(OPERATIONS) as OperationName[];
const USAGE = `Measures three replicas that form a cluster with joinCluster. Needs Linux.

usage: npm run bench -- app [options]
  --case NAME,...   of: ${CASES.join(', ')} (default: all)
  --calls NAME,...  in the case rates, of: ${CALLS.join(', ')} (default: all)
  --against DIR     in rates and idle, also measure another built checkout
  --replicas N,...  the sizes in scale and idle (default 3,10,30)
  --with NAME,...   in idle, each replica also has: ${IDLE_EXTRAS.join(', ')}
  --rounds N        of each row, except in keys, scale and idle (default 3)
  --seconds N       of each turn of a load (default 1)
  --python PROGRAM  a Python that has pysyncobj (default python3)
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      case: { type: 'string', default: CASES.join(',') },
      rounds: { type: 'string', default: '3' },
      seconds: { type: 'string', default: '1' },
      calls: { type: 'string', default: CALLS.join(',') },
      against: { type: 'string' },
      replicas: { type: 'string', default: '3,10,30' },
      with: { type: 'string' },
      python: { type: 'string', default: 'python3' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const cases = select('--case', CASES, values.case);
  const operations = select('--calls', CALLS, values.calls);
  const counts = splitList(values.replicas).map((it) => parseNumber('--replicas', it, 3, 100));
  const extras = values.with === undefined ? [] : select('--with', IDLE_EXTRAS, values.with);
  const { python, against } = values;
  const rounds = parseNumber('--rounds', values.rounds, 1, 100);
  const seconds = parseNumber('--seconds', values.seconds, 1, 3600);
  if (values.write !== undefined) checkPart(values.write);
  const measure = {
    'hand-over': () => measureHandOvers(rounds),
    block: () => measureBlocks(rounds),
    rates: () => measureRates({ operations, rounds, ms: seconds * 1000, python, against }),
    keys: measureKeys,
    scale: () => measureScale(counts),
    idle: () => measureIdle(checkoutsWith(against), counts, extras),
  };
  const tables: string[] = [];
  for (const name of cases) tables.push(await measure[name]());
  publish('app', tables, values.write);
});

// Measures three replicas of an application that use `joinCluster`.
import { parseArgs } from 'node:util';
import { parseNumber, splitList, UsageError } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram } from '../program.ts';
import { measureBlocks, measureHandOvers } from './faults.ts';
import { measureIdle } from './idle.ts';
import { measureMaps } from './maps.ts';

const CASES = ['hand-over', 'block', 'map', 'idle'] as const;
const USAGE = `Measures three replicas that form a cluster with joinCluster. Needs Linux.

usage: npm run bench -- app [options]
  --case NAME,...   of: ${CASES.join(', ')} (default: all)
  --rounds N        new clusters for each row, except idle (default 3)
  --seconds N       of each write load (default 3)
  --python PROGRAM  a Python that has pysyncobj (default python3)
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

function parseCase(name: string): (typeof CASES)[number] {
  const found = CASES.find((each) => each === name);
  if (found !== undefined) return found;
  throw new UsageError(`--case: unknown value "${name}"; the cases are ${CASES.join(', ')}`);
}

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      case: { type: 'string', default: CASES.join(',') },
      rounds: { type: 'string', default: '3' },
      seconds: { type: 'string', default: '3' },
      python: { type: 'string', default: 'python3' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const cases = splitList(values.case).map(parseCase);
  const rounds = parseNumber('--rounds', values.rounds, 1, 100);
  const seconds = parseNumber('--seconds', values.seconds, 1, 3600);
  if (values.write !== undefined) checkPart(values.write);
  const measure = {
    'hand-over': () => measureHandOvers(rounds),
    block: () => measureBlocks(rounds),
    map: () => measureMaps(rounds, seconds * 1000, values.python),
    idle: measureIdle,
  };
  const tables: string[] = [];
  for (const name of cases) tables.push(await measure[name]());
  publish('app', tables, values.write);
});

import { tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { Ensemble } from '../ensemble.ts';
import { errorCountsOf } from '../failover/report.ts';
import { findFailoverSystems } from '../failover/systems.ts';
import { checkDirectory, parseNumber, select } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say, sayLogs } from '../program.ts';
import { formatTable, whole } from '../table.ts';
import { CONDITIONS, type Condition } from './conditions.ts';
import { runAlarmRound, type AlarmResult } from './round.ts';

const USAGE = `Counts the false alarms of a healthy 3-node Bellwether cluster in harsh conditions.

usage: npm run bench -- alarms [options]
  --only NAME,...   the conditions, which run one after another (default: all)
  --minutes N       of each condition (default 30)
  --seconds N       instead of --minutes
  --logs            print the servers' logs after each condition
  --data DIR        where the servers' temporary directories are made (default ${tmpdir()})
  --write PART      write the table into that section of docs/performance.md
  --help            this text

${CONDITIONS.map(({ name, title }) => `  ${name.padEnd(18)}${title}`).join('\n')}

jitter and throttled need Linux and root. Several runs may share a machine. The exit code is 1 if
a condition could not be measured, the leader changed, or a write was doubled or lost.`;

const DEFINITIONS = {
  only: { type: 'string' },
  minutes: { type: 'string', default: '30' },
  seconds: { type: 'string' },
  logs: { type: 'boolean', default: false },
  data: { type: 'string', default: tmpdir() },
  write: { type: 'string' },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

const HEADINGS = [
  'condition',
  'leader changes',
  'suspicions',
  'route changes',
  'writes/s',
  'longest pause, ms',
  'failed / doubled / lost',
];

async function measure(
  condition: Condition,
  seconds: number,
  directory: string,
): Promise<AlarmResult & { readonly title: string }> {
  const system = findFailoverSystems(['bellwether'], undefined)[0]!;
  const site = await condition.makeSite();
  if ('missing' in site) throw new Error(site.missing);
  try {
    const ensemble = await Ensemble.start(system, directory, site);
    try {
      const result = await runAlarmRound({ system, ensemble }, condition, seconds);
      const share = site.throttledShare?.();
      const note = share === undefined ? '' : ` (throttled in ${whole(100 * share)} % of periods)`;
      return { ...result, title: `${condition.title}${note}` };
    } finally {
      await ensemble.destroy();
    }
  } finally {
    site.destroy();
  }
}

await runProgram(async () => {
  const { values } = parseArgs({ options: DEFINITIONS });
  if (values.help) return void process.stdout.write(`${USAGE}\n`);
  const names = select(
    '--only',
    CONDITIONS.map(({ name }) => name),
    values.only,
  );
  const seconds =
    values.seconds === undefined
      ? 60 * parseNumber('--minutes', values.minutes, 1, 1_440)
      : parseNumber('--seconds', values.seconds, 1, 86_400);
  const directory = checkDirectory('--data', values.data);
  if (values.write !== undefined) checkPart(values.write);
  const rows = [HEADINGS];
  for (const condition of CONDITIONS.filter(({ name }) => names.includes(name))) {
    try {
      const result = await measure(condition, seconds, directory);
      const { title, leaderChanges, suspicions, routeChanges, writesPerSecond, pauseMs } = result;
      const figures = [leaderChanges, suspicions, routeChanges, writesPerSecond, pauseMs];
      rows.push([title, ...figures.map(whole), errorCountsOf([result]).join(' / ')]);
      if (values.logs) sayLogs(result.logs);
      if (leaderChanges + result.doubled + result.lost > 0) process.exitCode = 1;
    } catch (error) {
      say(`${condition.name} is not measured: ${(error as Error).message}`);
      process.exitCode = 1;
    }
  }
  const duration = seconds % 60 === 0 ? `${seconds / 60} min` : `${seconds} s`;
  publish('alarms', [`${duration} of each condition.`, formatTable(rows)], values.write);
});

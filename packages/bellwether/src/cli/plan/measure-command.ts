import { type Command, InvalidArgumentError, Option } from 'commander';
import { DURATION_HELP, parseDuration } from '../../common/text/duration.ts';
import { wholeArgument } from '../arguments.ts';
import { withLogin } from '../login-options.ts';
import { everyServerOption } from '../server-option.ts';
import type { MeasureOptions } from './measure.ts';

const RATE_MAX = 10_000;
const KILLS_MAX = 10_000;

const MEASURE_HELP = `
Writes and reads are sent to every node at a fixed rate, whether or not earlier ones were answered. They
go to znodes below /bellwether-measure, which are removed at the end.

--kill needs the nodes of a "bellwether dev --restart", in order, and its --data directory: whoever leads
is killed with SIGKILL, both of its processes at once, as soon as the one before is back.`;

export function addMeasure(program: Command, onExitCode: (code: number) => void): void {
  withLogin(program.command('measure'))
    .description('measure from outside how available a running cluster is')
    .addOption(everyServerOption())
    .addOption(timeOption('--for <time>', 'how long', '1m'))
    .option('--rate <n>', 'writes, and reads, a second on every node', rateArgument, 100)
    .option('--kill <n>', 'kill the leader this many times, instead of --for', killsArgument)
    .option(
      '--data <dir>',
      'directory of the "bellwether dev" whose leaders are killed',
      '.bellwether',
    )
    .addOption(timeOption('--settle <time>', 'between a cluster that is whole and a kill', '500ms'))
    .option('--json', 'for programs', false)
    .addHelpText('after', MEASURE_HELP)
    .action(async (options: MeasureOptions) => {
      const { showMeasurement } = await import('./measure.ts');
      onExitCode(await showMeasurement(options));
    });
}

function timeOption(flags: string, what: string, usual: string): Option {
  return new Option(flags, what).argParser(timeArgument).default(timeArgument(usual), usual);
}

function timeArgument(text: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined && ms > 0 && ms < Infinity) return ms;
  throw new InvalidArgumentError(`Write ${DURATION_HELP}, above 0.`);
}

function rateArgument(text: string): number {
  return wholeArgument(text, 1, RATE_MAX);
}

function killsArgument(text: string): number {
  return wholeArgument(text, 1, KILLS_MAX);
}

import { type Command, Option } from 'commander';
import { type Knob, KNOBS } from '../../tools/plan/knobs.ts';
import { tlsOptions } from '../server-option.ts';
import type { PlanOptions } from './plan.ts';

const PLAN_HELP = `
TIME is a number and a unit: us, ms, s, m, h, d, w, y (30d, 1.5h, 1h30m), or "never". Missing
values come from --config, or are assumed; the assumptions are listed. --model textbook computes the
textbook's formula instead, from --heartbeat, --election, --sync and --period. The options for
TLS apply to --measured https://... --lease and the options --program-* imply --run.
docs/concepts/availability.md explains the model.
`;

const VALUES: Readonly<Record<Knob['kind'], string>> = {
  duration: 'time',
  count: 'n',
  percent: 'percent',
  bytes: 'bytes',
};

export function addPlan(program: Command, onExitCode: (code: number) => void): void {
  const command = program
    .command('plan')
    .description('calculate how available a cluster will be, and what would improve it')
    .option('--config <file>', 'plan for the cluster in this configuration')
    .option('--measured <url>', "use measurements of a live cluster, from a node's admin server")
    .option('--witness', 'plan for two voters and a witness', false)
    .option('--run', 'plan for a program under "bellwether run"', false)
    .option('--placement <zones>', 'the zone of each voter, as in a,a,b,b,c')
    .option('--check-zones', 'exit with 1 unless any one zone may fail', false)
    .option('--json', 'print JSON', false)
    .option('--html <file>', 'write a report with plots, as a single file; "-": standard output')
    .option('--plots <dir>', 'write the plots as SVG files');
  for (const { name, kind, what } of KNOBS) command.option(`--${name} <${VALUES[kind]}>`, what);
  for (const option of tlsOptions()) command.addOption(option);
  command
    .addOption(
      new Option('--model <model>', 'the availability model')
        .choices(['default', 'textbook'])
        .default('default'),
    )
    .option('--election <time>', 'textbook model: election time', '1s')
    .option('--sync <time>', 'textbook model: synchronization time', '2s')
    .option('--period <time>', 'textbook model: period with one failure', '100s')
    .addHelpText('after', PLAN_HELP)
    .action(async (options: PlanOptions) => {
      const { plan } = await import('./plan.ts');
      onExitCode(await plan(options));
    });
}

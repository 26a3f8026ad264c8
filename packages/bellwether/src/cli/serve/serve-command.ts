import { type Command, Option } from 'commander';
import { LOG_FORMATS, LOG_LEVELS } from '../../common/log/logger.ts';
import { choiceOption } from '../arguments.ts';
import type { ServeOptions } from './serve.ts';

const SERVE_HELP = `
CONFIG is Bellwether's own YAML (docs/reference/configuration.md) or a ZooKeeper zoo.cfg, told apart by their
names (.yaml, .yml; .cfg, .conf, .properties) or else by their contents. All mistakes in it are
reported at once. The log goes to standard error (docs/operating/monitoring.md). SIGINT, SIGTERM and the end of the
terminal stop the node cleanly; with nohup it stays when the terminal goes.`;

export function addServe(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('serve <CONFIG>')
    .description('run one node')
    .option('--check', 'only check the configuration', false)
    .option('--json', 'with --check: for programs', false)
    .addOption(
      choiceOption(
        '--log-level <level>',
        'the least that is logged; instead of log.level',
        LOG_LEVELS,
      ).env('BELLWETHER_LOG_LEVEL'),
    )
    .addOption(
      choiceOption(
        '--log-format <format>',
        'a line or a JSON object for each message; instead of log.format',
        LOG_FORMATS,
      ).env('BELLWETHER_LOG_FORMAT'),
    )
    .addOption(new Option('--supervised', 'report to the parent process').hideHelp().default(false))
    .addHelpText('after', SERVE_HELP)
    .action(async (file: string, options: ServeOptions) => {
      const { serve } = await import('./serve.ts');
      onExitCode(await serve(file, options));
    });
}

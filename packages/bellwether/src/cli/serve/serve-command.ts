import { type Command, Option } from 'commander';
import { LOG_FORMATS, LOG_LEVELS } from '../../common/log/logger.ts';
import { choiceOption } from '../arguments.ts';
import type { ServeOptions } from './serve.ts';

const SERVE_HELP = `
CONFIG is a YAML file (docs/reference/configuration.md) or a ZooKeeper zoo.cfg. The format is detected
from the extension (.yaml, .yml; .cfg, .conf, .properties), or else from the contents. All errors are
reported at once. The log goes to standard error (docs/operating/monitoring.md). SIGINT, SIGTERM and
a closed terminal stop the node gracefully. Without a terminal, or under nohup, SIGHUP reopens its logs.`;

export function addServe(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('serve <CONFIG>')
    .description('run one node')
    .option('--check', 'only check the configuration', false)
    .option('--json', 'with --check: print JSON', false)
    .addOption(
      choiceOption(
        '--log-level <level>',
        'the lowest level to log; overrides log.level',
        LOG_LEVELS,
      ).env('BELLWETHER_LOG_LEVEL'),
    )
    .addOption(
      choiceOption(
        '--log-format <format>',
        'the format of log lines; overrides log.format',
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

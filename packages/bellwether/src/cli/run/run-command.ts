import { type Command, Option } from 'commander';
import { LOG_FORMATS, LOG_LEVELS } from '../../common/log/logger.ts';
import { RUN_DEFAULTS } from '../../run/limits.ts';
import { choiceOption, directoryArgument, wholeArgument } from '../arguments.ts';
import { dataOptions } from './data-flags.ts';
import {
  adminArgument,
  durationArgument,
  mappingArgument,
  proxiesArgument,
  readyArgument,
  signalArgument,
} from './run-arguments.ts';
import type { RunFlags } from './run-settings.ts';

const RUN_HELP = `
Start the same command on three machines, or on two with a witness, and give all of them
BELLWETHER_DISCOVERY and BELLWETHER_SECRET. One runs the program, and each forwards its clients to
that one. If it fails, another starts the program, and requests wait for that. Without discovery,
the program runs alone. It needs Linux. See docs/guides/run.md.

The program must stay in the foreground, and listen on 127.0.0.1 or on all addresses. It gets
BELLWETHER_FENCING_TOKEN and BELLWETHER_REPLICA, and PORT if that is not set. SIGTERM moves it to
another replica, and ends this one.

Its memory does not move with it, and its files do only with --data. Whatever it has written to
those folders before it answers a client is then there after any failover. The first start adopts
the one folder that is not empty. See docs/guides/run-data.md.`;

const TIMES = 'Options for times and limits:';
const CLUSTER = 'Options for the cluster:';

const time = (flag: string, text: string, defaultMs: number, minMs = 0, maxMs?: number): Option =>
  new Option(`${flag} <time>`, `${text} (default: ${defaultMs / 1_000}s)`)
    .argParser(durationArgument(minMs, maxMs))
    .helpGroup(TIMES);

function timeOptions(): readonly Option[] {
  const { leaseMs, startTimeoutMs, unhealthyMs, drainTimeoutMs, stopTimeoutMs } = RUN_DEFAULTS;
  const waiting = `requests that may wait on one replica (default: ${RUN_DEFAULTS.waitingMax})`;
  return [
    time('--lease', 'silence after which a replica is replaced', leaseMs, 1_000, 24_000),
    time(
      '--start-timeout',
      'time for the program to become ready; up to 1h while it works, unless given',
      startTimeoutMs,
      100,
    ),
    time(
      '--unhealthy-after',
      'restart it when its checks fail for this long; 120s for no answer, unless given',
      unhealthyMs,
      100,
    ),
    time('--drain-timeout', 'time for its requests to end before a stop', drainTimeoutMs),
    time(
      '--stop-timeout',
      'time between its stop signal and SIGKILL; up to 85s in a planned stop, unless given',
      stopTimeoutMs,
    ),
    time('--wait-timeout', 'time that a request waits for it', RUN_DEFAULTS.waitTimeoutMs),
    new Option('--max-waiting <n>', waiting)
      .argParser((text) => wholeArgument(text, 0, 1_000_000))
      .helpGroup(TIMES),
  ];
}

function clusterOptions(): readonly Option[] {
  return [
    new Option('--discovery <name>', 'a DNS name or a list of hosts').env('BELLWETHER_DISCOVERY'),
    new Option('--name <name>', "the application's name (default: app)"),
    new Option('--replica-name <name>', "this replica's name (default: the host name)"),
    new Option(
      '--state-dir <dir>',
      'keeps its votes and its copy of the data (default: below ~/.local/state/bellwether)',
    )
      .argParser((text) => text && directoryArgument(text))
      .env('BELLWETHER_DATA_DIR'),
    new Option(
      '--witness-module <file>',
      'a JavaScript file that exports a witness, for two machines',
    ),
    new Option('--ca <file>', "the authority of the replicas' certificates").env(
      'BELLWETHER_TLS_CA',
    ),
    new Option('--cert <file>', "this replica's, in place of a secret").env('BELLWETHER_TLS_CERT'),
    new Option('--key <file>', 'its private key, if in a separate file').env('BELLWETHER_TLS_KEY'),
  ].map((option) => option.helpGroup(CLUSTER));
}

export function addRun(program: Command, onExitCode: (code: number) => void): void {
  const command = program
    .command('run')
    .description('keep any program running on one of several machines, and forward its ports')
    .usage('[options] -- COMMAND...')
    .argument('<COMMAND...>', 'the program and its arguments')
    .option(
      '--port <port:own>',
      "forward a port to the program's own, as in [HOST:]8080:3000; repeatable. It carries HTTP " +
        'and WebSockets; add /tcp for anything else, or /proxy for TCP with the PROXY protocol',
      mappingArgument,
    )
    .option('--ready <path>', 'answers GET while the program is ready and healthy', readyArgument)
    .option('--trust-proxy <addresses>', 'keep X-Forwarded- fields from these', proxiesArgument)
    .option('--stop-signal <signal>', 'stops the program (default: SIGTERM)', signalArgument)
    .option('--admin <[host:]port>', 'serve probes, metrics and the dashboard', adminArgument)
    .option('--local', 'start three replicas on this machine, to try it out', false)
    .addOption(
      choiceOption('--log-level <level>', 'the lowest level to log', LOG_LEVELS)
        .default('info')
        .env('BELLWETHER_LOG_LEVEL'),
    )
    .addOption(
      choiceOption('--log-format <format>', 'the format of log lines', LOG_FORMATS)
        .default('text')
        .env('BELLWETHER_LOG_FORMAT'),
    )
    .addOption(new Option('--supervised', 'report to the parent process').hideHelp());
  for (const option of [...dataOptions(), ...timeOptions(), ...clusterOptions()])
    command.addOption(option);
  command.addHelpText('after', RUN_HELP).action(async (words: string[], flags: RunFlags) => {
    const { supervise } = await import('./supervise.ts');
    onExitCode(await supervise(words as [string, ...string[]], flags));
  });
}

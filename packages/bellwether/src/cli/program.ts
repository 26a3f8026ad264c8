import type { Command } from 'commander';
import { packageVersion } from '../common/release.ts';
import { DEV_NODES_MAX, DEV_SUPER_USER } from '../tools/dev/dev-limits.ts';
import type { DevOptions } from '../tools/dev/dev.ts';
import { addKeep } from './app/keep-command.ts';
import { portArgument, wholeArgument } from './arguments.ts';
import { addBackup, addRecover } from './backup/backup-command.ts';
import { addCertificates } from './certificates/certificates-command.ts';
import { addGroups } from './cluster/groups-command.ts';
import { addMembers } from './cluster/members-command.ts';
import { addPrepareStop, addTransfer } from './cluster/transfer-command.ts';
import { finishHelp } from './help.ts';
import { addHistory } from './history/history-command.ts';
import { addKeys } from './keys/keys-command.ts';
import { addShell } from './keys/shell.ts';
import { addImport, addInspect } from './migrate/import-command.ts';
import { addTakeover } from './migrate/takeover-command.ts';
import { addMeasure } from './plan/measure-command.ts';
import { addPlan } from './plan/plan-command.ts';
import { addLocks, addQueues, addServices } from './recipes/recipes-command.ts';
import { addRun } from './run/run-command.ts';
import { addSwitchover } from './run/switchover-command.ts';
import { bareProgram } from './run-program.ts';
import { addServe } from './serve/serve-command.ts';
import { addTls } from './server-option.ts';
import { simulate } from './simulate.ts';
import { addSql } from './sql/sql-command.ts';
import { addFailovers } from './status/failovers-command.ts';
import { addHealth } from './status/health-command.ts';
import { addStatus } from './status/status-command.ts';
import { addUpgradeCheck } from './status/upgrade-check-command.ts';

const PROGRAM_HELP = `
Examples:
  bellwether run --local --port 8080:3000 -- npm start   try a failover of your own program
  bellwether dev                                         three servers on ports 2181 to 2183
  bellwether serve zoo.cfg                               one server, with ZooKeeper's settings
  bellwether health                                      show what needs fixing

"bellwether COMMAND --help" explains a command. The manual begins at docs/README.md in the package.

To reach an application or "bellwether run", set its BELLWETHER_DISCOVERY and BELLWETHER_SECRET.
Select servers with --server, or for all commands with BELLWETHER_SERVER=host:port,...
--tls or --ca FILE connects over TLS, as do BELLWETHER_TLS=1 and BELLWETHER_TLS_CA=FILE.
On a node, --config FILE or BELLWETHER_CONFIG=FILE uses its own address and keys.

Exit codes: 0 success, 1 failure, 2 invalid arguments or configuration, 70 a node stopped
because it was unsafe to continue. "bellwether health" has its own codes.`;

const DEV_HELP = `
Each node runs as a separate process. With --port 2181 and three nodes, clients connect to 2181, 2182
and 2183, and the nodes to each other at 2184, 2185 and 2186. DIR/pids has a line "<node> <pid>" for
every process, so that one can be killed; DIR/node-<n>/log.txt is its log.
GET /heartbeat, /live, /ready, /leader and /follower are answered at 2171, 2172 and 2173.
Ctrl-C stops all of them; the data stays.

To try administrative commands, use the admin servers at http://127.0.0.1:2187/commands and
the next two ports, and the super user: --auth ${DEV_SUPER_USER}. A spare node is configured
and can be started and added:
  bellwether serve .bellwether/node-4/node.yaml
  bellwether members add 4 127.0.0.1:2191 --client 2190 --auth ${DEV_SUPER_USER}`;

/**
 * Each command imports its implementation lazily, which keeps startup fast.
 *
 * @param onExitCode called with the exit code of a command that ran to completion
 */
export function buildProgram(onExitCode: (code: number) => void): Command {
  const program = bareProgram().addHelpText('after', PROGRAM_HELP);
  program.commandsGroup('Keep an existing program running:');
  addRun(program, onExitCode);
  addSwitchover(program);
  program.commandsGroup('Work with an application that uses joinCluster:');
  addSql(program, onExitCode);
  addQueues(program, onExitCode);
  program.commandsGroup('Run ZooKeeper-compatible servers:');
  addDev(program, onExitCode);
  addServe(program, onExitCode);
  addMembers(program, onExitCode);
  addGroups(program, onExitCode);
  addTransfer(program, onExitCode);
  addUpgradeCheck(program, onExitCode);
  addPrepareStop(program, onExitCode);
  program.commandsGroup("Read and write a server's data (znodes):");
  addKeys(program);
  addShell(program, onExitCode);
  program.commandsGroup('Move from ZooKeeper:');
  addInspect(program, onExitCode);
  addImport(program, onExitCode);
  addTakeover(program, onExitCode);
  program.commandsGroup('Check a cluster:');
  addHealth(program, onExitCode);
  addStatus(program, onExitCode);
  addFailovers(program, onExitCode);
  addLocks(program, onExitCode);
  addServices(program, onExitCode);
  program.commandsGroup('Back up and recover:');
  addBackup(program, onExitCode);
  addHistory(program, onExitCode);
  addRecover(program, onExitCode);
  addKeep(program, onExitCode);
  program.commandsGroup('Plan and prepare:');
  addCertificates(program, onExitCode);
  addPlan(program, onExitCode);
  addMeasure(program, onExitCode);
  addSimulate(program, onExitCode);
  program.commandsGroup('Other commands:').helpCommand(true);
  program
    .command('version')
    .description('print the version')
    .option('--json', 'print JSON', false)
    .action(({ json }: { readonly json: boolean }) => {
      const version = packageVersion();
      process.stdout.write(`${json ? JSON.stringify({ version }) : version}\n`);
    });
  addTls(program);
  finishHelp(program);
  return program;
}

function addDev(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('dev')
    .description('run a local cluster of real processes, to try things out')
    .option('--nodes <n>', `number of nodes, 1 to ${DEV_NODES_MAX} (default: 3)`, nodesArgument)
    .option(
      '--port <port>',
      'client port of the first node; the others use the next ports',
      portArgument,
      2181,
    )
    .option('--data <dir>', 'data directory for the nodes', '.bellwether')
    .option('--restart', 'restart a node when its process exits', false)
    .addHelpText('after', DEV_HELP)
    .action(async (options: DevOptions) => {
      const { dev } = await import('../tools/dev/dev.ts');
      onExitCode(await dev(options));
    });
}

/** The simulator handles its own options and help. */
function addSimulate(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('simulate')
    .description(
      'simulate clusters under faults, deterministically (package @bellwether/simulator)',
    )
    .argument('[option...]', 'simulator options, such as --seeds 10000 --minutes 10')
    .allowUnknownOption()
    .helpOption(false)
    .action(async (args: readonly string[]) => onExitCode(await simulate(args)));
}

function nodesArgument(text: string): number {
  return wholeArgument(text, 1, DEV_NODES_MAX);
}

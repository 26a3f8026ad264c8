import type { Command } from 'commander';
import { packageVersion } from '../common/release.ts';
import { DEV_NODES_MAX, DEV_SUPER_USER } from '../tools/dev/dev-limits.ts';
import type { DevOptions } from '../tools/dev/dev.ts';
import { portArgument, timeoutArgument, wholeArgument } from './arguments.ts';
import { addBackup } from './backup/backup-command.ts';
import { addRecover } from './backup/recover-command.ts';
import { addCertificates } from './certificates/certificates-command.ts';
import { addGroups } from './cluster/groups-command.ts';
import { addMembers } from './cluster/members-command.ts';
import { addPrepareStop } from './cluster/prepare-stop-command.ts';
import { addTransfer } from './cluster/transfer-command.ts';
import { finishHelp } from './help.ts';
import { addHistory } from './history/history-command.ts';
import { addKeys } from './keys/keys-command.ts';
import { addShell } from './keys/shell-command.ts';
import { addImport } from './migrate/import-command.ts';
import { addInspect } from './migrate/inspect-command.ts';
import { addTakeover } from './migrate/takeover-command.ts';
import { addMeasure } from './plan/measure-command.ts';
import { addPlan } from './plan/plan-command.ts';
import { bareProgram } from './run-program.ts';
import { addServe } from './serve/serve-command.ts';
import { addTls, serverOption } from './server-option.ts';
import { simulate } from './simulate.ts';
import type { FailoversOptions } from './status/failovers.ts';
import { addHealth } from './status/health-command.ts';
import type { StatusOptions } from './status/status.ts';
import { addUpgradeCheck } from './status/upgrade-check-command.ts';

const PROGRAM_HELP = `
Examples:
  bellwether dev                       three nodes on this machine, clients on ports 2181 to 2183
  bellwether health                    how they are, and what to do about it
  bellwether create /greeting hello    commands on znodes: create, get, set, ls, watch, delete, shell
  bellwether serve /etc/bellwether.yaml
  bellwether serve zoo.cfg             a configuration of ZooKeeper works as it is
  bellwether plan --nodes 5 --mtbf 90d --html report.html
  bellwether simulate --seeds 10000 --minutes 10

Servers are named by --server, or once for all commands by BELLWETHER_SERVER=host:port,...
--tls or --ca FILE connects to them by TLS, as BELLWETHER_TLS=1 and BELLWETHER_TLS_CA=FILE do.

Exit codes: 0 done, 1 it could not be done, 2 wrong arguments or configuration,
70 a node ended by itself, because going on would not be safe. "bellwether health" has its own.`;

const DEV_HELP = `
Every node is a process of its own. With --port 2181 and three nodes, clients connect to 2181, 2182
and 2183, and the nodes to each other at 2184, 2185 and 2186. DIR/pids has a line "<node> <pid>" for
every process, so that one can be killed; DIR/node-<n>/log.txt is what it had to say.
GET /heartbeat, /live, /ready, /leader and /follower are answered at 2171, 2172 and 2173.
Ctrl-C stops all of them; the data stays.

All that operators do can be tried: the admin servers are at http://127.0.0.1:2187/commands and the two
ports behind, and --auth ${DEV_SUPER_USER} may do everything. One more node waits to be started and added:
  bellwether serve .bellwether/node-4/node.yaml
  bellwether members add 4 127.0.0.1:2191 --client 2190 --auth ${DEV_SUPER_USER}`;

const FAILOVERS_HELP = `
Every node tells what it has seen itself since it was started, the newest 100. The phases, in ms:
  suspect   until somebody campaigned         catch up  until everything of before was applied here
  confirm   until the others had agreed       serve     until the first waiting write was committed
  elect     until a leader was known`;

/**
 * What a command does is loaded when it is asked for: none waits for the modules of the others.
 *
 * @param onExitCode is told the command's exit code when it ran to its end
 */
export function buildProgram(onExitCode: (code: number) => void): Command {
  const program = bareProgram().addHelpText('after', PROGRAM_HELP);
  addDev(program, onExitCode);
  addServe(program, onExitCode);
  addKeys(program);
  addShell(program, onExitCode);
  addHealth(program, onExitCode);
  addStatus(program, onExitCode);
  addFailovers(program, onExitCode);
  addMembers(program, onExitCode);
  addGroups(program, onExitCode);
  addTransfer(program, onExitCode);
  addUpgradeCheck(program, onExitCode);
  addPrepareStop(program, onExitCode);
  addCertificates(program, onExitCode);
  addBackup(program, onExitCode);
  addHistory(program, onExitCode);
  addRecover(program, onExitCode);
  addInspect(program, onExitCode);
  addImport(program, onExitCode);
  addTakeover(program, onExitCode);
  addPlan(program, onExitCode);
  addMeasure(program, onExitCode);
  addSimulate(program, onExitCode);
  program
    .command('version')
    .description('print the version')
    .option('--json', 'for programs', false)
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
    .option('--nodes <n>', `how many, 1 to ${DEV_NODES_MAX} (default: 3)`, nodesArgument)
    .option('--port <port>', "the first node's client port, the others' follow", portArgument, 2181)
    .option('--data <dir>', 'where the nodes keep their data', '.bellwether')
    .option('--restart', 'start a node again when its process ends', false)
    .addHelpText('after', DEV_HELP)
    .action(async (options: DevOptions) => {
      const { dev } = await import('../tools/dev/dev.ts');
      onExitCode(await dev(options));
    });
}

function addStatus(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('status')
    .description('ask servers how they are (Bellwether or ZooKeeper)')
    .addOption(serverOption())
    .option('--config <file>', 'ask the local node that has these settings, instead of --server')
    .option('--word <word>', 'the four-letter word to ask with: srvr, mntr, stat', 'srvr')
    .option('--json', 'for programs', false)
    .option('--timeout <ms>', 'how long to wait for an answer', timeoutArgument, 3_000)
    .action(async (options: StatusOptions) => {
      const { showStatus } = await import('./status/status.ts');
      onExitCode(await showStatus(options));
    });
}

function addFailovers(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('failovers')
    .description('show who led when, why that changed, and how long each phase took')
    .addOption(serverOption())
    .option('--json', 'all of it, for programs', false)
    .option('--timeout <ms>', 'how long to wait for an answer', timeoutArgument, 3_000)
    .addHelpText('after', FAILOVERS_HELP)
    .action(async (options: FailoversOptions) => {
      const { showFailovers } = await import('./status/failovers.ts');
      onExitCode(await showFailovers(options));
    });
}

/** Its options are the simulator's own; so is its help. */
function addSimulate(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('simulate')
    .description('run clusters in a deterministic world of faults (package @bellwether/simulator)')
    .argument('[option...]', "the simulator's, e.g. --seeds 10000 --minutes 10")
    .allowUnknownOption()
    .helpOption(false)
    .action(async (args: readonly string[]) => onExitCode(await simulate(args)));
}

function nodesArgument(text: string): number {
  return wholeArgument(text, 1, DEV_NODES_MAX);
}

import type { Command } from 'commander';
import { PORT_OFFSET_DEFAULT } from '../../tools/takeover/limits.ts';
import { portArgument, timeoutArgument } from '../arguments.ts';
import type { FollowOptions } from './follow.ts';
import type { TakeoverCommandOptions } from './takeover.ts';

const FOLLOW_HELP = `
HOSTS lists all servers of a ZooKeeper 3.4 to 3.9 ensemble, separated by commas: HOST, or
HOST:2888:3888 with the two ports of its server.N line. They need no change or restart.

Run this on every new node in place of "bellwether serve". It keeps a copy of the ensemble's state until
"bellwether takeover", and then serves. If restarted after that, it serves at once (docs/migrating/takeover.md).`;

const TAKEOVER_HELP = `
Run this once, on any node, while all of them run "bellwether follow". It checks the nodes, and
waits for you to stop the ZooKeeper servers. The nodes then continue from the same state, and clients
keep their sessions. If it is interrupted, run it again (docs/migrating/takeover.md).
With --check, the exit code is 1 if something blocks the takeover, or ZooKeeper runs again after it.`;

export function addTakeover(program: Command, onExitCode: (code: number) => void): void {
  withLink(program.command('follow <HOSTS>'))
    .description('run a node that follows a ZooKeeper ensemble until it takes over')
    .option(
      '--zookeeper-data <path...>',
      'dataDir or zoo.cfg of old servers, if not that of --config',
    )
    .option('--plain-quorum', 'connect to ZooKeeper in plaintext, even if the nodes use TLS', false)
    .addHelpText('after', FOLLOW_HELP)
    .action(async (hosts: string, options: FollowOptions) => {
      const { follow } = await import('./follow.ts');
      onExitCode(await follow(hosts, options));
    });
  withLink(program.command('takeover'))
    .description('replace ZooKeeper with the nodes that follow it')
    .option('--check', 'only show the status of the nodes, and what blocks the takeover', false)
    .option('--wait <ms>', 'how long to wait for ZooKeeper to stop', timeoutArgument, 600_000)
    .option('--gone <host,...>', 'unreachable old servers that are permanently down')
    .option(
      '--accept-loss',
      'continue without the logs of a majority: the last writes may be lost',
      false,
    )
    .option('--json', 'print JSON', false)
    .addHelpText('after', TAKEOVER_HELP)
    .action(async (options: TakeoverCommandOptions) => {
      const { runTakeover } = await import('./takeover.ts');
      onExitCode(await runTakeover(options));
    });
}

function withLink(command: Command): Command {
  return command
    .requiredOption('--config <file>', 'the configuration of this node: YAML or zoo.cfg')
    .requiredOption(
      '--secret-file <file>',
      'secret that authorizes the takeover, the same on all nodes',
    )
    .option(
      '--port-offset <n>',
      'offset of the control port from the peer port',
      portArgument,
      PORT_OFFSET_DEFAULT,
    );
}

import { type Command, Option } from 'commander';
import type { TlsFlags } from '../../remote/tls-flags.ts';

const APP_GROUP = 'Options for an application (with BELLWETHER_SECRET, or --ca and --cert):';
/** Each of these selects servers, or their files. */
const OF_SERVERS = ['server', 'config', 'admin', 'from', 'at', 'group', 'word'];

export interface AppOptions extends TlsFlags {
  readonly discovery?: string;
  readonly name?: string;
  /** True if the command is for an application, and not for servers. */
  readonly isForApp?: boolean;
}

/** Lets a command reach the replicas of `joinCluster`. */
export function withApp(command: Command): Command {
  const discovery = new Option('--discovery <name>', 'a DNS name, a list of host:port, or "local"');
  const name = new Option('--name <name>', "the application's name, if there are several");
  return command
    .addOption(discovery.env('BELLWETHER_DISCOVERY').helpGroup(APP_GROUP))
    .addOption(name.helpGroup(APP_GROUP))
    .hook('preAction', chooseTarget);
}

/** A flag takes precedence over a variable, and a server's variable over an application's. */
function chooseTarget(_: Command, command: Command): void {
  const givenBy = (source: string) => (option: string) =>
    command.getOptionValueSource(option) === source && command.getOptionValue(option) !== '';
  const ofApp = ['discovery', 'name'].find(givenBy('cli'));
  const ofServers = OF_SERVERS.find(givenBy('cli'));
  if (ofApp !== undefined && ofServers !== undefined) {
    command.error(`error: --${ofApp} is for an application, and --${ofServers} for servers`);
  }
  const hasServers = ofServers !== undefined || OF_SERVERS.some(givenBy('env'));
  const isImplied = !hasServers && givenBy('env')('discovery');
  command.setOptionValue('isForApp', ofApp !== undefined || isImplied);
}

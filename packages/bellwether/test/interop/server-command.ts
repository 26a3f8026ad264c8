import { existsSync } from 'node:fs';
import { BUILT_COMMAND } from '@bellwether/testbed';
import { findZooKeeperClasspath } from './java.ts';

/**
 * The server under test. INTEROP_SERVER=zookeeper runs the same tests against Apache's own, which
 * shows that they ask for nothing that ZooKeeper itself does not do.
 */
export const SERVER: 'bellwether' | 'zookeeper' =
  process.env['INTEROP_SERVER'] === 'zookeeper' ? 'zookeeper' : 'bellwether';

/** Program and arguments that run one server from a zoo.cfg. */
export function serverCommand(
  configFile: string,
  bellwether: readonly [string, ...string[]] = [process.execPath, BUILT_COMMAND],
): readonly [string, ...string[]] {
  if (SERVER === 'zookeeper') return zooKeeperCommand(configFile);
  const program = bellwether.at(-1) ?? '';
  if (!existsSync(program))
    throw new Error(`${program} does not exist: build first (npm run build)`);
  return [...bellwether, 'serve', configFile];
}

function zooKeeperCommand(configFile: string): readonly [string, ...string[]] {
  const classpath = findZooKeeperClasspath();
  if (classpath === undefined) throw new Error('INTEROP_SERVER=zookeeper, but no zookeeper jar');
  const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
  return ['java', '-Xmx256m', '-cp', classpath, main, configFile];
}

/** Lines of zoo.cfg that only the server under test needs. */
export function extraConfig(): readonly string[] {
  return SERVER === 'zookeeper' ? ['admin.enableServer=false', 'extendedTypesEnabled=true'] : [];
}

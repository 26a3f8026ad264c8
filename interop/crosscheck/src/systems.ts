import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { EnsembleOptions, ServerPlace } from '@bellwether/testbed';
import { SESSION_TIMEOUT_MS, TICK_TIME_MS } from './limits.ts';
import { SUPER_USER_ID } from './users.ts';

const PACKAGE = fileURLToPath(new URL('../../../packages/bellwether/', import.meta.url));
export const CLI = join(PACKAGE, 'dist', 'cli.js');
/** Where `dependency:copy-dependencies` puts what pom.xml names. */
const COPIED_JARS = fileURLToPath(new URL('../target/dependency/', import.meta.url));
/** Where Debian's libzookeeper-java puts it. */
const DEBIAN_JAR = '/usr/share/java/zookeeper.jar';
const ZOOKEEPER_MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
/** The interval at which servers check containers and TTL znodes. */
export const EXPIRY_CHECK_MS = { never: 86_400_000, often: 300 } as const;
export type ExpiryCheck = keyof typeof EXPIRY_CHECK_MS;
const JAVA_OPTIONS: readonly string[] = [
  '-Xmx512m',
  '-XX:TieredStopAtLevel=1',
  // Only replies are compared, so durability does not matter.
  '-Dzookeeper.forceSync=no',
  '-Dzookeeper.extendedTypesEnabled=true',
  // ZooKeeper decodes credentials with the default charset.
  '-Dfile.encoding=UTF-8',
];

/** A system whose servers can be started here. */
export interface System extends Pick<EnsembleOptions, 'command' | 'config' | 'prepare'> {
  readonly name: string;
  readonly version: string;
}

/** The reason why a system cannot be run here. */
export type Missing = { readonly missing: string };

/** Bellwether as it is built in this checkout. */
export function findBellwether(expiry: ExpiryCheck): System {
  if (!existsSync(CLI)) throw new Error(`${CLI} does not exist: run "npm run build" first`);
  const { version } = JSON.parse(readFileSync(join(PACKAGE, 'package.json'), 'utf8')) as {
    version: string;
  };
  return {
    name: 'Bellwether',
    version,
    command: (configFile) => [process.execPath, CLI, 'serve', configFile],
    config: (own, all) => zooConfig(own, all, expiry),
  };
}

/** Apache ZooKeeper, which needs java in the PATH and the jars that the README describes. */
export function findZooKeeper(expiry: ExpiryCheck): System | Missing {
  if (spawnSync('java', ['-version']).status !== 0) return { missing: 'java is not in the PATH' };
  const classpath = findClasspath();
  if (classpath === undefined) {
    return { missing: `${DEBIAN_JAR} does not exist and ZOOKEEPER_CLASSPATH is not set` };
  }
  const check = `-Dznode.container.checkIntervalMs=${EXPIRY_CHECK_MS[expiry]}`;
  const options = [...JAVA_OPTIONS, check];
  return {
    name: 'ZooKeeper',
    version: zooKeeperVersion(classpath),
    command: (file) => ['java', ...options, '-cp', classpath, ZOOKEEPER_MAIN, file],
    config: (own, all) => zooConfig(own, all, expiry),
  };
}

function findClasspath(): string | undefined {
  const fromEnvironment = process.env['ZOOKEEPER_CLASSPATH'];
  if (fromEnvironment !== undefined) return fromEnvironment;
  if (existsSync(COPIED_JARS)) return join(COPIED_JARS, '*');
  return existsSync(DEBIAN_JAR) ? DEBIAN_JAR : undefined;
}

/** The configuration, which is the same for both systems. */
function zooConfig(
  own: ServerPlace,
  all: readonly ServerPlace[],
  expiry: ExpiryCheck,
): readonly string[] {
  const lines = [
    `tickTime=${TICK_TIME_MS}`,
    'initLimit=20',
    'syncLimit=20',
    `maxSessionTimeout=${SESSION_TIMEOUT_MS}`,
    `dataDir=${own.dataDirectory}`,
    'maxClientCnxns=0',
    'reconfigEnabled=true',
    'enforceQuota=true',
    'admin.enableServer=false',
    // ZooKeeper accepts this only as a system property.
    `znode.container.checkIntervalMs=${EXPIRY_CHECK_MS[expiry]}`,
    `DigestAuthenticationProvider.superDigest=${SUPER_USER_ID}`,
  ];
  if (all.length === 1) {
    return [...lines, `clientPort=${own.clientPort}`, 'clientPortAddress=127.0.0.1'];
  }
  const servers = all.map(
    ({ id, peerPort, electionPort, clientPort }) =>
      `server.${id}=127.0.0.1:${peerPort}:${electionPort}:participant;127.0.0.1:${clientPort}`,
  );
  return [...lines, ...servers];
}

function zooKeeperVersion(classpath: string): string {
  const main = 'org.apache.zookeeper.version.VersionInfoMain';
  try {
    const text = execFileSync('java', ['-cp', classpath, main], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    return /version:? (\d+\.\d+\.\d+)/.exec(text)?.[1] ?? 'of unknown version';
  } catch {
    const jar = classpath.split(delimiter).find((entry) => entry.includes('zookeeper'));
    return /-(\d+\.\d+\.\d+)\.jar$/.exec(jar ?? '')?.[1] ?? 'of unknown version';
  }
}

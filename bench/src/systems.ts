import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { askMode, BUILT_COMMAND } from '@bellwether/testbed';
import { builtFile, checkoutIn } from './checkout.ts';
import type { System } from './ensemble.ts';
import { UsageError, type SystemName } from './options.ts';
import { say } from './program.ts';
import { type ServerPlan, zooConfig } from './zoo-config.ts';

const PACKAGE = fileURLToPath(new URL('../../packages/bellwether/', import.meta.url));
/** Where Debian puts libzookeeper-java. */
const JAVA_LIBRARIES = '/usr/share/java';
const ZOOKEEPER_MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
const HEAP_OPTION = '-Xmx1g';

const PROMETHEUS = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';

const metricsLines = ({ metricsPort }: ServerPlan): readonly string[] => [
  `metricsProvider.className=${PROMETHEUS}`,
  'metricsProvider.httpHost=127.0.0.1',
  `metricsProvider.httpPort=${metricsPort}`,
];

/** This checkout's Bellwether. `lines` are added to its zoo.cfg. */
export function findBellwether(
  metrics: 'enabled' | 'disabled' = 'disabled',
  lines: readonly string[] = [],
): System {
  const cli = BUILT_COMMAND;
  if (!existsSync(cli)) throw new Error(`${cli} is missing: run "npm run build" first`);
  const { version } = JSON.parse(readFileSync(join(PACKAGE, 'package.json'), 'utf8')) as {
    version: string;
  };
  return {
    name: 'Bellwether',
    version,
    command: (configFile) => [process.execPath, cli, 'serve', configFile],
    config: (plan) => {
      const admin = `admin.serverPort=${plan.adminPort}`;
      return zooConfig(plan, [
        admin,
        ...lines,
        ...(metrics === 'enabled' ? metricsLines(plan) : []),
      ]);
    },
    roleOf: askMode,
  };
}

/** The same system from another checkout's bundle, named after its directory. */
export function inCheckout<Ours extends System>(system: Ours, directory: string): Ours {
  const checkout = checkoutIn(directory);
  const cli = builtFile(checkout, 'packages/bellwether/bundle/cli.js');
  const command: System['command'] = (configFile) => [process.execPath, cli, 'serve', configFile];
  return { ...system, name: checkout.name, version: '', command };
}

/** The reason why a system cannot run on this machine. */
export type Missing = { readonly missing: string };

/**
 * Apache ZooKeeper: java in the PATH, the jar from $ZOOKEEPER_CLASSPATH or as Debian installs
 * it.
 */
export function findZooKeeper(): System | Missing {
  if (spawnSync('java', ['-version']).status !== 0) return { missing: 'java is not in the PATH' };
  const classpath = process.env['ZOOKEEPER_CLASSPATH'] ?? findJar();
  if (classpath === undefined) {
    return { missing: `no zookeeper jar in ${JAVA_LIBRARIES}, and ZOOKEEPER_CLASSPATH is not set` };
  }
  return {
    name: 'ZooKeeper',
    version: zooKeeperVersion(classpath),
    command: (configFile) => ['java', HEAP_OPTION, '-cp', classpath, ZOOKEEPER_MAIN, configFile],
    config: (plan) => {
      const netty = 'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory';
      const forTls = plan.stores === undefined ? [] : [netty];
      return zooConfig(plan, ['admin.enableServer=false', '4lw.commands.whitelist=*', ...forTls]);
    },
    roleOf: askMode,
  };
}

/**
 * The named systems that are installed. A missing ZooKeeper is an error only if nothing else was
 * named.
 */
export function findSystems(names: readonly SystemName[], findOurs: () => System): System[] {
  const systems = names.includes('bellwether') ? [findOurs()] : [];
  if (!names.includes('zookeeper')) return systems;
  const zooKeeper = findZooKeeper();
  if (!('missing' in zooKeeper)) systems.push(zooKeeper);
  else if (names.length > 1) say(`Apache ZooKeeper is skipped: ${zooKeeper.missing}`);
  else throw new UsageError(`Apache ZooKeeper can't be measured: ${zooKeeper.missing}`);
  return systems;
}

function findJar(): string | undefined {
  if (!existsSync(JAVA_LIBRARIES)) return undefined;
  const jars = readdirSync(JAVA_LIBRARIES).filter((name) =>
    /^zookeeper(-\d[\d.]*)?\.jar$/.test(name),
  );
  const newest = jars.sort().at(-1);
  if (newest === undefined) return undefined;
  // ZooKeeper's manifest omits some jars that TLS needs.
  const netty = readdirSync(JAVA_LIBRARIES).filter((name) => /^netty-[a-z-]+\.jar$/.test(name));
  return [newest, ...netty].map((name) => join(JAVA_LIBRARIES, name)).join(delimiter);
}

function zooKeeperVersion(classpath: string): string {
  try {
    const main = 'org.apache.zookeeper.version.VersionInfoMain';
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

import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BUILT_COMMAND, isInstalled, titled } from '@bellwether/testbed';

/** These tests also run compiled, from another folder. */
function findRoot(directory: string): string {
  const isRoot = existsSync(join(directory, 'package-lock.json'));
  return isRoot ? directory : findRoot(dirname(directory));
}

export const ROOT = findRoot(dirname(fileURLToPath(import.meta.url)));
const DEBIAN_JAR = '/usr/share/java/zookeeper.jar';
/** Where Maven puts a ZooKeeper 3.9 for other tests; see interop/crosscheck/README.md. */
const MAVEN_DIRECTORY = join(ROOT, 'interop', 'crosscheck', 'target', 'dependency');

/** A server implementation that the client is tested against. */
export interface System {
  readonly name: string;
  /** The ZooKeeper version whose operations it supports: 3.5, 3.9, ... */
  readonly version: number;
  /** The missing prerequisite, if any. */
  readonly missing: string | undefined;
  /** Program and arguments that run one server from a zoo.cfg. */
  readonly command: (configFile: string) => readonly [string, ...string[]];
  readonly extraConfig: readonly string[];
}

function bellwether(): System {
  return {
    name: 'Bellwether',
    version: 3.9,
    missing: existsSync(BUILT_COMMAND) ? undefined : 'packages/bellwether is not built',
    command: (configFile) => [process.execPath, BUILT_COMMAND, 'serve', configFile],
    extraConfig: [],
  };
}

function zooKeeper(version: string, classpath: string | undefined, howToGet: string): System {
  const hasJava = isInstalled('java');
  const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
  const options = ['-Xmx192m', '-XX:TieredStopAtLevel=1', '-Dzookeeper.extendedTypesEnabled=true'];
  return {
    name: `ZooKeeper ${version}`,
    version: Number(/^\d+\.\d+/.exec(version)?.[0]),
    missing: !hasJava ? 'no java in the PATH' : classpath === undefined ? howToGet : undefined,
    command: (configFile) => ['java', ...options, '-cp', classpath ?? '', main, configFile],
    extraConfig: ['admin.enableServer=false'],
  };
}

function findMavenClasspath(): string | undefined {
  return existsSync(MAVEN_DIRECTORY) ? join(MAVEN_DIRECTORY, '*') : undefined;
}

/** Finds other versions that have been downloaded; see interop/zookeeper/pom.xml. */
function findOtherVersions(): readonly System[] {
  const directory = join(ROOT, 'interop', 'zookeeper', 'target');
  const versions = existsSync(directory) ? readdirSync(directory).toSorted() : [];
  return versions.map((version) => zooKeeper(version, join(directory, version, '*'), ''));
}

/** The titles of skipped tests name the missing prerequisite. */
export const SYSTEMS: readonly System[] = [
  bellwether(),
  zooKeeper('3.8', existsSync(DEBIAN_JAR) ? DEBIAN_JAR : undefined, `no ${DEBIAN_JAR}`),
  zooKeeper(
    '3.9',
    process.env['ZOOKEEPER_CLASSPATH'] ?? findMavenClasspath(),
    'no jars of 3.9: mvn -q -B -f interop/crosscheck/pom.xml dependency:copy-dependencies',
  ),
  ...findOtherVersions(),
];

/** INTEROP_SERVER=zookeeper runs the same tests against every Apache ZooKeeper that is here. */
export const TESTED =
  process.env['INTEROP_SERVER'] === 'zookeeper' ? SYSTEMS.slice(1) : SYSTEMS.slice(0, 1);

export function titleOf({ name, missing }: System): string {
  return titled(name, missing);
}

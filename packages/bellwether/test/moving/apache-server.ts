import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { askFourLetterWord, findFreePorts } from '@bellwether/testbed';
import { findMissingPrograms, findZooKeeperClasspath } from '../interop/java.ts';
import { poll } from '../interop/poll.ts';
import { ServerProcess } from '../interop/server-process.ts';

/** Where interop/zookeeper/pom.xml puts the jars of each release. */
const RELEASES = fileURLToPath(new URL('../../../../interop/zookeeper/target/', import.meta.url));
const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
const SERVING_DEADLINE_MS = 60_000;

/** An Apache ZooKeeper of some release that is on this machine. */
export interface Release {
  readonly version: string;
  readonly classpath: string;
}

/** What Maven has fetched, and what Debian has. */
export function findReleases(directory = RELEASES): readonly Release[] {
  if (findMissingPrograms(['java']) !== undefined) return [];
  const versions = existsSync(directory) ? readdirSync(directory).toSorted() : [];
  const fetched = versions.map((version) => ({
    version,
    classpath: join(directory, version, '*'),
  }));
  const classpath = findZooKeeperClasspath();
  return classpath === undefined ? fetched : [...fetched, { version: 'installed', classpath }];
}

/** A standalone server, in a directory that is kept. */
export class ApacheServer {
  readonly port: number;
  readonly #process: ServerProcess;

  private constructor(port: number, process: ServerProcess) {
    this.port = port;
    this.#process = process;
  }

  /**
   * Resolves once it serves.
   *
   * @param properties of Java, without `zookeeper.`
   */
  static async start(
    { classpath }: Release,
    directory: string,
    properties: readonly string[] = [],
  ): Promise<ApacheServer> {
    mkdirSync(directory, { recursive: true });
    const [port = 0] = await findFreePorts(1);
    const lines = [
      'tickTime=2000',
      `dataDir=${directory}`,
      `clientPort=${port}`,
      'clientPortAddress=127.0.0.1',
      'maxClientCnxns=0',
      '4lw.commands.whitelist=*',
    ];
    const config = join(directory, 'zoo.cfg');
    writeFileSync(config, `${lines.join('\n')}\n`);
    const usual = ['extendedTypesEnabled=true', 'admin.enableServer=false'];
    const all = [...usual, ...properties].map((each) => `-Dzookeeper.${each}`);
    const process = new ServerProcess(['java', '-Xmx256m', ...all, '-cp', classpath, MAIN, config]);
    await poll('ZooKeeper serves', SERVING_DEADLINE_MS, async () => {
      if (!process.isRunning) throw new Error(process.output);
      const answer = await askFourLetterWord(`127.0.0.1:${port}`, 'srvr');
      return /^Mode: standalone/m.test(answer ?? '') ? true : undefined;
    });
    return new ApacheServer(port, process);
  }

  get output(): string {
    return this.#process.output;
  }

  /** kill -9, as a rule: what it leaves is what a crash leaves. */
  async end(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    await this.#process.end(signal);
  }
}

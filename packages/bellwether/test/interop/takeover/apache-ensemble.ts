import { ServerSet, TestServer } from '@bellwether/testbed';
import { onTestFailed, onTestFinished } from 'vitest';
import type { Release } from '../../moving/apache-server.ts';
import { DEADLINE_MS, IDS, type Site } from '../../takeover/site.ts';

const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
/** So that three of them start soon on a small machine. */
const JAVA = ['-Xmx1500m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];

/** Three servers of Apache ZooKeeper at a site. They end with the test. */
export class ApacheEnsemble {
  readonly #set: ServerSet;

  /** @param properties of Java */
  constructor(site: Site, { classpath }: Release, properties: readonly string[] = []) {
    const all = ['zookeeper.extendedTypesEnabled=true', ...properties].map((each) => `-D${each}`);
    const java = ['java', ...JAVA, ...all, '-cp', classpath, MAIN] as const;
    const options = { servingMsMax: DEADLINE_MS };
    const serverOf = (id: number): TestServer =>
      new TestServer(site.port(id, 'client'), [...java, site.path(id, 'zoo.cfg')], options);
    this.#set = new ServerSet(IDS.map(serverOf));
    onTestFailed(() => console.log(this.#set.logs()));
    onTestFinished(() => this.#set.destroy());
  }

  /** Resolves with the leader. */
  start(ids: readonly number[] = IDS): Promise<number> {
    for (const id of ids) this.#set.servers[id - 1]!.start();
    return this.leader();
  }

  /** Once all that run are serving. */
  async leader(): Promise<number> {
    return this.#set.servers.indexOf(await this.#set.waitUntilServing()) + 1;
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL', ids: readonly number[] = IDS): Promise<void> {
    const servers = ids.map((id) => this.#set.servers[id - 1]!);
    await Promise.all(servers.map((it) => (signal === 'SIGTERM' ? it.stop() : it.kill())));
  }
}

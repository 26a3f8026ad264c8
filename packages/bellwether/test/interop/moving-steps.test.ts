import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { askMode, BUILT_COMMAND, findFreePorts, titled } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../docs/blocks.ts';
import { findReleases, type Release } from '../moving/apache-server.ts';
import { RandomLoad } from '../moving/random-load.ts';
import { treeLines } from '../moving/tree-lines.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { poll } from './poll.ts';
import { RawClient } from './raw-client.ts';
import { ServerProcess } from './server-process.ts';

const IDS = [1, 2, 3];
const JAVA = 'java -Xmx128m -XX:TieredStopAtLevel=1 -Dzookeeper.extendedTypesEnabled=true';
/** Otherwise empty containers could be deleted between two reads of the tree. */
const RARELY = 'znode.container.checkIntervalMs=3600000';

/** The numbered steps below a heading of docs/migrating/import.md. */
function stepsOf(heading: string): readonly string[] {
  const page = readFileSync(join(ROOT, 'docs/migrating/import.md'), 'utf8');
  const section = page.split(/^## /m).find((text) => text.startsWith(heading))!;
  return section.match(/^\d+\. .*\n(?:\n| {3}.*\n)*/gm)!;
}

/** Three machines as directories zk1 to zk3, on which an operator does what the page says. */
class Machines {
  readonly root = scratchDirectory();
  readonly ports: readonly number[];
  readonly #release: Release;
  #servers: readonly ServerProcess[] = [];

  constructor(release: Release, ports: readonly number[]) {
    this.#release = release;
    this.ports = ports.slice(0, 3);
    for (const id of IDS) {
      const data = join(this.root, `zk${id}`, 'zookeeper');
      const lines = [
        'tickTime=2000\ninitLimit=30\nsyncLimit=15\nminSessionTimeout=300000\nmaxSessionTimeout=300000',
        'admin.enableServer=false\n4lw.commands.whitelist=*\nsnapCount=300\npreAllocSize=64',
        `dataDir=${data}\nclientPortAddress=127.0.0.1\nclientPort=${ports[id - 1]}`,
        RARELY,
        ...IDS.map((each) => `server.${each}=127.0.0.1:${ports[2 + each]}:${ports[5 + each]}`),
      ];
      mkdirSync(data, { recursive: true });
      writeFileSync(join(data, 'myid'), `${id}\n`);
      writeFileSync(join(data, '..', 'zoo.cfg'), `${lines.join('\n')}\n`);
    }
    onTestFinished(() => this.stop());
  }

  async follow(step: string): Promise<void> {
    if (step.includes('**Stop')) return await this.stop();
    const code = /```sh\n([^`]*)```/.exec(step)![1]!.trim();
    if (step.includes('**Start')) return await this.start(code);
    for (const id of /every\s+server/.test(step) ? IDS : [1]) await this.run(code, id);
  }

  async run(code: string, id = 1): Promise<string> {
    const ran = promisify(execFile)('sh', ['-ec', this.#on(id, code)], { cwd: this.root });
    return (await ran).stdout;
  }

  async start(code: string): Promise<void> {
    this.#servers = IDS.map((id) => new ServerProcess(['sh', '-c', `exec ${this.#on(id, code)}`]));
    await poll('all serve', 120_000, async () => {
      const ended = this.#servers.find(({ isRunning }) => !isRunning);
      if (ended !== undefined) throw new Error(ended.output);
      const modes = await Promise.all(this.ports.map((port) => askMode(`127.0.0.1:${port}`)));
      return modes.includes(undefined) ? undefined : true;
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.end('SIGTERM')));
  }

  #on(id: number, code: string): string {
    const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
    const own = join(this.root, `zk${id}`);
    expect(code.replaceAll(/ \/(var\/lib|etc)\/zookeeper/g, ' .'), 'no other place').not.toContain(
      ' /',
    );
    return code
      .replaceAll('/var/lib/zookeeper', join(own, 'zookeeper'))
      .replaceAll('/etc/zookeeper', own)
      .replace(/--server \S+/, `--server ${this.ports.map((port) => `127.0.0.1:${port}`).join()}`)
      .replace(/^bellwether/, `'${process.execPath}' '${BUILT_COMMAND}'`)
      .replace('zkServer.sh start', `${JAVA} -D${RARELY} -cp '${this.#release.classpath}' ${main}`);
  }
}

const releases = findReleases();

const missing = releases.length === 0 ? 'no ZooKeeper: apt-get install zookeeper' : undefined;
const title = titled('the steps of docs/migrating/import.md', missing);

describe.skipIf(missing)(title, { timeout: 400_000 }, () => {
  it.each(releases)('lead from an ensemble of $version here and back', async (release) => {
    const machines = new Machines(release, await findFreePorts(9));
    const [port] = machines.ports as [number];
    const kinds = { hasModernZnodes: !release.version.startsWith('3.4') };
    await machines.start('zkServer.sh start /etc/zookeeper/zoo.cfg');
    const { session } = await RawClient.connect(port);
    let newer = session;
    for (const [seed, heading] of ['Importing an ensemble', 'Moving back to ZooKeeper'].entries()) {
      const [client] = await new RandomLoad(port, kinds, seed).run(1_000);
      const { mzxid: lastZxidSeen } = await client!.setData('/', heading);
      const before = await treeLines(client!);
      newer = client!.session;
      for (const step of stepsOf(heading)) await machines.follow(step);
      for (const each of machines.ports) {
        const again = await RawClient.connect(each, { ...session, lastZxidSeen });
        expect(again.session.wideSessionId).toBe(session.wideSessionId);
        expect(await treeLines(again)).toEqual(before);
        again.drop();
      }
    }
    const ours = RawClient.connect(port, { ...newer, lastZxidSeen: 0 });
    await expect(ours).rejects.toThrow('session refused');
    // ZooKeeper's own digest of the tree that it has made of the backup.
    await new RandomLoad(port, kinds, 2).run(80);
    await machines.stop();
    const digest = /^3\.[45]/.test(release.version) ? 'unknown' : 'matches';
    const report = await machines.run('bellwether inspect /var/lib/zookeeper --json');
    expect(JSON.parse(report)).toMatchObject({ digest, notes: [] });
  });
});

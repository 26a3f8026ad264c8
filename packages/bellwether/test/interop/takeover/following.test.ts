import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { BUILT_COMMAND, findFreePortBlock, titled } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { findReleases } from '../../moving/apache-server.ts';
import { RandomLoad } from '../../moving/random-load.ts';
import { treeLines } from '../../moving/tree-lines.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { IDS, Site, started } from '../../takeover/site.ts';
import { CertificateFiles } from '../certificate-files.ts';
import { ConnectionLost, RawClient } from '../raw-client.ts';
import { ApacheEnsemble } from './apache-ensemble.ts';

const releases = findReleases();
const SEED = 21;

async function takeOver(site: Site, old: ApacheEnsemble): Promise<void> {
  await site.until(({ phase, logs }) => phase === 'following' && logs.length > 0);
  const client = await RawClient.connect(site.port(await old.leader(), 'client'));
  const before = await treeLines(client);
  await old.stop('SIGKILL');
  await site.until(({ phase }) => phase === 'looking');
  expect(await site.takeover()).toMatchObject({ code: 0 });
  for (const id of IDS) {
    const again = await RawClient.connect(site.port(id, 'client'), {
      ...client.session,
      lastZxidSeen: 0,
    });
    expect(await treeLines(again)).toEqual(before);
    again.drop();
  }
}

const missing = releases.length === 0 ? 'no ZooKeeper: apt-get install zookeeper' : undefined;
const title = titled('nodes that follow ZooKeeper', missing);

describe.skipIf(missing)(title, { timeout: 300_000 }, () => {
  it.each(releases)(
    'of $version go through its elections, by difference and by snapshot',
    async (release) => {
      // Neither a session nor a container ends while the trees are compared.
      const site = await Site.make(['minSessionTimeout=600000', 'maxSessionTimeout=600000']);
      const properties = [
        'zookeeper.snapCount=500',
        'zookeeper.preAllocSize=64',
        'zookeeper.snapshotSizeFactor=-1',
        'znode.container.checkIntervalMs=600000',
      ];
      const old = new ApacheEnsemble(site, release, properties);
      const kinds = { hasModernZnodes: !release.version.startsWith('3.4') };
      const load = async (round: number): Promise<unknown> =>
        new RandomLoad(site.port(await old.leader(), 'client'), kinds, SEED + round).run(3_000);
      const first = await old.start();
      const [nodes] = await Promise.all([site.followAll(), load(0)]);
      const sleeper = nodes[2]!;
      process.kill(sleeper.pid!, 'SIGSTOP');
      await old.stop('SIGKILL', [first]);
      await nodes[0]!.waitForOutput(/by=difference/);
      await load(1);
      process.kill(sleeper.pid!, 'SIGCONT');
      await Promise.all([sleeper.waitForOutput(/by=snapshot.*by=snapshot/s), load(2)]);
      await old.start([first]);
      await load(3);
      await takeOver(site, old);
      for (const node of nodes) expect(node.output).not.toContain('fetching a new snapshot');
    },
  );

  it('use TLS with an ensemble that has sslQuorum, and report a mismatch', async () => {
    const { server, ca } = new CertificateFiles(scratchDirectory());
    const site = await Site.make([
      'sslQuorum=true',
      `ssl.quorum.keyStore.location=${server}`,
      `ssl.quorum.trustStore.location=${ca}`,
    ]);
    const old = new ApacheEnsemble(site, releases.at(-1)!);
    await (
      await RawClient.connect(site.port(await old.start(), 'client'))
    ).create('/by-tls', 'yes');
    const plain = site.follow(1, '--plain-quorum');
    await plain.waitForOutput(/if it has sslQuorum=true/);
    await plain.end('SIGTERM');
    await site.followAll();
    await takeOver(site, old);
  });

  it('say what to do about SASL between the old servers, and follow when that is done', async () => {
    const sasl = ['quorum.auth.enableSasl=true', 'quorum.auth.learnerRequireSasl=true'];
    const site = await Site.make();
    const jaas = join(site.directory, 'jaas.conf');
    const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
    writeFileSync(
      jaas,
      `QuorumServer { ${module} user_zk="pw"; };\nQuorumLearner { ${module} username="zk" password="pw"; };\n`,
    );
    const old = new ApacheEnsemble(site, releases.at(-1)!, [
      `java.security.auth.login.config=${jaas}`,
    ]);
    const node = site.follow(1);
    await node.waitForOutput(/no leader found/);
    for (const [isRequired, said] of [
      [true, /serverRequireSasl=false/],
      [false, /up to date/],
    ] as const) {
      expect(node.output).not.toContain('up to date');
      for (const id of IDS)
        site.configure(id, [...sasl, `quorum.auth.serverRequireSasl=${isRequired}`]);
      await old.start();
      await node.waitForOutput(said);
      await old.stop('SIGKILL');
    }
  });

  it('learn of a reconfig', async () => {
    const site = await Site.make(['reconfigEnabled=true']);
    const old = new ApacheEnsemble(site, releases.at(-1)!, ['zookeeper.skipACL=yes']);
    const leader = await old.start();
    const client = await Client.connect(`127.0.0.1:${site.port(leader, 'client')}`);
    const nodes = await site.followAll();
    await client.reconfig({ leaving: leader === 3 ? '2' : '3' });
    await client.close();
    for (const node of nodes) await node.waitForOutput(/members have changed.*by=difference/s);
    // ZooKeeper has rewritten the zoo.cfg with which the nodes were started.
    expect(JSON.parse((await site.takeover('--check', '--json')).out)).toMatchObject({
      nodes: [1, 2].map(() => ({ members: { count: 2 }, copy: { digest: 'matches' } })),
      problems: [1, 2].map(() => expect.stringContaining('would bootstrap')),
    });
  });

  it('may be one node with YAML and other ports; the old ensemble comes back in vain', async () => {
    const site = await Site.make();
    const old = new ApacheEnsemble(site, releases.at(-1)!);
    const before = await RawClient.connect(site.port(await old.start(), 'client'));
    await before.create('/kept', 'old');
    const port = await findFreePortBlock(3);
    const config = join(site.directory, 'node.yaml');
    writeFileSync(
      config,
      `nodeId: 1\ndataDir: ${site.path(4)}\nclient: { address: 127.0.0.1, port: ${port} }\npeers: [{ id: 1, host: 127.0.0.1, port: ${port + 1} }]\n`,
    );
    const node = site.follow(
      1,
      '--config',
      config,
      '--zookeeper-data',
      ...IDS.map((id) => site.path(id, 'zoo.cfg')),
    );
    await node.waitForOutput(/up to date/);
    const takeover = started(
      process.execPath,
      BUILT_COMMAND,
      'takeover',
      ...site.flags(1),
      '--config',
      config,
    );
    await takeover.waitForOutput(/^Ready/m);
    // One after the other, with an election in between.
    await old.stop('SIGTERM', [await old.leader()]);
    await (await RawClient.connect(site.port(await old.leader(), 'client'))).create('/late', 'too');
    await old.stop('SIGTERM');
    await takeover.waitForOutput(/all that were acknowledged/);
    const after = await RawClient.connect(port, { ...before.session, lastZxidSeen: 0 });
    expect(await after.getData('/late')).toMatchObject({ data: 'too' });
    const { mzxid } = await after.setData('/kept', 'new');
    const back = site.port(await old.start(), 'client');
    await node.waitForOutput(/a server of the old ensemble is running/);
    await expect(
      RawClient.connect(back, { ...before.session, lastZxidSeen: mzxid }),
    ).rejects.toThrow(ConnectionLost);
  });
});

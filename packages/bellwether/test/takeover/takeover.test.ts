import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../src/config/load-config.ts';
import { readControlKey } from '../../src/tools/takeover/control-link.ts';
import { RemoteNode } from '../../src/tools/takeover/remote-node.ts';
import { outcomeOf } from '../support/outcome.ts';
import { creation, EPOCH_1, packet } from './leader-bytes.ts';
import { ScriptedEnsemble } from './scripted-ensemble.ts';
import { DEADLINE_MS, IDS, Site } from './site.ts';

async function expectOnEveryNode(site: Site, names: readonly string[]): Promise<void> {
  for (const server of site.clients.split(',')) {
    const client = await Client.connect(server);
    const { children } = await client.getChildren('/');
    await client.close();
    expect(children.toSorted()).toEqual([...names, 'zookeeper']);
  }
  const plans = IDS.map((id) =>
    readFileSync(site.path(id, 'data', 'bellwether', 'takeover.json'), 'utf8'),
  );
  expect(new Set(plans).size).toBe(1);
}

async function expectRefusal(site: Site, flags: readonly string[], text: RegExp): Promise<void> {
  const { code, out, err } = await site.takeover(...flags);
  expect(out + err).toMatch(text);
  expect(code).toBe(1);
}

describe('a takeover', { timeout: DEADLINE_MS }, () => {
  it('waits for the last old server, has the writes that only logs have, and notices a return', async () => {
    const site = await Site.make();
    const old = new ScriptedEnsemble(site);
    await old.start();
    const nodes = await site.followAll();
    old.send(packet('inform', EPOCH_1 + 2, creation(EPOCH_1 + 2, '/wrong', 42)));
    for (const node of nodes) await node.waitForOutput(/digest differs.*up to date/s);
    old.create('/heard');
    expect(await site.until(({ copy }) => copy?.zxid === '0x100000002')).toMatchObject({
      problems: [],
      isComplete: true,
    });

    const stranger = join(site.directory, 'other.key');
    writeFileSync(stranger, 'another secret, just as long');
    await expectRefusal(site, ['--secret-file', stranger], /node 1 .* different secret/);

    old.log('/logged', [2, 3]);
    old.stop();
    await old.start([3]);
    await site.until(({ phase }) => phase === 'looking');
    await expectRefusal(
      site,
      ['--wait', '1', '--gone', '127.0.0.1'],
      /has not stopped.*Nothing was taken over/s,
    );
    old.stop();
    const { out, err } = await site.takeover('--json');
    expect(JSON.parse(out || '{}'), err).toMatchObject({
      lastZxid: '0x100000003',
      isComplete: true,
    });
    expect(nodes[0]!.output).not.toContain('is not read');
    await nodes[0]!.waitForOutput(/fetching the state of another node/);
    await expectOnEveryNode(site, ['first', 'heard', 'logged']);

    await old.start([3]);
    await expectRefusal(site, ['--check'], /ZooKeeper is running again/);
    await nodes[0]!.end('SIGTERM');
    const again = site.follow(1);
    await again.waitForOutput(/a server of the old ensemble is running/);
    await again.waitForOutput(/serving=true/);
  });

  it('keeps the result of an election that no node saw, also at a second attempt', async () => {
    const site = await Site.make();
    const old = new ScriptedEnsemble(site);
    await old.start();
    await site.followAll();
    await site.until(({ logs }) => logs.length > 0);
    old.log('/never-committed', [2]);
    old.stop();
    old.elect([1, 3]);
    old.log('/later', [1, 3]);
    await site.until(({ phase }) => phase === 'looking');
    const squatter = createServer().listen(site.port(3, 'client'), '127.0.0.1');
    await once(squatter, 'listening');
    await expectRefusal(site, [], /node 3: .*EADDRINUSE.*Nothing was taken over/s).finally(() =>
      squatter.close(),
    );

    // Its ports refuse connections, as behind a firewall, while it keeps writing.
    const { config } = loadConfig(site.path(1, 'zoo.cfg'));
    const key = readControlKey(join(site.directory, 'takeover.key'));
    const node = new RemoteNode(config.members[0]!, { config, key, portOffset: 1 });
    onTestFinished(() => node.close());
    const { summary } = await node.command('finish', { gone: [] });
    old.log('/unnoticed', [1, 3]);
    const plan = { ...summary!, index: 3 * EPOCH_1, isComplete: true, proposedZxid: 0 };
    await expect(node.command('stage', { plan })).rejects.toThrow('ZooKeeper is still writing');

    expect(await site.takeover()).toMatchObject({ code: 0 });
    await expectOnEveryNode(site, ['first', 'later', 'unnoticed']);
  });

  it('needs consent for what it cannot know, and is completed after all nodes were killed halfway', async () => {
    const site = await Site.make();
    const old = new ScriptedEnsemble(site);
    for (const name of ['data', 'log']) {
      for (const id of [1, 3]) rmSync(site.path(id, name, 'version-2'), { recursive: true });
    }
    await old.start([1, 2]);
    const nodes = await site.followAll();
    const gone = ['--gone', `127.0.0.1:${site.port(3, 'quorum')}`];
    await expectRefusal(site, [], new RegExp(`add ${gone.join(' ')}`));
    await expectRefusal(site, gone, /cannot read the logs of a majority.*--accept-loss/);
    expect(await site.takeover(...gone, '--accept-loss', '--check')).toMatchObject({ code: 0 });
    old.stop();
    await site.until(({ phase }) => phase === 'looking');

    const { config } = loadConfig(site.path(1, 'zoo.cfg'));
    const key = readControlKey(join(site.directory, 'takeover.key'));
    for (const member of config.members) {
      const node = new RemoteNode(member, { config, key, portOffset: 1 });
      onTestFinished(() => node.close());
      const { summary } = await node.command('finish', { gone: [] });
      const plan = { ...summary!, index: 2 * EPOCH_1, isComplete: false, proposedZxid: 0 };
      await expect(node.command('serve', { plan, gone: [] })).rejects.toThrow(
        'does not have the same state',
      );
      await node.command('stage', { plan });
    }
    for (const node of nodes) await node.end('SIGKILL');
    // Node 1 had taken the first step of `serve`.
    renameSync(
      join(config.dataDir, 'staged', 'takeover.json'),
      join(config.dataDir, 'takeover.json'),
    );
    await Promise.all(
      IDS.map((id) => site.follow(id).waitForOutput(/waiting for the takeover command/)),
    );
    const { out, err } = await site.takeover();
    expect(out, err).toContain('UNKNOWN whether any came after 0x100000001');
    await expectOnEveryNode(site, ['first']);
    expect(existsSync(join(config.dataDir, 'staged'))).toBe(false);
  });

  it('refuses wrong arguments, and a node that has data', async () => {
    const site = await Site.make();
    const follow = (hosts: string, ...more: string[]): Promise<unknown> =>
      outcomeOf('follow', hosts, ...site.flags(1), ...more);
    const saying = (text: string): object => ({ code: 2, err: expect.stringContaining(text) });
    expect(await follow(site.clients)).toMatchObject(saying('not its client port'));
    expect(await follow(`${site.hosts},${site.hosts}`)).toMatchObject(saying('listed twice'));
    expect(await follow(site.hosts, '--secret-file', site.path(1, 'data', 'myid'))).toMatchObject(
      saying('at least 16'),
    );
    mkdirSync(site.path(1, 'data', 'bellwether'));
    writeFileSync(site.path(1, 'data', 'bellwether', 'snapshot-0000000000000001.snap'), '');
    await site.follow(1).waitForOutput(/already has Bellwether data/);
  });
});

import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { Client } from '@bellwether/client';
import { replacementOf } from '@bellwether/coordination';
import { type Acl, Permission } from '@bellwether/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { METRICS_DEFAULT } from '../../src/config/defaults.ts';
import { NodeCondition } from '../../src/node/probes/node-condition.ts';
import { probeListener } from '../../src/node/probes/probe-routes.ts';
import { askWord } from '../../src/remote/ask-word.ts';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { loggedIn, Visitor } from '../dashboard/visitor.ts';
import { beginRestore, postRestore, sampleBackup } from '../moving/backup-support.ts';

const ANN = { perms: Permission.all, scheme: 'digest', id: digestId('ann:secret', 'SHA1') };
const WORLD_READS = { perms: Permission.read, scheme: 'world', id: 'anyone' };
const BY_ADDRESS = { perms: Permission.all, scheme: 'ip', id: '10.0.0.1' };
const BACKUP = sampleBackup(2_000);

async function start(admin = {}): Promise<{ visitor: Visitor; ann: Client; url: string }> {
  const visitor = await Visitor.start(admin, {
    digest: { enabled: true, algorithm: 'SHA1', superUser: digestId('root:secret', 'SHA1') },
    fourLetterWords: ['dump', 'wchc', 'wchp'],
  });
  const auth = [{ scheme: 'digest', auth: 'ann:secret' }];
  const ann = await Client.connect(`127.0.0.1:${visitor.server.port}`, { auth });
  onTestFinished(async () => {
    await ann.close();
    await visitor.stop();
  });
  return { visitor, ann, url: `http://127.0.0.1:${visitor.port}/commands` };
}

async function get(port: number, path: string, headers = {}): Promise<[number, string]> {
  const asked = request({ host: '127.0.0.1', port, path, headers, agent: false }).end();
  const [response] = (await once(asked, 'response')) as [IncomingMessage];
  return [response.statusCode ?? 0, await text(response)];
}

describe('with an open root', () => {
  it.each<[string, readonly Acl[], string, number, number]>([
    ['a private znode', [ANN], 'ip', 403, 403],
    ['a private znode', [ANN], 'digest bob:secret', 403, 403],
    ['a private znode', [ANN], 'digest ann:secret', 200, 200],
    ['a private znode', [ANN], 'digest root:secret', 200, 200],
    ['a read-only znode', [WORLD_READS, BY_ADDRESS], 'ip', 200, 403],
    ['a readable znode with a password hash', [WORLD_READS, ANN], 'ip', 403, 403],
  ])('%s controls backup and restore', async (_, acls, Authorization, backup, restore) => {
    const { visitor, ann, url } = await start();
    await ann.create('/hidden', 'x', { acls });
    const [status, body] = await get(visitor.port, '/commands/snapshot', { Authorization });
    expect([status, body.includes('hidden')]).toEqual([backup, backup === 200]);
    const answer = await postRestore(url, Buffer.alloc(0), 'check=true', { Authorization });
    expect(answer['status']).toBe(restore);
    await ann.delete('/hidden');
    expect((await get(visitor.port, '/commands/snapshot', { Authorization: 'ip' }))[0]).toBe(200);
  });

  it('a restore does not destroy a znode that was protected while the file arrived', async () => {
    const { visitor, ann, url } = await start();
    const { body, answer } = beginRestore(url);
    body.write(BACKUP.subarray(0, 200_000));
    await expect.poll(() => replacementOf(visitor.server.server.coordinator).id).toBeDefined();
    await ann.create('/hidden', 'x', { acls: [ANN] });
    body.end(BACKUP.subarray(200_000));
    expect(await answer).toMatchObject({ status: 403 });
    expect(await ann.exists('/hidden')).not.toBeNull();
  });

  it('reports show only the paths that the caller could list', async () => {
    const { visitor, ann } = await start();
    await ann.create('/private', '', { acls: [ANN] });
    await ann.create('/private/open');
    for (const path of ['/private/open/lock', '/public']) {
      await ann.create(path, '', { kind: 'ephemeral' });
      await ann.watch(path).ready;
    }
    const shown = (report: string): readonly boolean[] =>
      ['/public', '/private'].map((path) => report.includes(path));
    for (const name of ['dump', 'wchc', 'wchp']) {
      const [, anonymous] = await get(visitor.port, `/commands/${name}`);
      const [, own] = await get(visitor.port, `/commands/${name}`, loggedIn('ann', 'secret'));
      const word = await askWord({ host: '127.0.0.1', port: visitor.server.port }, name, 10_000);
      expect([anonymous, own, word].map(shown), name).toEqual([
        [true, false],
        [true, true],
        [true, false],
      ]);
    }
  });

  it('the dashboard closes a session only for a user who may delete its ephemerals', async () => {
    const { visitor, ann } = await start();
    await ann.create('/locks', '', { acls: [ANN] });
    await ann.create('/locks/a', '', { kind: 'ephemeral' });
    const [id] = visitor.server.server.coordinator.sessions.keys();
    expect((await visitor.change('session', { id })).status).toBe(403);
    expect((await visitor.change('session', { id }, loggedIn('ann', 'secret'))).status).toBe(200);
  });
});

describe('the Host and Origin rule', () => {
  const BROWSER = { 'User-Agent': 'Mozilla/5.0', 'Accept-Language': 'en' };
  const FOREIGN = 'zk.example.com';

  it('is the same on the admin, metrics and health ports', async () => {
    const { visitor } = await start({ address: '0.0.0.0' });
    const condition = new NodeCondition();
    condition.observe(visitor.server.replica);
    const place = { address: '127.0.0.1', port: 0 };
    const metrics = visitor.server.metrics({ ...METRICS_DEFAULT, ...place });
    const health = probeListener(place, { nodeId: 1, members: [] }, condition, visitor.server.log);
    onTestFinished(async () => void (await Promise.all([metrics.close(), health.close()])));
    const routes = [
      [visitor.port, '/commands/monitor'],
      [(await metrics.listen()).port, '/metrics'],
      [(await health.listen()).port, '/live'],
    ] as const;
    for (const [headers, status] of [
      [{ Host: FOREIGN, 'User-Agent': 'Prometheus/3.0' }, 200],
      [{ Host: '10.1.2.3:8090', 'User-Agent': 'kube-probe/1.33' }, 200],
      [{ Host: FOREIGN, 'User-Agent': 'Mozilla/5.0 PowerShell/7' }, 200],
      [{ ...BROWSER, Host: 'zk-0.zk.default.svc' }, 200],
      [{ ...BROWSER, 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Mode': 'navigate' }, 200],
      [{ ...BROWSER, Host: FOREIGN }, 421],
      [{ Origin: `http://${FOREIGN}` }, 403],
      [{ 'Sec-Fetch-Site': 'same-site' }, 403],
    ] as const) {
      const answers = await Promise.all(routes.map(([port, path]) => get(port, path, headers)));
      expect(
        answers.map(([one]) => one),
        JSON.stringify(headers),
      ).toEqual(routes.map(() => status));
    }
    for (const name of ['dump', 'wchp', 'stat_reset']) {
      expect((await get(visitor.port, `/commands/${name}`, { Host: FOREIGN }))[0]).toBe(421);
    }
  });

  it('requires a known host name for every report on loopback', async () => {
    const { visitor } = await start({ names: ['Proxy.example.com'] });
    expect((await get(visitor.port, '/commands/ruok', { Host: FOREIGN }))[0]).toBe(421);
    expect((await get(visitor.port, '/commands/dump', { Host: 'proxy.example.com.' }))[0]).toBe(
      200,
    );
  });

  it('does not let another page reset counters, even through a link', async () => {
    const { visitor } = await start();
    const own = `http://127.0.0.1:${visitor.port}/commands`;
    for (const [headers, status] of [
      [{}, 200],
      [{ ...BROWSER, 'Sec-Fetch-Site': 'none' }, 200],
      [{ ...BROWSER, Referer: own }, 200],
      [BROWSER, 403],
      [{ Referer: `http://${FOREIGN}/` }, 403],
      [{ 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Mode': 'navigate' }, 403],
    ] as const) {
      for (const name of ['stat_reset', 'crst', 'stmk?traceMask=1']) {
        const [got] = await get(visitor.port, `/commands/${name}`, headers);
        expect(got, `${name} ${JSON.stringify(headers)}`).toBe(status);
      }
    }
  });
});

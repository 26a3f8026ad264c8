import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Client, digestAcl } from '@bellwether/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { GroupReport } from '../../src/remote/reports/group-report.ts';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { GROUP } from './cluster-config.ts';
import { TestCluster } from './cluster-fixture.ts';

const ROOT_USER = 'root:secret';
const ANN = 'ann:hers';
const TIMEOUT_MS = 60_000;

let cluster: TestCluster;
const addresses = { default: '', named: '' };

beforeAll(async () => {
  const config = [`DigestAuthenticationProvider.superDigest=${digestId(ROOT_USER, 'SHA1')}`];
  cluster = await TestCluster.start({ config, without: ['slowFlushes'] });
  addresses.default = cluster.nodes[0]!.address;
  const { out } = await outcomeOf('groups', 'list', '--json', '--server', addresses.default);
  addresses.named = (JSON.parse(out) as { groups: GroupReport[] }).groups[0]!.servers.split(
    ',',
  )[0]!;
}, TIMEOUT_MS);
afterAll(() => cluster.destroy());

async function connect(address: string, login = ROOT_USER): Promise<Client> {
  const client = await Client.connect(address, { auth: [{ scheme: 'digest', auth: login }] });
  onTestFinished(() => client.close());
  return client;
}

async function succeed(...args: readonly string[]): Promise<string> {
  const { code, out, err } = await outcomeOf(...args);
  expect(code, err).toBe(0);
  return out;
}

/** Path, data and ACL of each lasting znode. */
async function contentOf(client: Client, path: string): Promise<string[]> {
  const [{ data, stat }, { acls }] = await Promise.all([client.getData(path), client.getAcl(path)]);
  if (stat.ephemeralOwner !== 0) return [];
  const { children } = await client.getChildren(path);
  const below = await Promise.all(
    children.toSorted().map((name) => contentOf(client, `${path}/${name}`)),
  );
  return [
    `${path} ${data && Buffer.from(data).toString('hex')} ${JSON.stringify(acls)}`,
    ...below.flat(),
  ];
}

/** Enough to retire snapshots and segments. */
async function writeElsewhere(client: Client): Promise<void> {
  await client.create('/noise').catch(() => undefined);
  for (let round = 0; round < 8; round += 1) {
    await Promise.all(Array.from({ length: 100 }, () => client.setData('/noise', 'x'.repeat(300))));
  }
}

async function fillApp(client: Client): Promise<void> {
  await client.create('/app', 'settings');
  await client.create('/app/empty', null);
  await client.create('/app/private', 'hers', { acls: [digestAcl('ann', 'hers')] });
  await client.create('/app/private/key', new Uint8Array(200_000).fill(7));
  await client.create('/app/jobs', '', { kind: 'container' });
  await client.create('/app/lease', '', { ttlMs: 3_600_000 });
  await client.create('/app/online', '', { kind: 'ephemeral' });
  const jobs = await Promise.all(
    Array.from({ length: 700 }, (_, n) =>
      client.create('/app/jobs/job-', `${n}`, { sequential: true }),
    ),
  );
  await Promise.all(jobs.slice(0, 100).map(({ path }) => client.delete(path)));
}

describe.each(['default', 'named'] as const)(
  'in the %s group',
  { timeout: TIMEOUT_MS },
  (which) => {
    let beforeDelete = '';
    let znodes = 0;

    it('undoes a recursive delete with the commands that history prints', async () => {
      const access = ['--server', addresses[which], '--auth', ROOT_USER];
      const [client, culprit] = await Promise.all([
        connect(addresses[which]),
        connect(addresses[which]),
      ]);
      await writeElsewhere(client);
      await fillApp(client);
      const content = await contentOf(client, '/app');
      await culprit.deleteTree('/app');
      await writeElsewhere(client);
      await client.create('/bystander', '', { kind: 'ephemeral' });
      const heard: string[] = [];
      await client.exists('/app/private/key', { onWatch: ({ type }) => heard.push(type) });

      const found = await succeed('history', '/app', '--kind', 'deleted', ...access);
      expect(found).toMatch(/deleted +607 +\/app\n/);
      const file = join(scratchDirectory(), 'before.snapshot');
      const [backup = [], restore = []] = [...found.matchAll(/^ {2}bellwether (.*)/gm)].map(
        ([, line]) => line!.split(' ').map((word) => word.replace('before.snapshot', file)),
      );
      beforeDelete = backup.find((word) => word.startsWith('0x'))!;
      ({ znodes } = JSON.parse(await succeed(...backup, '--json', ...access)) as {
        znodes: number;
      });
      expect(await succeed(...restore, '--check', ...access)).toMatch(/to create +606 znodes/);
      expect(await outcomeOf(...restore, ...access)).toMatchObject({ code: 2 });
      expect(await client.exists('/app')).toBeNull();
      await succeed(...restore, '--yes', ...access);

      expect(await contentOf(client, '/app')).toEqual(content);
      expect(heard).toEqual(['created']);
      expect(await client.exists('/bystander')).not.toBeNull();
      const next = await client.create('/app/jobs/job-', '', { sequential: true });
      expect(next.path).toBe('/app/jobs/job-0000000700');

      // As after an interruption, with a znode that a client has written since.
      await client.deleteTree('/app/private');
      await client.setData('/app', 'newer');
      expect(await succeed(...restore, '--yes', ...access)).toMatch(
        /create +2 znodes.*\nto keep +1 znode/,
      );
      expect(String((await client.getData('/app')).data)).toBe('newer');
      await client.delete(next.path);
      await succeed(...restore, '--yes', '--overwrite', ...access);
      expect(await contentOf(client, '/app')).toEqual(content);
      expect(await succeed(...restore, ...access)).toContain('nothing to restore');
    });

    it('finds the same tree by time, and in a data directory', async () => {
      const directory = cluster.nodes[1]!.dataDirectory;
      const group = which === 'named' ? ['--group', GROUP] : [];
      const from = ['--json', '--from', directory, ...group];
      expect(readdirSync(join(directory, 'history')).length).toBeGreaterThan(2);
      const file = join(scratchDirectory(), 'past.snapshot');
      const saved: unknown = JSON.parse(
        await succeed('backup', file, '--at', beforeDelete, ...from),
      );
      expect(saved).toMatchObject({ zxid: beforeDelete, znodes });

      const report = await succeed('history', '/app', '--kind', 'deleted', ...from);
      const { largestDeletion } = JSON.parse(report) as {
        largestDeletion: { first: { timeMs: number } };
      };
      const at = new Date(largestDeletion.first.timeMs - 1).toISOString();
      const access = ['--server', addresses.default, '--auth', ROOT_USER, ...group];
      expect(
        JSON.parse(await succeed('backup', file, '--at', at, '--json', ...access)),
      ).toMatchObject({ znodes });
    });

    it.each(['2001-01-01T00:00Z', '2999-01-01T00:00Z', '0xffffffff'])(
      'names its range for %s',
      async (at) => {
        const access = ['--server', addresses[which], '--auth', ROOT_USER];
        const { code, err } = await outcomeOf(
          'backup',
          join(scratchDirectory(), 'f'),
          '--at',
          at,
          ...access,
        );
        expect(code).toBe(1);
        expect(err).toMatch(
          /is not in the history, which covers \S+ \(zxid 0x0\) to \S+ \(zxid 0x\w+\)\n/,
        );
      },
    );

    it('hides past znodes from a user who could not read them', async () => {
      await (await connect(addresses[which])).deleteTree('/app');
      const file = join(scratchDirectory(), 'past.snapshot');
      const backup = ['backup', file, '--at', beforeDelete, '--server', addresses[which]];
      expect((await outcomeOf(...backup)).err).toContain('1 znode that this user may not read');
      await succeed(...backup, '--auth', ANN);
      const history = [
        'history',
        '/app/private',
        '--kind',
        'created',
        '--server',
        addresses[which],
      ];
      expect(await succeed(...history)).toMatch(/created +1 +\/app\/private\/key\n/);
      expect(await succeed(...history, '--auth', ANN)).toMatch(/created +2 +\/app\/private\n/);
    });
  },
);

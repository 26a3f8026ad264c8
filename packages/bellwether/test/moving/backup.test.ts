import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { saveBackup } from '../../src/zookeeper/backup-format/backup-file.ts';
import { loadBellwether } from '../../src/tools/migrate/bellwether-state.ts';
import { RawClient } from '../interop/raw-client.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { sampleBackup, startWithAdmin } from './backup-support.ts';
import { startNodes } from './own-node.ts';
import { copyOf, RECORDED } from './recorded-files.ts';
import { hashOf, linesOf } from './tree-lines.ts';

const progress = { begin: () => undefined, add: () => undefined };
const linesIn = (name: string): readonly string[] =>
  linesOf(loadBellwether({ kind: 'bellwether', name }, progress).coordinator);

async function done(...args: readonly string[]): Promise<Record<string, unknown>> {
  const { code, out, err } = await outcomeOf(...args, '--json');
  expect(code, err).toBe(0);
  return JSON.parse(out) as Record<string, unknown>;
}

describe('bellwether backup', () => {
  test.each(RECORDED)('loses nothing of ZooKeeper $version', async ({ directory, expected }) => {
    const at = join.bind(undefined, scratchDirectory());
    await done('import', directory, '--to', at('first'), '--sessions', 'keep');
    const report = await done('backup', at('file'), '--from', at('first'));
    expect(report).toMatchObject({ sessions: 4, ephemerals: expected.ephemerals });
    const again = await done('import', at('file'), '--to', at('second'), '--sessions', 'keep');
    expect(again).toMatchObject({ digest: 'matches', nextZxid: '0x200000000' });
    expect(hashOf(linesIn(at('second')))).toBe(expected.tree);
  });

  test('of a whole cluster in format 1 is restored with its groups', async () => {
    const at = join.bind(undefined, scratchDirectory());
    const file = join(import.meta.dirname, '..', 'testdata', 'server-format-1.backup');
    await done('restore', file, '--to', at('data'));
    expect(await done('backup', at('again'), '--all', '--from', at('data'))).toMatchObject({
      groups: [
        { name: null, znodes: 6 },
        { name: 'jobs', znodes: 5 },
      ],
    });
    expect(linesIn(at('data')).join('\n')).toContain('/app/config');
  });

  test('names a file in a directory, keeps it private, and replaces only backups', async () => {
    const { url } = await startWithAdmin();
    const root = scratchDirectory({ 'notes.txt': 'mine' });
    const file = join(root, 'new', 'snapshot.1');
    expect(await done('backup', `${root}/new/`, '--admin', url)).toMatchObject({ file });
    await done('backup', file, '--admin', url);
    expect(statSync(file).mode & 0o077).toBe(0);
    const refused = await outcomeOf('backup', join(root, 'notes.txt'), '--admin', url);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('is not a backup') });
  });

  test('leaves the last backup unchanged when the next one is incomplete', async () => {
    const root = scratchDirectory({ file: 'last' });
    const chunks = Readable.from([sampleBackup(10).subarray(0, 500)]);
    const saving = saveBackup({ bytes: 500, chunks }, join(root, 'file'));
    await expect(saving).rejects.toThrow(/ends within/);
    expect(readdirSync(root)).toEqual(['file']);
    expect(readFileSync(join(root, 'file'), 'utf8')).toBe('last');
  });
});

describe('bellwether restore', () => {
  test('says what will be lost, waits for a yes, and can be undone', async () => {
    const { server, url } = await startWithAdmin();
    const { coordinator } = server.server;
    const root = scratchDirectory();
    const file = join(root, 'monday.gz');
    const client = await server.client();
    for (const path of ['/same', '/changed', '/deleted']) await client.create(path, 'monday');
    await done('backup', file, '--admin', url);
    const monday = linesOf(coordinator);
    await Promise.all([client.setData('/changed', ''), client.delete('/deleted')]);
    await client.create('/new');
    const tuesday = linesOf(coordinator);

    const restore = ['restore', file, '--admin', url];
    const { out } = await outcomeOf(...restore, '--check');
    expect(out).toMatch(/to delete +1 znode: \/new\nto change +1 znode: \/changed\n/);
    expect(out).toMatch(/to create +1 znode: \/deleted\nto end +1 session /);
    expect(await outcomeOf(...restore, '--json')).toMatchObject({ code: 2 });
    expect([linesOf(coordinator), readdirSync(root)]).toEqual([tuesday, ['monday.gz']]);

    const { saved } = await done(...restore, '--yes');
    expect(linesOf(coordinator)).toEqual(monday);
    await done('restore', String(saved), '--admin', url, '--yes');
    expect(linesOf(coordinator)).toEqual(tuesday);
  });

  test('does not save the present state over the backup', async () => {
    const { server, url } = await startWithAdmin();
    const file = join(scratchDirectory(), 'file');
    writeFileSync(file, sampleBackup(3));
    const { err } = await outcomeOf('restore', file, '--admin', url, '--yes', '--save', file);
    expect(err).toContain('Nothing was changed');
    expect([readFileSync(file), server.consensus.proposed]).toEqual([sampleBackup(3), []]);
  });

  test.each(RECORDED)(
    'restores a snapshot of $version identically in both ways',
    async ({ version }) => {
      const { server, url } = await startWithAdmin();
      const root = join(copyOf(version), 'version-2');
      const file = join(root, readdirSync(root).toSorted().at(-1)!);
      await done('restore', file, '--admin', url, '--yes');
      const { stateDigest } = await done('restore', file, '--to', join(root, 'new'));
      expect(server.server.coordinator.digest()).toBe(stateDigest);
      expect(server.server.coordinator.znodeCount).toBeGreaterThan(20);
    },
  );

  test('makes new nodes, whose last write is in a backup after kill -9', async () => {
    const at = join.bind(undefined, scratchDirectory());
    writeFileSync(at('file'), sampleBackup(3));
    await done('restore', at('file'), '--to', at('new'));
    const [node] = await startNodes([at('new')]);
    const seen = { lastZxidSeen: 20 * 2 ** 32, sessionId: 0, passwd: new Uint8Array(16) };
    const client = await RawClient.connect(node!.port, seen);
    await client.create('/p0/n2/last', '');
    await node!.process.end('SIGKILL');
    expect(await done('backup', at('file'), '--from', at('new'))).toMatchObject({ znodes: 8 });
  });
});

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { OpCode, readGetEphemeralsResponse, writeGetEphemeralsRequest } from '@bellwether/protocol';
import { readIdentity, RealFileSystem } from '@bellwether/storage';
import { zookeeperPassword } from '@bellwether/zookeeper-files';
import { describe, expect, test } from 'vitest';
import { loadBellwether } from '../../src/tools/migrate/bellwether-state.ts';
import { RawClient } from '../interop/raw-client.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { startNodes } from './own-node.ts';
import { copyOf, RECORDED } from './recorded-files.ts';
import { hashOf, linesOf, treeLines } from './tree-lines.ts';

const progress = { begin: () => undefined, add: () => undefined };

/** Imports, and returns the new directory with the report. */
async function imported(...paths: readonly string[]): Promise<{ to: string; report: Report }> {
  const to = join(scratchDirectory(), 'data');
  const told = await outcomeOf('import', ...paths, '--to', to, '--sessions', 'keep', '--json');
  expect(told).toMatchObject({ code: 0, err: '' });
  return { to, report: JSON.parse(told.out) as Report };
}

interface Report {
  readonly source: string;
  readonly sessions: number;
  readonly sessionsDropped: number;
  readonly ephemeralsDeleted: number;
  readonly nextZxid: string;
  readonly stateDigest: string;
  readonly notes: readonly string[];
}

describe('bellwether import', () => {
  test.each(RECORDED)(
    'of ZooKeeper $version: as its clients saw it',
    async ({ directory, expected }) => {
      const { to, report } = await imported(directory);
      expect(report).toMatchObject({ sessions: 4, nextZxid: '0x100000000', notes: [] });
      const { coordinator } = loadBellwether({ kind: 'bellwether', name: to }, progress);
      const lines = linesOf(coordinator);
      expect(lines).toHaveLength(expected.znodes);
      expect(hashOf(lines)).toBe(expected.tree);
      expect(coordinator.digest()).toBe(report.stateDigest);
      expect(coordinator.digestFromScratch()).toBe(report.stateDigest);
    },
  );

  test('names its history by the state, wherever that is imported', async () => {
    const identityOf = async (source: string): Promise<unknown> =>
      readIdentity(new RealFileSystem(), (await imported(source)).to);
    const [one, other] = RECORDED.map(({ directory }) => directory) as [string, string];
    const identity = await identityOf(one);
    expect(identity).toMatchObject({ origin: 'import', base: expect.any(String) });
    expect(await identityOf(one)).toEqual(identity);
    expect(await identityOf(other)).not.toEqual(identity);
  });

  test('clients resume their sessions, and no zxid goes backwards', async () => {
    const { directory, expected } = RECORDED.find(({ version }) => version === '3.9.3')!;
    const { out } = await outcomeOf('inspect', directory, '--json');
    const [session] = (JSON.parse(out) as { sessions: { id: string; ephemerals: number }[] })
      .sessions;
    const { to } = await imported(directory);
    const [node] = await startNodes([to]);
    const wideSessionId = BigInt(session!.id);
    const client = await RawClient.connect(node!.port, {
      sessionId: Number(wideSessionId),
      wideSessionId,
      passwd: zookeeperPassword(wideSessionId),
      lastZxidSeen: 0x64a,
    });
    expect(client.session).toMatchObject({ wideSessionId, timeoutMs: 30_000 });
    expect(hashOf(await treeLines(client))).toBe(expected.tree);
    const request = (): Promise<readonly string[]> =>
      client
        .request('ephemerals', OpCode.getEphemerals, (writer) =>
          writeGetEphemeralsRequest(writer, { prefixPath: '/' }),
        )
        .then((body) => readGetEphemeralsResponse(body).ephemerals);
    expect(await request()).toHaveLength(session!.ephemerals);
    await client.create('/new', 'x');
    expect((await client.getData('/new')).stat.czxid).toBeGreaterThan(2 ** 32);
    await client.close();
    const other = await RawClient.connect(node!.port);
    expect(await treeLines(other)).toHaveLength(expected.znodes + 1 - session!.ephemerals);
    other.drop();
  });

  test('old sessions are dropped, with their ephemerals', async () => {
    const to = join(scratchDirectory(), 'data');
    const { directory, expected } = RECORDED[0]!;
    const { out } = await outcomeOf(
      'import',
      directory,
      '--to',
      to,
      '--json',
      '--sessions',
      'drop',
    );
    const report = JSON.parse(out) as Report;
    expect(report).toMatchObject({ sessions: 0, sessionsDropped: 4 });
    expect(report.ephemeralsDeleted).toBe(expected.ephemerals);
  });

  test('of several servers uses the one that would win an election', async () => {
    const [older, newer] = [copyOf('3.8.4'), copyOf('3.8.4')];
    writeFileSync(join(older, 'version-2', 'currentEpoch'), '3');
    writeFileSync(join(newer, 'version-2', 'currentEpoch'), '4\n');
    const { report } = await imported(older, newer);
    expect(report.source).toBe(newer);
    expect(report).toMatchObject({ nextZxid: '0x500000000' });
    expect(report.notes[0]).toContain('epoch 4');
    const { report: alone } = await imported(older);
    expect(alone.notes[0]).toContain('give the directories of a majority');
  });

  test('a server whose last log is still empty is not mistaken for a lagging one', async () => {
    const [lagging, ahead] = [copyOf('3.9.3'), copyOf('3.9.3')];
    rmSync(join(lagging, 'version-2', 'log.606'));
    const header = readFileSync(join(ahead, 'version-2', 'log.606')).subarray(0, 16);
    writeFileSync(join(ahead, 'version-2', 'log.700'), Buffer.concat([header], 4_096));
    expect((await imported(lagging, ahead)).report.source).toBe(ahead);
  });

  test('the last write keeps its time even if an election wrote a later snapshot', async () => {
    const directory = copyOf('3.9.3');
    const lastChange = async (): Promise<unknown> =>
      JSON.parse((await outcomeOf('inspect', directory, '--json')).out).lastChange;
    const before = await lastChange();
    const { to } = await imported(directory);
    await outcomeOf('backup', join(directory, 'version-2'), '--from', to);
    expect(readdirSync(join(directory, 'version-2'))).toContain('snapshot.100000000');
    expect(await lastChange()).toBe(before);
  });

  test('names the snapshots that are cut off when the logs do not make up for them', async () => {
    const directory = copyOf('3.9.3');
    for (const name of ['snapshot.5bf', 'snapshot.600']) {
      truncateSync(join(directory, 'version-2', name), 1_000);
    }
    const { code, err } = await outcomeOf('import', directory, '--check');
    expect(code).toBe(1);
    expect(err).toMatch(/snapshot\.600: .+\(offset \d+, zxid 0x600\)/);
  });

  test('--check gives the same report and writes nothing', async () => {
    const { directory } = RECORDED[0]!;
    const root = scratchDirectory();
    const { code, out } = await outcomeOf('import', directory, '--to', join(root, 'd'), '--check');
    expect(code).toBe(0);
    expect(out).toContain('Nothing was changed');
    expect(readdirSync(root)).toEqual([]);
  });

  test('leaves nothing behind when a file is damaged', async () => {
    const directory = copyOf('3.9.3');
    const log = join(directory, 'version-2', 'log.606');
    const bytes = readFileSync(log);
    bytes[3_000]! ^= 1;
    writeFileSync(log, bytes);
    const root = scratchDirectory();
    const to = join(root, 'd');
    const { code, err } = await outcomeOf('import', directory, '--to', to);
    expect(code).toBe(1);
    expect(err).toMatch(/log\.606: .+\(offset \d+, zxid 0x6\w+\)/);
    expect(readdirSync(root)).toEqual([]);
    const forced = await outcomeOf('import', directory, '--to', to, '--skip-damaged');
    expect(forced.out).toMatch(/note +left out: log\.606: \d+ bytes at offset \d+/);
    expect(existsSync(to)).toBe(true);
  });

  test('refuses logs that are missing, and a directory that is in use', async () => {
    const directory = copyOf('3.9.3');
    rmSync(join(directory, 'version-2', 'snapshot.600'));
    rmSync(join(directory, 'version-2', 'log.5c9'));
    const root = scratchDirectory();
    const refused = await outcomeOf('import', directory, '--to', join(root, 'd'));
    expect(refused.err).toMatch(/transactions are missing between 0x5c8 and 0x606/);
    mkdirSync(join(root, 'full', 'x'), { recursive: true });
    const full = await outcomeOf('import', RECORDED[0]!.directory, '--to', join(root, 'full'));
    expect(full.err).toContain('is not empty');
    expect((await outcomeOf('import', directory)).code).toBe(2);
  });
});

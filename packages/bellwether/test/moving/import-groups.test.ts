import { cpSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readIdentity, RealFileSystem } from '@bellwether/storage';
import { findFreePortBlock } from '@bellwether/testbed';
import { describe, expect, test } from 'vitest';
import { loadBellwether, loadBellwetherGroup } from '../../src/tools/migrate/bellwether-state.ts';
import { GROUP } from '../interop/cluster-config.ts';
import { withCluster } from '../interop/cluster-fixture.ts';
import { poll } from '../interop/poll.ts';
import { RawClient } from '../interop/raw-client.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { copyOf, RECORDED, type RecordedFiles } from './recorded-files.ts';
import { hashOf, linesOf, treeLines } from './tree-lines.ts';

const progress = { begin: () => undefined, add: () => undefined };
const [MAIN, KAFKA, SOLR] = RECORDED.slice(-3) as [RecordedFiles, RecordedFiles, RecordedFiles];

async function jsonOf(...args: readonly string[]): Promise<Record<string, unknown>> {
  const { code, out, err } = await outcomeOf(...args, '--json');
  expect({ code, err }).toEqual({ code: 0, err: '' });
  return JSON.parse(out);
}

const add = (to: string, { directory }: RecordedFiles, ...flags: readonly string[]) =>
  jsonOf('import', directory, '--to', to, '--sessions=keep', ...flags);

async function withKafka(): Promise<string> {
  const to = join(scratchDirectory(), 'new');
  await add(to, MAIN);
  await add(to, KAFKA, '--group=kafka');
  return to;
}

function treeIn(name: string, group?: string): string {
  const source = { kind: 'bellwether', name } as const;
  const { coordinator } =
    group === undefined
      ? loadBellwether(source, progress)
      : loadBellwetherGroup(source, group, progress);
  return hashOf(linesOf(coordinator));
}

const filesOf = (directory: string): readonly string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) => {
    const path = join(directory, name);
    return statSync(path).isFile() ? `${name} ${hashOf([readFileSync(path, 'latin1')])}` : name;
  });

const identityOf = (directory: string) => readIdentity(new RealFileSystem(), directory);

describe('bellwether import --group', () => {
  test('collects ensembles in one directory, each as its clients saw it', async () => {
    const to = await withKafka();
    expect(await add(to, SOLR, '--group=solr')).toMatchObject({ group: 'solr', portOffset: 20 });
    expect([treeIn(to), treeIn(to, 'kafka'), treeIn(to, 'solr')]).toEqual(
      [MAIN, KAFKA, SOLR].map(({ expected }) => expected.tree),
    );
    expect(await jsonOf('inspect', to)).toMatchObject({ groups: ['kafka', 'solr'] });
    const { ephemerals } = SOLR.expected;
    expect(await jsonOf('inspect', to, '--group=solr')).toMatchObject({
      group: 'solr',
      ephemerals,
    });
  });

  test('gives equal imports one identity, and different ones another', async () => {
    const [one, same, other] = [await withKafka(), await withKafka(), await withKafka()];
    const before = identityOf(one);
    for (const to of [one, same]) await add(to, SOLR, '--group=solr');
    await add(other, SOLR, '--group=solr', '--port-offset=-5');
    expect(identityOf(one)).toEqual(identityOf(same));
    expect(identityOf(one)).not.toEqual(identityOf(other));
    expect(identityOf(one)).not.toEqual(before);
  });

  test('can be repeated after it was killed between its renames', async () => {
    const to = await withKafka();
    await add(to, SOLR, '--group=solr');
    rmSync(join(to, 'groups', '2'), { recursive: true });
    expect((await outcomeOf('inspect', to, '--group=solr')).err).toContain('no data of group solr');
    expect(await add(to, SOLR, '--group=solr')).toMatchObject({ portOffset: 20 });
    expect(treeIn(to, 'solr')).toBe(SOLR.expected.tree);
  });

  test('leaves the directory unchanged after --check and after bad input', async () => {
    const to = await withKafka();
    const before = filesOf(to);
    const damaged = copyOf('3.9.3');
    const log = readFileSync(join(damaged, 'version-2', 'log.606'));
    log[3_000]! ^= 1;
    writeFileSync(join(damaged, 'version-2', 'log.606'), log);
    const { directory } = SOLR;
    for (const [code, words, ...args] of [
      [0, 'To import, omit --check', directory, '--group=solr', '--check'],
      [1, 'already has group kafka', directory, '--group=kafka'],
      [1, 'already has group kafka', directory, '--group=kafka', '--check'],
      [1, 'group kafka has port offset 10', directory, '--group=solr', '--port-offset=10'],
      [1, 'add --cluster-id "bellwether"', directory, '--group=solr', '--cluster-id=other'],
      [1, 'is not empty', directory],
      [1, 'log.606', damaged, '--group=solr'],
      [1, 'is already Bellwether data', to, '--group=solr'],
      [2, 'the name must be 1 to 64', directory, '--group=../solr'],
      [2, 'the name must be 1 to 64', directory, '--group='],
      [2, 'a difference of two ports', directory, '--group=solr', '--port-offset=0'],
      [2, '--port-offset needs --group', directory, '--port-offset=30'],
      [2, '--absent needs --server', directory, '--group=solr', '--absent=2'],
      [2, 'two destinations', directory, '--group=solr', '--server=127.0.0.1:1'],
    ] as const) {
      const { out, err, ...ended } = await outcomeOf('import', ...args, '--to', to);
      expect({ ...ended, text: out + err }).toEqual({ code, text: expect.stringContaining(words) });
      expect(filesOf(to)).toEqual(before);
    }
  });

  test('refuses a directory with other files, or one that is locked', async () => {
    const into = async (to: string): Promise<string> =>
      (await outcomeOf('import', SOLR.directory, '--group=solr', '--to', to)).err;
    expect(await into(scratchDirectory({ notes: 'mine' }))).toContain('is not empty');
    const to = await withKafka();
    const unlock = new RealFileSystem().lock(to);
    expect(await into(to).finally(unlock)).toContain(`process ${process.pid}`);
  });

  test('inspect names the groups that there are', async () => {
    const missing = await outcomeOf('inspect', await withKafka(), '--group=solr');
    expect(missing.code).toBe(1);
    expect(missing.err).toContain('does not have group solr; it has kafka');
    const ofZookeeper = await outcomeOf('inspect', SOLR.directory, '--group=solr');
    expect(ofZookeeper.code).toBe(2);
    expect(ofZookeeper.err).toContain('omit --group');
  });

  test("inspect finds a group next to ZooKeeper's former files, and none in a snapshot", async () => {
    const dataDir = copyOf('3.9.3');
    await add(join(dataDir, 'bellwether'), KAFKA, '--group=kafka');
    const report = await jsonOf('inspect', dataDir, '--group=kafka');
    expect(report).toMatchObject({ system: 'Bellwether', group: 'kafka' });
    const snapshot = readdirSync(join(dataDir, 'version-2')).find((it) => it.startsWith('snap'))!;
    const single = await outcomeOf(
      'inspect',
      join(dataDir, 'version-2', snapshot),
      '--group=kafka',
    );
    expect(single).toMatchObject({ code: 2, err: expect.stringContaining('omit --group') });
  });

  test('fills groups of a running and of a new cluster', { timeout: 120_000 }, () =>
    withCluster(async (cluster) => {
      const [first, , last] = cluster.nodes;
      const { address, clientPort, dataDirectory } = first!;
      const server = `--server=${address}`;
      const online = (group: string) =>
        outcomeOf('import', SOLR.directory, `--group=${group}`, server);
      const lasting = SOLR.expected.znodes - SOLR.expected.ephemerals;
      const { groups } = (await jsonOf('groups', 'list', server)) as {
        groups: { servers: string }[];
      };
      const at = (port: number | string) => address.replace(/\d+$/, `${port}`);
      const connect = (port: number | string) =>
        poll('the group serves', 30_000, () => RawClient.connect(at(port)).catch(() => undefined));
      const groupPort = /:(\d+)/.exec(groups[0]!.servers)![1]!;

      expect((await online('typo')).err).toContain(`does not have group typo; it has ${GROUP}`);
      const early = await connect(groupPort);
      expect((await online(GROUP)).err).toContain('has 1 session');
      await early.close();
      expect(await online(GROUP)).toMatchObject({ code: 0, err: '' });
      expect((await online(GROUP)).err).toContain('is not empty');
      const reader = await connect(groupPort);
      expect(await treeLines(reader)).toHaveLength(lasting);
      await reader.create('/later', 'x');
      await reader.close();
      const history = async () =>
        (await jsonOf('inspect', dataDirectory, `--group=${GROUP}`, '--path=/later'))['history'];
      await expect
        .poll(history)
        .toContainEqual(expect.objectContaining({ what: 'created, persistent' }));
      const backup = join(scratchDirectory(), 'all.backup.gz');
      await jsonOf('backup', backup, '--all', server);
      const { znodes } = await jsonOf('inspect', dataDirectory, `--group=${GROUP}`);
      expect(await jsonOf('inspect', backup, `--group=${GROUP}`)).toMatchObject({ znodes });
      const used = await outcomeOf('import', SOLR.directory, '--group=solr', '--to', dataDirectory);
      expect(used.err).toContain('a node has already started on');

      await cluster.killAll();
      const port = await findFreePortBlock(last!.clientPort - clientPort + 1);
      const to = join(scratchDirectory(), 'new');
      await add(to, KAFKA, '--group=kafka', `--port-offset=${port - clientPort}`);
      for (const node of cluster.nodes) {
        rmSync(node.dataDirectory, { recursive: true });
        cpSync(to, node.dataDirectory, { recursive: true });
      }
      for (const life of ['first', 'second']) {
        await cluster.startAll();
        expect(hashOf(await treeLines(await connect(port))), life).toBe(KAFKA.expected.tree);
        expect(await treeLines(await connect(clientPort))).toHaveLength(1);
        await cluster.killAll();
      }
    }),
  );
});

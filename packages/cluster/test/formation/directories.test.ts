import { mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { lockFile, RealFileSystem, writeIdentity } from '@bellwether/storage';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { checkFixedDirectory } from '../../src/service/formation/data-ownership.ts';
import { ReplicaDirectories } from '../../src/service/formation/replica-directories.ts';
import { temporaryDirectory } from '../support.ts';

type Options = Partial<ConstructorParameters<typeof ReplicaDirectories>[0]>;

const recordOf = (id: number, cluster = 'a') =>
  ({ id, cluster: { id: cluster, replaces: [] }, start: 'joins' }) as const;

/** @param folders for each folder, the fields in which its record differs from the default */
function dataDirWith(folders: Record<string, object>) {
  const dataDir = temporaryDirectory(onTestFinished);
  const at = (...names: string[]): string => join(dataDir, ...names);
  for (const [index, [folder, fields]] of Object.entries(folders).entries()) {
    mkdirSync(at(folder), { recursive: true });
    const record = { version: 1, name: 'shop', ...recordOf(index + 1), ...fields };
    writeFileSync(at(folder, 'replica.json'), JSON.stringify(record));
  }
  const warnings: string[] = [];
  const owner = { dataDir, name: 'shop', product: 'other' } as const;
  /** Returns the folder of a replica that starts on port 7400. */
  const start = async (options: Options = {}, record = recordOf(99)): Promise<string> => {
    const directories = new ReplicaDirectories({
      ...owner,
      isShared: true,
      answers: () => Promise.resolve(false),
      onWarning: (text) => warnings.push(text),
      ...options,
    });
    const { path, release } =
      (await directories.adopt()) ?? (await directories.create(record, 7400));
    onTestFinished(release);
    return relative(dataDir, path) || '.';
  };
  return { at, owner, start, warnings };
}

const OTHER_CLUSTER = { cluster: recordOf(1, 'b').cluster };

describe.each([true, false])('a replica (sharing its host: %s)', (isShared) => {
  it.each(['.', '7400', '9002'])('opens the data in %s', async (folder) => {
    const { at, start } = dataDirWith({ [folder]: {} });
    mkdirSync(at('7404'));
    writeFileSync(at('2024'), 'not a folder');
    expect(await start({ isShared })).toBe(folder);
  });

  it.each([
    ['.', OTHER_CLUSTER],
    ['7400', OTHER_CLUSTER],
    ['7400', { id: 7 }],
  ])('refuses to choose between 7402 and %s with %j', async (folder, fields) => {
    const { at, start } = dataDirWith({ [folder]: fields, 7402: { id: 7 } });
    const starting = start({ isShared });
    for (const text of [`${at(folder)} (cluster`, `${at('7402')} (cluster`, 'move the other']) {
      await expect(starting).rejects.toThrow(text);
    }
    renameSync(at('7402'), at('7402.old'));
    expect(await start({ isShared })).toBe(folder);
  });

  it.each(['.', '7402'])('refuses a new name beside %s', async (folder) => {
    const { at, start } = dataDirWith({ [folder]: {} });
    await expect(start({ isShared, name: 'blog' })).rejects.toThrow(
      `${at(folder)} belongs to "shop", not to "blog". Set \`clusterId\``,
    );
  });

  it.each([
    ['replica.json', 'is damaged'],
    ['log-0000000000000001.seg', 'has a log but no replica.json'],
    ['log-elsewhere', 'has a log but no replica.json'],
  ])('does not start beside an unusable %s', async (file, message) => {
    const { at, start } = dataDirWith({});
    mkdirSync(at('9002'));
    writeFileSync(at('9002', file), '');
    await expect(start({ isShared })).rejects.toThrow(message);
    expect(readdirSync(at())).toEqual(['9002']);
  });
});

describe('replicas that share a dataDir', () => {
  it('use every existing directory once, also when they start together', async () => {
    const { start } = dataDirWith({ '.': {}, 7400: {}, 9002: {} });
    const folders = await Promise.all([11, 12, 13, 14, 15].map((id) => start({}, recordOf(id))));
    expect(folders.sort()).toEqual(['.', '7400', '7402', '7404', '9002']);
  });

  it('exclude each other with lock files where there are no abstract sockets', async () => {
    const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
    onTestFinished(() => platform.mockRestore());
    const { at, start } = dataDirWith({ 7400: {} });
    expect([await start(), await start()]).toEqual(['7400', '7402']);
    expect(readdirSync(at('7400'))).toContain('.replica.lock');
  });

  it('never create two clusters', async () => {
    const { at, start } = dataDirWith({});
    const both = Promise.all([start({}, recordOf(1, 'a')), start({}, recordOf(2, 'b'))]);
    await expect(both).rejects.toThrow(`${at('7400')} holds cluster`);
    expect(readdirSync(at())).toEqual(['7400']);
  });

  it('are refused unless they share a host', async () => {
    const { start } = dataDirWith({});
    expect(await start({ isShared: false })).toBe('.');
    await expect(start({ isShared: false })).rejects.toMatchObject({ code: 'locked' });
  });

  it('leave a running replica of an older release alone, also in another container', async () => {
    const { at, start } = dataDirWith({ 7400: {}, 7402: {} });
    onTestFinished(lockFile(at('7400', 'lock')));
    writeFileSync(at('7402', 'lock'), '1 1 a-process-that-is-not-visible\n');
    expect(await start({ answers: ({ number }) => Promise.resolve(number === 7402) })).toBe('7404');
    expect(await start()).toBe('7402');
  });

  it('continue the running one of two clusters, with a warning', async () => {
    const { at, start, warnings } = dataDirWith({ '.': OTHER_CLUSTER, 7400: {}, 7402: {} });
    onTestFinished(lockFile(at('7400', 'lock')));
    expect(await start()).toBe('7402');
    expect(warnings).toEqual([expect.stringContaining(`${at()} (cluster shop.b`)]);
  });

  it('do not mix a recovered history with the old one', async () => {
    const { at, start } = dataDirWith({ 7400: {}, 7402: {} });
    writeIdentity(new RealFileSystem(), at('7400'), { id: 'x', origin: 'bootstrap' });
    writeIdentity(new RealFileSystem(), at('7402'), { id: 'y', origin: 'recovery', base: 'z' });
    await expect(start()).rejects.toThrow(`${at('7402')} (cluster shop.a, from a recovery`);
  });

  it('may have a new name that one program uses beside the old one', async () => {
    const { at, start } = dataDirWith({ 7400: {} });
    onTestFinished(lockFile(at('7400', 'lock')));
    expect(await start({ name: 'blog' })).toBe('7402');
  });

  it.each([
    ['app', 'durable'],
    ['durable', 'app'],
  ] as const)('may be of the product %s, and then %s', async (first, second) => {
    const { at, start } = dataDirWith({ 7400: {} });
    if (first === 'durable') mkdirSync(at('7400', 'durable-state'));
    await expect(start({ name: 'blog', product: first })).rejects.toThrow('belongs to "shop"');
    expect(await start({ name: 'blog', product: second })).toBe('7402');
  });
});

describe('a node with a fixed id', () => {
  it.each(['.', '7400'])("refuses a replica's data in %s", (folder) => {
    const { at, owner } = dataDirWith({ [folder]: {} });
    expect(() => checkFixedDirectory(owner)).toThrow(`${at(folder)} was written without \`id\``);
  });

  it('refuses a new name beside the folders of replicas', () => {
    const { owner } = dataDirWith({ 7400: {} });
    expect(() => checkFixedDirectory({ ...owner, name: 'blog' })).toThrow('belongs to "shop"');
  });
});

import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StateDamaged } from '@bellwether/cluster';
import { removeDirectory, titled, whyNoLinux } from '@bellwether/testbed';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { BlockFiles } from '../src/state/block-files.ts';
import type { Outcome } from '../src/state/folder-state.ts';
import { FolderMachine } from '../src/state/machine.ts';
import { decode, encode, type Operation } from '../src/state/operations.ts';
import { changesIn, summarizeFolder } from '../src/state/reading.ts';
import { saveFolder } from '../src/state/save-folder.ts';
import { lowerLimits } from './cluster.ts';

const WHY_NOT = whyNoLinux('file modes and links');
const OWNER = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0, mtimeUs: 1e15 };
const put = (path: string, more: object = {}): Operation => ({
  type: 'put',
  path,
  kind: 'directory',
  mode: 0o700,
  size: 0,
  target: '',
  ...OWNER,
  ...more,
});
const file = (path: string, text: string): Operation[] => [
  put(path, { kind: 'file', size: text.length }),
  { type: 'write', path, offset: 0, bytes: Buffer.from(text) },
];
const PUBLISH: Operation = { type: 'publish', version: 0 };

let directory: string;
let machine: FolderMachine;
let [index, session, sequence] = [0, 0, 0];

const at = (...names: string[]): string => join(directory, ...names);

async function apply(operations: readonly Operation[]): Promise<Outcome> {
  const outcome = machine.apply(encode(operations), {
    index: ++index,
    term: 1,
    origin: 1,
    timeMs: 0,
  });
  await machine.commit(index);
  return outcome;
}

async function begin(token: number): Promise<boolean> {
  const outcome = await apply([{ type: 'begin', token, replica: 'a' }]);
  if (outcome.isAccepted) [session, sequence] = [outcome.session, 0];
  return outcome.isAccepted;
}

const change = (...operations: Operation[]): Promise<Outcome> =>
  apply([{ type: 'continue', session, sequence: sequence++ }, ...operations]);

async function saved(chunks = machine.snapshot()): Promise<string> {
  const copy = fs.mkdtempSync(at('copy-'));
  await saveFolder(chunks, copy);
  return copy;
}

const textOf = async (path: string): Promise<string> =>
  fs.readFileSync(join(await saved(), path), 'utf8');

async function reopen(whileClosed = (): void => undefined): Promise<number> {
  await machine.close();
  whileClosed();
  return machine.open(at('state'));
}

describe.skipIf(WHY_NOT)(titled('the stored folders', WHY_NOT), () => {
  beforeEach(async () => {
    directory = fs.mkdtempSync(join(tmpdir(), 'bellwether-folder-'));
    fs.mkdirSync(at('state'));
    machine = new FolderMachine();
    index = await machine.open(at('state'));
    await begin(5);
    await change(put('data'), ...file('data/a', 'first'), PUBLISH);
  });

  afterEach(async () => {
    await machine.close();
    removeDirectory(directory);
  });

  test('refuse an older token, an older session and a gap', async () => {
    const old = session;
    expect(await begin(4)).toBe(false);
    expect(await begin(6)).toBe(true);
    const late = [
      { type: 'continue', session: old, sequence: 1 } as const,
      ...file('data/a', 'late!'),
    ];
    expect((await apply([...late, PUBLISH])).isAccepted).toBe(false);
    sequence += 1;
    expect((await change(...file('data/a', 'gap!!'), PUBLISH)).isAccepted).toBe(false);
    expect(await textOf('data/a')).toBe('first');
  });

  test('keep a draft from a successor, also across a restart and a snapshot', async () => {
    const { digest } = await apply([]);
    await change(...file('data/a', 'second'), ...file('data/b', 'new'));
    expect(await reopen()).toBe(index);
    const copy = new FolderMachine();
    fs.mkdirSync(at('other'));
    await copy.restore(machine.snapshot(), at('other'));
    await copy.open(at('other'));
    expect(copy.store!.tree.digest).toBe(machine.store!.tree.digest);
    expect(fs.readdirSync(join(await saved(copy.snapshot()), 'data'))).toEqual(['a']);
    await copy.close();
    await begin(6);
    expect((await apply([])).digest).toBe(digest);
    expect(await textOf('data/a')).toBe('first');
  });

  test('go back to the previous checkpoint if the last one is torn', async () => {
    await machine.flush();
    const [before, length] = [index, fs.statSync(at('state', 'table')).size];
    await change(...file('data/a', 'second'), PUBLISH);
    expect(await reopen(() => fs.truncateSync(at('state', 'table'), length + 20))).toBe(before);
    expect(await textOf('data/a')).toBe('first');
  });

  test('repeat a checkpoint that has failed for lack of descriptors', async () => {
    const error = Object.assign(new Error('too many open files'), { code: 'EMFILE' });
    vi.spyOn(BlockFiles.prototype, 'flush').mockRejectedValueOnce(error);
    onTestFinished(() => void vi.restoreAllMocks());
    await expect(machine.flush()).rejects.toBe(error);
    await change(...file('data/b', 'second'), PUBLISH);
    await machine.flush();
    expect(summarizeFolder(at('state'))).toEqual({ folders: ['data'], files: 2, bytes: 11 });
  });

  test('report a damaged block at the next command', async () => {
    await reopen(() => fs.writeFileSync(at('state', 'blocks-0'), Buffer.alloc(8_192, 1)));
    await expect(saved()).rejects.toThrow(/wrong checksum/);
    await expect(apply([])).rejects.toThrow(StateDamaged);
  });

  test('reuse blocks, but not those of an open snapshot', async () => {
    const restore = lowerLimits({ sweepBytesMin: 40_000, chunkBytes: 4_096 });
    try {
      await change(...file('data/a', 'x'.repeat(40_000)), PUBLISH);
      const chunks = machine.snapshot()[Symbol.asyncIterator]();
      const first = await chunks.next();
      for (let round = 0; round < 50; round++) {
        await change(...file('data/a', `${round % 10}`.repeat(40_000)), PUBLISH);
        await machine.flush();
      }
      async function* pinned(): AsyncGenerator<Uint8Array> {
        for (let next = first; next.done !== true; next = await chunks.next()) yield next.value;
      }
      expect(fs.readFileSync(join(await saved(pinned()), 'data/a'), 'utf8')).toBe(
        'x'.repeat(40_000),
      );
      expect(fs.statSync(at('state', 'blocks-0')).size).toBeLessThan(8 * 40_000);
    } finally {
      restore();
    }
  });

  test.each(['../x', 'data/../../x', '/x', 'data//x', 'data/.', 'data/a\0'])(
    'refuse the path %j',
    (path) => {
      expect(() => decode(encode([put(path)]))).toThrow(/has the path/);
      expect(() => decode(encode([put('data/x', { kind: 'hardLink', target: path })]))).toThrow(
        /has the path/,
      );
    },
  );

  test('are never saved through a link', async () => {
    fs.mkdirSync(at('outside'));
    const link = put('data/link', { kind: 'symlink', target: at('outside') });
    await change(link, ...file('data/link/x', 'escaped'), PUBLISH);
    await saved().catch(() => undefined);
    expect(fs.readdirSync(at('outside'))).toEqual([]);
  });

  test('in format 1 stay readable', async () => {
    const fixture = join(import.meta.dirname, 'testdata', 'format-1');
    if (process.env['REWRITE']) {
      const link = put('data/link', { kind: 'symlink', target: 'b' });
      await change(
        { type: 'copy', from: 'data/a', path: 'data/b' },
        { type: 'remove', path: 'data/a' },
        link,
        PUBLISH,
      );
      await change(...file('data/b', 'draft'));
      await reopen(() => fs.cpSync(at('state'), fixture, { recursive: true }));
      fs.writeFileSync(
        join(fixture, 'command'),
        encode([{ type: 'continue', session, sequence }, ...file('data/c', 'third'), PUBLISH]),
      );
    }
    expect(summarizeFolder(fixture)).toEqual({ folders: ['data'], files: 2, bytes: 5 });
    index = await reopen(() => fs.cpSync(fixture, at('state'), { recursive: true }));
    expect(await textOf('data/link')).toBe('first');
    const command = fs.readFileSync(join(fixture, 'command'));
    expect(changesIn(command)).toEqual([{ type: 'changed', path: 'data/c' }]);
    await apply(decode(command));
    expect([await textOf('data/link'), await textOf('data/c')]).toEqual(['draft', 'third']);
  });
});

test('the decoder returns what was encoded, or names the fault', async () => {
  const valid = encode([put('data'), ...file('data/a', 'first'), PUBLISH]);
  const mutation = fc.tuple(fc.nat(valid.length - 1), fc.nat(255), fc.nat(valid.length));
  await fc.assert(
    fc.property(mutation, ([position, byte, cut]) => {
      const bytes = Buffer.from(valid)
        .fill(byte, position, position + 1)
        .subarray(0, Math.max(position + 1, cut));
      let operations: Operation[];
      try {
        operations = decode(bytes);
      } catch (error) {
        expect((error as Error).message).toMatch(/^the folder's data has /);
        return;
      }
      expect(decode(encode(operations))).toEqual(operations);
    }),
    { numRuns: 2_000 },
  );
});

import { createHash } from 'node:crypto';
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { outcomeOf, type Outcome } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { copyOf, RECORDED } from './recorded-files.ts';

interface Shown {
  readonly znodes: number;
  readonly ephemerals: number;
  readonly lastZxid: string;
  readonly digest: string | null;
  readonly sessions: readonly { readonly id: string }[];
  readonly notes: readonly string[];
  readonly readFrom: readonly string[];
  readonly history?: readonly { readonly what: string }[];
}

async function inspected(...args: readonly string[]): Promise<Shown> {
  const { code, out, err } = await outcomeOf('inspect', ...args, '--json');
  expect(err).toBe('');
  expect(code).toBe(0);
  return JSON.parse(out) as Shown;
}

/** Changes one byte. */
function damage(file: string, at: number): void {
  const bytes = readFileSync(file);
  bytes[at]! ^= 0xff;
  writeFileSync(file, bytes);
}

const refusal = ({ code, out, err }: Outcome): string => {
  expect({ code, out }).toEqual({ code: 1, out: '' });
  return err;
};

/** Every file with its content. */
const printOf = (directory: string): string => {
  const hash = createHash('sha256');
  for (const name of readdirSync(directory, { recursive: true }).map(String).toSorted()) {
    const path = join(directory, name);
    hash.update(name).update(statSync(path).isFile() ? readFileSync(path) : '');
  }
  return hash.digest('hex');
};

describe('bellwether inspect', () => {
  test.each(RECORDED)(
    'shows what ZooKeeper $version left',
    async ({ version, directory, expected }) => {
      const before = printOf(directory);
      const shown = await inspected(directory);
      expect(shown.znodes).toBeGreaterThan(expected.znodes);
      expect(shown).toMatchObject({
        ephemerals: expected.ephemerals,
        lastZxid: '0x64a',
        notes: [],
      });
      expect(shown.sessions).toHaveLength(4);
      const hasDigests = Number(version.split('.')[1]) >= 6;
      expect(shown.digest).toBe(hasDigests ? 'matches' : 'unknown');
      expect(printOf(directory)).toBe(before);
    },
  );

  test('prints the same as text, and who changed a znode', async () => {
    const [{ directory }] = RECORDED as [(typeof RECORDED)[0]];
    const { out } = await outcomeOf('inspect', directory, '--path', '/a');
    expect(out).toMatch(/^last zxid {2}0x64a, 20/m);
    expect(out).toMatch(/^ *znodes +bytes +below$/m);
    expect(out).toMatch(
      /^20\S+Z +0x\w+ +0x1\w+ +(created, \w+|data set, version \d+|deleted|ACL set)/m,
    );
  });

  test('takes an older snapshot when the newest is damaged', async () => {
    const directory = copyOf('3.9.3');
    damage(join(directory, 'version-2', 'snapshot.600'), 5_000);
    const shown = await inspected(directory);
    expect(shown).toMatchObject({ digest: 'matches', lastZxid: '0x64a' });
    expect(shown.readFrom[0]).toBe('snapshot.5bf');
    expect(shown.notes[0]).toMatch(/snapshot\.600: .+offset \d+, zxid 0x600/);
  });

  test('a damaged log: file, offset and zxid', async () => {
    const directory = copyOf('3.9.3');
    const log = join(directory, 'version-2', 'log.606');
    damage(log, 3_000);
    const text = refusal(await outcomeOf('inspect', directory));
    expect(text).toMatch(/log\.606: .+checksum.+\(offset \d+, zxid 0x6\w+\)/);
  });

  test('a log that ends within a transaction, as after a crash', async () => {
    const directory = copyOf('3.9.3');
    const log = join(directory, 'version-2', 'log.606');
    truncateSync(log, 3_000);
    const { notes, digest } = await inspected(directory);
    expect(notes).toEqual([expect.stringMatching(/log\.606: a last transaction .+ offset \d+/)]);
    expect(digest).toBe('matches');
  });

  test('missing transactions are named', async () => {
    const directory = copyOf('3.9.3');
    const log = join(directory, 'version-2', 'log.606');
    renameSync(log, join(directory, 'version-2', 'log.606.old'));
    writeFileSync(log, readFileSync(join(copyOf('3.8.4'), 'version-2', 'log.631')));
    const { notes } = await inspected(directory);
    expect(notes).toContainEqual(expect.stringMatching(/missing between 0x605 and 0x631/));
  });

  test('finds directories by zoo.cfg, and logs in one of their own', async () => {
    const root = copyOf('3.6.4');
    const logs = join(root, 'logs', 'version-2');
    mkdirSync(logs, { recursive: true });
    for (const name of readdirSync(join(root, 'version-2'))) {
      if (name.startsWith('log.')) renameSync(join(root, 'version-2', name), join(logs, name));
    }
    const settings = join(root, 'zoo.cfg');
    writeFileSync(settings, '\uFEFFdataDir=.\r\nDATALOGDIR = logs\r\n');
    expect(await inspected(settings)).toMatchObject({ digest: 'matches', lastZxid: '0x64a' });
    expect(await inspected(root, join(root, 'logs'))).toMatchObject({ digest: 'matches' });
  });

  test('one snapshot under any name', async () => {
    const file = join(scratchDirectory({}), 'backup');
    const directory = join(copyOf('3.8.4'), 'version-2');
    writeFileSync(file, readFileSync(join(directory, 'snapshot.61b.gz')));
    expect((await inspected(file)).znodes).toBeGreaterThan(200);
  });

  test.each([
    ['hello, hello, hello', /not a snapshot of ZooKeeper 3\.0 or later/],
    ['', /ends before its first record/],
  ])('a file with "%s" in it is refused', async (content, reason) => {
    const file = join(scratchDirectory({ 'snapshot.1': content }), 'snapshot.1');
    expect(refusal(await outcomeOf('inspect', file))).toMatch(reason);
  });

  test('a place without data is refused', async () => {
    const nothing = scratchDirectory({});
    expect(refusal(await outcomeOf('inspect', nothing))).toContain('neither ZooKeeper files');
    const nowhere = join(nothing, 'nowhere');
    expect(refusal(await outcomeOf('inspect', nowhere))).toContain('no such file or directory');
  });
});

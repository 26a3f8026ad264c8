import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readManifest, saveArchive } from '../../src/service/backup/archive-file.ts';
import { temporaryDirectory } from '../support.ts';

const HOST = {
  kind: 'host',
  clusterId: 'c',
  createdMs: 0,
  members: [1],
  history: '0123abcd',
  newestGroup: 9,
} as const;

/** Backs up groups with these ids, and returns the ids in the copy of the replaced file. */
async function backUp(
  directory: string,
  ids: Record<string, number>,
): Promise<number[] | undefined> {
  const groups = Object.entries(ids).map(([name, id]) => ({ name, id }));
  const parts = [null, ...Object.keys(ids)].map((name) => {
    return { group: name, index: 1, term: 1, timeMs: 0, chunks: Readable.from([]) };
  });
  const image = { manifest: { ...HOST, groups }, parts: Readable.from(parts) };
  const { kept } = await saveArchive(image, join(directory, 'nightly'));
  return kept === undefined ? undefined : (await readManifest(kept)).groups.map(({ id }) => id);
}

it('keeps the last backup of each group that was recreated', async () => {
  const directory = temporaryDirectory();
  await backUp(directory, { a: 1 });
  expect(await backUp(directory, { a: 1, b: 2 })).toBeUndefined();
  expect(await backUp(directory, { a: 1, b: 3 })).toEqual([1, 2]);
  expect(await backUp(directory, { a: 1, b: 3 })).toBeUndefined();
  expect(await backUp(directory, { a: 1, b: 4 })).toEqual([1, 3]);
  expect(readdirSync(directory)).toHaveLength(3);
});

it('keeps only the backup before the latest removal of a group', async () => {
  const directory = temporaryDirectory();
  await backUp(directory, { a: 1, b: 2, c: 3 });
  expect(await backUp(directory, { a: 1, b: 2 })).toEqual([1, 2, 3]);
  expect(await backUp(directory, { a: 1 })).toEqual([1, 2]);
  expect(readdirSync(directory)).toEqual(['nightly', 'nightly.kept-removed-groups']);
});

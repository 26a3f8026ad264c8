import { open, rm } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { ReadOnlyFiles } from '../../src/tools/migrate/read-only-files.ts';
import { scratchDirectory } from '../support/scratch.ts';

it('keeps reading files that a running node deletes and truncates', async () => {
  const directory = scratchDirectory({ snapshot: 'the state', segment: 'the entries' });
  const files = new ReadOnlyFiles();
  const snapshot = files.open(`${directory}/snapshot`, 'read');
  const segment = files.open(`${directory}/segment`, 'read');
  const ofNode = await open(`${directory}/segment`, 'r+');
  await rm(`${directory}/segment`);
  snapshot.read(Buffer.alloc(3), 0);
  await ofNode.truncate(0);
  await ofNode.close();

  const buffer = Buffer.alloc(20);
  expect(buffer.toString('utf8', 0, segment.read(buffer, 4))).toBe('entries');
  expect(segment.size()).toBe(11);
  for (const file of [snapshot, segment]) file.close();
});

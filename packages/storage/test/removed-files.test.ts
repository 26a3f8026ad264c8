import {
  closeSync,
  fstatSync,
  linkSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { titled, whyNoSymlinks } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { isTemporaryName } from '../src/format.ts';
import { FREED_BYTES, UNNAMED_BYTES_MAX } from '../src/limits.ts';
import { RealFileSystem } from '../src/real-file-system.ts';

const BYTES = 2 * FREED_BYTES + 1;

const noLinks = whyNoSymlinks();

it.skipIf(noLinks !== undefined)(
  titled('shrinks a removed file once its readers have left, unless it has another name', noLinks),
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-removed-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const path = (name: string): string => join(directory, name);
    for (const name of ['backup', 'read', 'alone'])
      writeFileSync(path(name), Buffer.alloc(BYTES, 1));
    linkSync(path('backup'), path('hard'));
    symlinkSync(path('backup'), path('soft'));
    const files = new RealFileSystem();
    const read = files.open(path('read'), 'read');
    const second = files.open(path('read'), 'read');
    const watchedRead = openSync(path('read'), 'r');
    const watched = openSync(path('alone'), 'r');

    // They are freed in this order.
    for (const name of ['hard', 'soft', 'read']) files.remove(path(name));
    second.close();
    files.remove(path('alone'));
    expect(readdirSync(directory)).toEqual(['backup']);
    await expect.poll(() => fstatSync(watched).size).toBe(0);

    expect(statSync(path('backup')).size).toBe(BYTES);
    expect(read.read(new Uint8Array(BYTES), 0)).toBe(BYTES);
    read.close();
    await expect.poll(() => fstatSync(watchedRead).size).toBe(0);
    for (const descriptor of [watched, watchedRead]) closeSync(descriptor);
  },
);

it.skipIf(noLinks !== undefined)(
  titled(
    'keeps a large snapshot under a temporary name while it shrinks, and spares its links',
    noLinks,
  ),
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-removed-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const path = (name: string): string => join(directory, name);
    for (const name of ['backup', 'snapshot-3']) {
      writeFileSync(path(name), '');
      truncateSync(path(name), UNNAMED_BYTES_MAX + 1);
    }
    linkSync(path('backup'), path('snapshot-1'));
    symlinkSync(path('backup'), path('snapshot-2'));
    for (const index of [1, 2, 3]) new RealFileSystem().remove(path(`snapshot-${index}`));
    expect(readdirSync(directory).sort().map(isTemporaryName)).toEqual([false, true]);
    await expect.poll(() => readdirSync(directory)).toEqual(['backup']);
    expect(statSync(path('backup')).size).toBe(UNNAMED_BYTES_MAX + 1);
  },
);

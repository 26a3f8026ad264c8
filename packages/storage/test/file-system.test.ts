import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { MemoryFileSystem, RealFileSystem } from '../src/index.ts';
import { FaultyFileSystem } from '../src/testing/index.ts';
import { describeFileSystem } from './file-system-suite.ts';
import { seeded } from './harness.ts';

describeFileSystem('the real file system', () => {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-storage-'));
  const end = (): void => rmSync(directory, { recursive: true });
  return { fileSystem: new RealFileSystem(), directory, end };
});

describeFileSystem('the faulty file system', () => {
  const fileSystem = new FaultyFileSystem({
    random: seeded(1),
    schedule: (run) => void setImmediate(run),
  });
  fileSystem.makeDirectory('data');
  return { fileSystem, directory: 'data', end: () => {} };
});

describeFileSystem('the file system in memory', () => {
  const fileSystem = new MemoryFileSystem((action) => void setImmediate(action));
  return { fileSystem, directory: 'data', end: () => {} };
});

it('keeps a real file open until its pending operations complete', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-storage-'));
  const fileSystem = new RealFileSystem();
  fileSystem.open(`${directory}/f`, 'create').close();
  const file = fileSystem.open(`${directory}/f`, 'readWrite');
  const data = new Uint8Array(100_000).fill(7);
  const done = new Promise((resolve) => file.writeThrough(data, 0, resolve));
  const flushed = new Promise((resolve) => file.syncLater(resolve));
  file.close();
  expect(await done).toBeUndefined();
  expect(await flushed).toBeUndefined();
  const reader = fileSystem.open(`${directory}/f`, 'read');
  const read = new Uint8Array(data.length);
  expect(reader.read(read, 0)).toBe(data.length);
  expect(Buffer.compare(read, data)).toBe(0);
  reader.close();
  rmSync(directory, { recursive: true });
});

it('reuses the memory of a removed file only after its readers have left, and empties it', () => {
  const fileSystem = new MemoryFileSystem(setImmediate);
  const create = (name: string, value: number, at: number) => {
    const file = fileSystem.open(name, 'create');
    file.write(Uint8Array.of(value), at);
    return file;
  };
  const bytes = new Uint8Array(2);
  const first = create('first', 1, 0);
  fileSystem.remove('first');
  create('second', 2, 0);
  first.read(bytes, 0);
  expect(bytes[0]).toBe(1);
  first.close();
  create('third', 3, 1).read(bytes, 0);
  expect([...bytes]).toEqual([0, 3]);
});

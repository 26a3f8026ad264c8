import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { DamagedFiles, openJournalForRepair, openLogForRepair } from '../src/index.ts';
import { RealFileSystem, type File, type LogStoreOptions, type OpenMode } from '../src/index.ts';
import { SMALL } from './harness.ts';

class UnreadableDisk extends RealFileSystem {
  override open(path: string, mode: OpenMode): File {
    const file = super.open(path, mode);
    if (!path.endsWith('.seg')) return file;
    file.read = () => {
      throw Object.assign(new Error('EIO'), { code: 'EIO' });
    };
    return file;
  }
}

function place(): LogStoreOptions {
  const directory = mkdtempSync(`${tmpdir()}/bellwether-starts-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return { fileSystem: new RealFileSystem(), directory, clusterId: 'c', nodeId: 1, limits: SMALL };
}

function openLog(options: LogStoreOptions) {
  const { log, damage } = openLogForRepair(options, { mayRepair: true });
  damage?.repair(0);
  return log;
}

function openJournal(options: LogStoreOptions) {
  return openJournalForRepair(
    { ...options, directory: `${options.directory}/groups`, onNotCompacted: () => {} },
    { mayRepair: true, nowMs: 0, onSetAside: () => {} },
  );
}

it.each([openLog, openJournal])('starts that keep failing add one folder: $name', async (open) => {
  const options = place();
  await new Promise<void>((resolve) => open(options).close(resolve));
  for (let start = 0; start < 3; start += 1) {
    expect(() => open({ ...options, fileSystem: new UnreadableDisk() })).toThrow('Fix the disk');
  }
  expect(readdirSync(`${options.directory}/damaged`)).toHaveLength(1);
});

it('a damaged file is kept once, however many starts find it', () => {
  const options = { ...place(), wallMs: () => 0 };
  const path = `${options.directory}/file`;
  const keep = (): string => new DamagedFiles(options).keepFile(path, 'damaged');
  writeFileSync(path, 'first');
  const folder = keep();
  expect(keep()).toBe(folder);
  rmSync(path);
  writeFileSync(path, 'second');
  expect(keep()).not.toBe(folder);
});

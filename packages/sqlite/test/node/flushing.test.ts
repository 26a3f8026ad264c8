import fs, { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { whileFlushing } from '../../src/files/flushing.ts';
import { PATIENT, temporaryDirectory } from './support.ts';

function watchFlushes() {
  const directory = temporaryDirectory();
  const datasync = vi.spyOn(fs, 'fdatasync');
  onTestFinished(() => datasync.mockRestore());
  const flushed = async (times: number): Promise<void> => {
    await expect.poll(() => datasync.mock.calls.length, PATIENT).toBeGreaterThanOrEqual(times);
  };
  return { file: join(directory, 'large'), datasync, flushed };
}

it('flushes a file repeatedly while it is written, and at the end', async () => {
  const { file, datasync, flushed } = watchFlushes();
  await whileFlushing([`${file}-missing`, file], async () => {
    writeFileSync(file, 'pages');
    await flushed(2);
    datasync.mockClear();
  });
  expect(datasync).toHaveBeenCalled();
});

it('fails if one flush has failed, although the next would succeed', async () => {
  const { file, datasync, flushed } = watchFlushes();
  writeFileSync(file, 'pages');
  datasync.mockImplementationOnce((_fd, done) => done(new Error('EIO')));
  await expect(whileFlushing([file], () => flushed(1))).rejects.toThrow('EIO');
});

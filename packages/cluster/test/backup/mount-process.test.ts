/* A pipe without a writer stands for a mount that hangs: it never opens. */
import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { titled, whyNoPosix } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { withMount } from '../../src/service/backup/mount-process.ts';

const WHY_NOT = whyNoPosix('named pipes');

function newPipe(): string {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-mount-'));
  const pipe = join(directory, 'pipe');
  execFileSync('mkfifo', [pipe]);
  onTestFinished(() => {
    closeSync(openSync(pipe, 'r+'));
    rmSync(directory, { recursive: true });
  });
  return pipe;
}

const call = (name: 'open' | 'stat', path: string, signal?: AbortSignal) =>
  withMount(path, signal, (files) => files.call(name, path));

describe.skipIf(WHY_NOT)(titled('a mount process', WHY_NOT), { timeout: 60_000 }, () => {
  it('reports a bad argument, and stays in use', () =>
    withMount(tmpdir(), undefined, async (files) => {
      await expect(files.call('stat', 'a\0b')).rejects.toThrow('null bytes');
      await expect(files.call('stat', tmpdir())).resolves.toHaveLength(1);
    }));

  it('is refused while four are stuck, but only in their directory', async () => {
    const [pipe, stop] = [newPipe(), new AbortController()];
    const stuck = Promise.allSettled([1, 2, 3, 4].map(() => call('open', pipe, stop.signal)));
    onTestFinished(() => stop.abort());
    const outcome = () => call('stat', pipe).then(() => 'answered', String);
    await expect.poll(outcome, { timeout: 30_000, interval: 500 }).toContain('does not respond');
    await expect(call('stat', newPipe())).resolves.toHaveLength(1);
    stop.abort();
    await stuck;
    await expect.poll(outcome, { timeout: 30_000 }).toBe('answered');
  });

  it('costs one thread of the pool at most where no process can be started', async () => {
    const sea = vi.spyOn(process.getBuiltinModule('node:sea'), 'isSea').mockReturnValue(true);
    onTestFinished(() => sea.mockRestore());
    const pipe = newPipe();
    await expect(call('open', pipe, AbortSignal.abort())).rejects.toThrow('has not responded');
    await expect(call('open', pipe, AbortSignal.abort())).rejects.toThrow('does not respond');
  });
});

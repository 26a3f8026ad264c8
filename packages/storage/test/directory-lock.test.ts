import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir, uptime } from 'node:os';
import { join } from 'node:path';
import { titled, whyNoLinux, whyNoShell, whyNoSymlinks } from '@bellwether/testbed';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  lockDirectory,
  type ProcessTable,
  startIn,
  SYSTEM_PROCESSES,
} from '../src/directory-lock.ts';

/** A process table with the given live processes, by pid and start time. */
function processes(ownPid: number, alive: Record<number, string>, bootId = 'boot'): ProcessTable {
  return { ownPid, bootId, startedAt: (pid) => alive[pid], hasClosed: () => false };
}

describe('the lock of a directory', () => {
  let directory: string;
  /** Without the descriptor and the thread. */
  const lockFile = (): string =>
    readFileSync(`${directory}/lock`, 'utf8').replace(/ \d+ \d+$/m, '');

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'bellwether-lock-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const noLinks = whyNoSymlinks();

  it.skipIf(noLinks !== undefined)(
    titled('is released even if its file cannot be removed', noLinks),
    () => {
      const unlock = lockDirectory(directory);
      renameSync(directory, `${directory}.away`);
      // A loop denies access to root too.
      symlinkSync(directory, directory);
      expect(unlock).not.toThrow();
      unlinkSync(directory);
      renameSync(`${directory}.away`, directory);
      lockDirectory(directory)();
      expect(readdirSync(directory)).toEqual([]);
    },
  );

  it('is refused while its holder lives, and free after its release', () => {
    const alive = { 10: '500', 11: '600' };
    const unlock = lockDirectory(directory, processes(10, alive));
    const second = (): (() => void) => lockDirectory(directory, processes(11, alive));
    expect(second).toThrow(expect.objectContaining({ code: 'locked' }));
    expect(second).toThrow(/process 10/);
    unlock();
    second()();
    expect(readdirSync(directory)).toEqual([]);
  });

  it('is taken over from a process that is gone', () => {
    lockDirectory(directory, processes(10, { 10: '500' }));
    lockDirectory(directory, processes(11, { 11: '600' }));
    expect(lockFile()).toBe('11 600 boot\n');
    expect(readdirSync(directory)).toEqual(['lock']);
  });

  it("is taken over when the holder's pid was reused, even by this process", () => {
    lockDirectory(directory, processes(10, { 10: '500' }));
    lockDirectory(directory, processes(11, { 10: '501', 11: '600' }));
    expect(lockFile()).toBe('11 600 boot\n');
    lockDirectory(directory, processes(11, { 11: '700' }));
    expect(lockFile()).toBe('11 700 boot\n');
  });

  it('is taken over after a reboot', () => {
    lockDirectory(directory, processes(10, { 10: '500' }));
    lockDirectory(directory, processes(11, { 10: '500', 11: '600' }, 'next boot'));
    expect(lockFile()).toBe('11 600 next boot\n');
  });

  it('relies on the pid alone if start times are unavailable', () => {
    lockDirectory(directory, processes(10, { 10: '-' }));
    expect(() => lockDirectory(directory, processes(11, { 10: '-', 11: '-' }))).toThrow(/held/);
    lockDirectory(directory, processes(11, { 11: '-' }));
    expect(lockFile()).toBe('11 - boot\n');
  });

  it('is stale without a boot id if it is older than the boot, even if its pid is in use', () => {
    const withoutProc = { ...SYSTEM_PROCESSES, bootId: '-', startedAt: () => '-' };
    lockDirectory(directory, { ...withoutProc, ownPid: 10 });
    const second = (): unknown => lockDirectory(directory, { ...withoutProc, ownPid: 11 });
    expect(second).toThrow(/process 10/);
    const beforeBoot = new Date(Date.now() - (uptime() + 60) * 1_000);
    utimesSync(`${directory}/lock`, beforeBoot, beforeBoot);
    second();
    expect(lockFile()).toBe('11 - -\n');
  });

  it('takes over an empty or malformed lock file', () => {
    for (const content of ['', 'garbage\n']) {
      writeFileSync(`${directory}/lock`, content);
      lockDirectory(directory, processes(11, { 11: '600' }))();
    }
    expect(readdirSync(directory)).toEqual([]);
  });

  const noZombies = whyNoLinux('/proc') ?? whyNoShell();

  it.skipIf(noZombies !== undefined)(titled('is taken over from a zombie', noZombies), async () => {
    // The shell execs a program that never reaps the shell's child.
    const script = 'sleep 0.01 & echo $!; exec sleep 1000';
    const parent = spawn('sh', ['-c', script], { stdio: ['ignore', 'pipe', 'ignore'] });
    try {
      const [line] = (await once(parent.stdout, 'data')) as [Buffer];
      const pid = Number(String(line));
      const state = (): string => readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1] ?? '';
      await expect.poll(state).toMatch(/^Z/);
      const started = state().split(' ')[19];
      writeFileSync(`${directory}/lock`, `${pid} ${started} ${SYSTEM_PROCESSES.bootId}\n`);
      lockDirectory(directory)();
      expect(readdirSync(directory)).toEqual([]);
    } finally {
      parent.kill('SIGKILL');
    }
  });

  it('is held by a killed process as long as one of its threads may still write', () => {
    const statOf = (state: string, threads: number): string =>
      `10 (node) Z) ${state} ${'0 '.repeat(16)}${threads} 0 500 0 0`;
    expect(startIn(statOf('S', 11))).toBe('500');
    expect(startIn(statOf('Z', 2))).toBe('500');
    expect(startIn(statOf('Z', 1))).toBeUndefined();
    expect(startIn('')).toBe('-');
  });

  it('is taken over from a living process that has closed its descriptor', () => {
    const { ownPid, bootId, startedAt } = SYSTEM_PROCESSES;
    const pids = process.platform === 'linux' ? [ownPid, process.ppid] : [ownPid];
    // A descriptor that was reused for another file, and one that is closed.
    for (const descriptor of [1, 99_999]) {
      for (const pid of pids) {
        writeFileSync(`${directory}/lock`, `${pid} ${startedAt(pid)} ${bootId} ${descriptor} 1\n`);
        lockDirectory(directory)();
      }
    }
    expect(readdirSync(directory)).toEqual([]);
  });

  it('is held by a living process of an older release, which names no descriptor', () => {
    const { bootId, startedAt } = SYSTEM_PROCESSES;
    writeFileSync(`${directory}/lock`, `${process.ppid} ${startedAt(process.ppid)} ${bootId}\n`);
    expect(() => lockDirectory(directory)).toThrow(`process ${process.ppid}`);
  });

  it('inspects the real processes of this machine', () => {
    const { ownPid, startedAt } = SYSTEM_PROCESSES;
    expect(startedAt(ownPid)).toMatch(/^(\d+|-)$/);
    expect(startedAt(2 ** 22 + 1)).toBeUndefined();
    const unlock = lockDirectory(directory);
    expect(() => lockDirectory(directory)).toThrow(new RegExp(`process ${ownPid}`));
    unlock();
  });
});

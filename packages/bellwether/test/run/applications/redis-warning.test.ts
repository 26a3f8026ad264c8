/* The warning of a Redis whose writes no failover keeps, with real servers. */
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderReplica } from '@bellwether/folder';
import { findFreePortBlock, ServerProcess, titled } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Logger } from '../../../src/common/log/logger.ts';
import { findHazards } from '../../../src/run/data/hazards.ts';
import { Warnings } from '../../../src/run/data/warnings.ts';
import { WHY_NO_RUN } from '../supervisors.ts';

const SERVER = '/usr/bin/redis-server';
const WHY_NOT =
  WHY_NO_RUN ??
  (existsSync(SERVER) ? undefined : `${SERVER} is not installed (Debian: redis-server)`);
const APPENDING = ['--appendonly', 'yes', '--appendfsync', 'always'];

/** What the log has after each of three looks at a Redis with that `--dir`. */
async function warningsOf(dir: string, flags: readonly string[], isForwarded: boolean) {
  const base = realpathSync(mkdtempSync(join(tmpdir(), 'bellwether-hazards-')));
  mkdirSync(join(base, dir), { recursive: true });
  const replica = new FolderReplica({
    folders: [{ name: 'data', path: join(base, 'data') }],
    exclude: ['cache'],
    ownDirectories: [],
    stateDirectory: base,
    isShared: false,
    onNotice() {},
  });
  const port = await findFreePortBlock(1);
  const place = ['--bind', '127.0.0.1', '--port', `${port}`, '--dir', join(base, dir)];
  const server = new ServerProcess([SERVER, ...place, ...flags], {});
  onTestFinished(async () => {
    process.kill(server.pid!, 'SIGKILL');
    await server.waitForEnd();
    rmSync(base, { recursive: true });
  });
  await server.waitForOutput(/Ready to accept connections/);
  const lines: string[] = [];
  const event = (name: string, text: string): void => void lines.push(`${name}: ${text}`);
  const warnings = new Warnings({ event } as unknown as Logger);
  const looks: string[][] = [];
  while (looks.length < 3) {
    warnings.onHazards(await findHazards([server.pid!], isForwarded ? [port] : [], replica));
    looks.push([...lines]);
  }
  expect(warnings.problems).toEqual([]);
  return looks;
}

describe.skipIf(WHY_NOT)(titled('a Redis', WHY_NOT), () => {
  it.each([
    ['with default settings', 'elsewhere', [], true],
    ['that only the program uses, in the folder', 'data', [], false],
    ['whose append-only file is not replicated', 'elsewhere', APPENDING, true],
  ])('%s causes one warning, at the second look', async (_, dir, flags, isForwarded) => {
    const warning: unknown = expect.stringMatching(
      /^dataNotCovered: .*redis-server.*--appendonly yes --appendfsync always.*--dir/,
    );
    expect(await warningsOf(dir, flags, isForwarded)).toEqual([[], [warning], [warning]]);
  });

  it.each([
    ['with an append-only file', 'data', APPENDING, true],
    ['with another name for that file', 'data', [...APPENDING, '--appendfilename', 'log'], true],
    ["that is the program's cache", 'elsewhere', [], false],
    ['in an excluded directory', 'data/cache', [], true],
  ])('%s causes none', async (_, dir, flags, isForwarded) => {
    expect(await warningsOf(dir, flags, isForwarded)).toEqual([[], [], []]);
  });
});

/* Recognizing a Redis whose writes no failover keeps, with real servers. */
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderReplica } from '@bellwether/folder';
import { findFreePortBlock, ServerProcess, titled } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { dataSettingsOf } from '../../../src/cli/run/data-flags.ts';
import { findHazards } from '../../../src/run/data/hazards.ts';
import { WHY_NO_RUN } from '../supervisors.ts';

const SERVER = '/usr/bin/redis-server';
const WHY_NOT =
  WHY_NO_RUN ??
  (existsSync(SERVER) ? undefined : `${SERVER} is not installed (Debian: redis-server)`);
const APPENDING = ['--appendonly', 'yes', '--appendfsync', 'always'];

async function isVolatile(dir: string, flags: readonly string[], exclude: readonly string[]) {
  const base = realpathSync(mkdtempSync(join(tmpdir(), 'bellwether-hazards-')));
  mkdirSync(join(base, dir), { recursive: true });
  const { data } = dataSettingsOf({ data: ['data'], exclude }, base);
  const replica = new FolderReplica({
    ...data!,
    ownDirectories: [],
    stateDirectory: base,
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
  const { volatile } = await findHazards([server.pid!], { ports: [], data }, replica, Date.now());
  return volatile.includes('redis-server');
}

describe.skipIf(WHY_NOT)(titled('a Redis', WHY_NOT), () => {
  it.each([
    ['with default settings', 'elsewhere', []],
    ['with snapshots in the folder', 'data', []],
    ['whose append-only file is not replicated', 'elsewhere', APPENDING],
  ])('%s would lose writes', async (_, dir, flags) => {
    expect(await isVolatile(dir, flags, ['cache'])).toBe(true);
  });

  it.each([
    ['with an append-only file', 'data', APPENDING, []],
    ['with another name for that file', 'data', [...APPENDING, '--appendfilename', 'log'], []],
    ['that is excluded by its name', 'elsewhere', [], ['redis-server']],
    ['in an excluded directory', 'data/cache', [], ['cache']],
    ['in an excluded directory elsewhere', 'elsewhere', [], ['./elsewhere']],
  ])('%s is accepted', async (_, dir, flags, exclude) => {
    expect(await isVolatile(dir, flags, exclude)).toBe(false);
  });
});

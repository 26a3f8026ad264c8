import fs, { mkdirSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Plan } from '../../src/tools/takeover/commands.ts';
import { Staging } from '../../src/tools/takeover/staging.ts';
import { unimportedData } from '../../src/zookeeper/reports/unimported-data.ts';
import type { ServerConfig } from '../../src/zookeeper/server-config.ts';
import { scratchDirectory } from '../support/scratch.ts';

test("an unreadable directory counts as ZooKeeper's only if it is known to exist", () => {
  const dataDir = scratchDirectory();
  // File modes would not stop root.
  const denied = vi.spyOn(fs, 'readdirSync').mockImplementation(() => {
    throw Object.assign(new Error('permission denied'), { code: 'EACCES' });
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    denied.mockRestore();
    syncBuiltinESMExports();
  });
  expect(unimportedData({ dataDir }, 1)).toBeUndefined();
  mkdirSync(join(dataDir, 'version-2'));
  expect(unimportedData({ dataDir }, 1)).toBe(join(dataDir, 'version-2'));
});

test('data that ZooKeeper has written after a move back is reported, and stops a takeover', () => {
  const parent = scratchDirectory();
  const [dataDir, theirs] = [join(parent, 'bellwether'), join(parent, 'version-2')];
  const index = 0x3e9_0000_0000;
  const check = () => new Staging({ dataDir } as ServerConfig).checkIsCurrent({ index } as Plan);
  mkdirSync(theirs);
  for (const name of ['log.100000001', 'snapshot.3e900000005'])
    writeFileSync(join(theirs, name), '');
  expect([unimportedData({ dataDir }, index + 5), check()]).toEqual([undefined, undefined]);
  writeFileSync(join(theirs, 'log.3ea00000001'), '');
  expect(unimportedData({ dataDir }, index + 5)).toBe(theirs);
  expect(check).toThrow('is from an earlier takeover');
});

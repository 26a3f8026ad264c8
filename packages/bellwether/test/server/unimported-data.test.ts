import fs, { mkdirSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { unimportedData } from '../../src/zookeeper/reports/unimported-data.ts';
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

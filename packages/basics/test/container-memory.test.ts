import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { limitFiles, lowestLimit } from '../src/container-memory.ts';

const NONE = '9223372036854771712';
const V2 = '30 25 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw';
const v1 = (top: string): string => `40 36 0:36 ${top} /mem rw - cgroup cgroup rw,memory\n${V2}`;

function limitOf(cgroup: string, mountinfo: string, files: Record<string, string | number>) {
  const root = mkdtempSync(join(tmpdir(), 'bellwether-test-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const all = { 'proc/self/cgroup': cgroup, 'proc/self/mountinfo': mountinfo, ...files };
  for (const [name, text] of Object.entries(all)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), `${text}\n`);
  }
  return lowestLimit(limitFiles(root));
}

describe("a container's memory", () => {
  it('is the hard limit, and never the soft one', () => {
    expect(limitOf('0::/', V2, { 'cg/memory.max': 512, 'cg/memory.high': 128 })).toBe(512);
    expect(limitOf('0::/', V2, { 'cg/memory.max': 'max', 'cg/memory.high': 128 })).toBe(Infinity);
    const soft = { 'mem/memory.limit_in_bytes': NONE, 'mem/memory.soft_limit_in_bytes': 128 };
    expect(limitOf('4:memory:/\n0::/', v1('/'), soft)).toBe(Infinity);
  });

  it('is the lowest limit among its cgroup and the parents', () => {
    const ofV2 = { 'cg/a/memory.max': 512, 'cg/a/b/memory.max': 900, 'cg/x/memory.max': 1 };
    expect(limitOf('0::/a/b/c', V2, ofV2)).toBe(512);
    const ofV1 = { 'mem/a/memory.limit_in_bytes': 512, 'mem/a/b/memory.limit_in_bytes': NONE };
    expect(limitOf('5:cpu:/x\n4:blkio,memory:/a/b\n0::/', v1('/'), ofV1)).toBe(512);
  });

  it('includes a parent that is not mounted, in version 1', () => {
    const files = {
      'mem/memory.limit_in_bytes': NONE,
      'mem/memory.stat': 'rss 7\nhierarchical_memory_limit 512\nhierarchical_memsw_limit 9',
    };
    expect(limitOf('4:memory:/task/a b', v1('/task/a\\040b'), files)).toBe(512);
  });

  it('is unknown without readable files of its own cgroup', () => {
    expect(limitOf('', '', {})).toBeUndefined();
    expect(limitOf('0::/a', V2, { 'cg/a/memory.max': '' })).toBeUndefined();
    expect(limitOf('4:memory:/ab', v1('/a'), { 'mem/memory.limit_in_bytes': 1 })).toBeUndefined();
  });
});

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cgroup, CGROUP_ROOT, whyNoCgroup } from './cgroup.ts';

/** The memory controller's own hierarchy, which exists only with cgroup v1. */
const V1_ROOT = join(CGROUP_ROOT, 'memory');
const isV1 = (): boolean => existsSync(join(V1_ROOT, 'memory.limit_in_bytes'));

export const whyNoMemoryCaps = (): string | undefined =>
  whyNoCgroup('memory caps', () => new MemoryCap(2 ** 30));

/** A cgroup whose processes are killed beyond a limit, as those of a container are. */
export class MemoryCap extends Cgroup {
  /** @param reservedBytes as Docker's `--memory-reservation`, which limits nothing */
  constructor(bytes: number, reservedBytes?: number) {
    const settings = isV1()
      ? { 'memory.limit_in_bytes': bytes, 'memory.swappiness': 0 }
      : { 'memory.max': bytes, 'memory.swap.max': 0 };
    const reservation = isV1() ? 'memory.soft_limit_in_bytes' : 'memory.low';
    super(isV1() ? ownCgroup() : CGROUP_ROOT, {
      ...settings,
      ...(reservedBytes !== undefined && { [reservation]: reservedBytes }),
    });
  }

  /** The memory that the kernel cannot reclaim, unlike the page cache. */
  get anonymousBytes(): number {
    return this.figure('memory.stat', isV1() ? 'rss' : 'anon');
  }
}

/** A cap below it keeps the processes within the limit that this process has. */
function ownCgroup(): string {
  const [, path = ''] = /:memory:(.*)/.exec(readFileSync('/proc/self/cgroup', 'utf8')) ?? [];
  // A container sees its own cgroup as the root.
  return existsSync(join(V1_ROOT, path)) ? join(V1_ROOT, path) : V1_ROOT;
}

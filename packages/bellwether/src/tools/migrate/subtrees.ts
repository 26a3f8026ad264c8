import type { ZnodeView } from '@bellwether/coordination';

/** A znode with its descendants. */
export interface Subtree {
  readonly path: string;
  readonly znodes: number;
  /** Bytes of all paths and data, which is what a server reports as its data size. */
  readonly bytes: number;
}

type Sums = { znodes: number; bytes: number };

/** A single znode this large is listed like a subtree. */
const LARGE_BYTES = 10_000;
/** A child with at least this share of a subtree is listed instead of its parent. */
const MOST = 0.9;

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
const depthOf = (path: string): number => path.split('/').length;

/** The largest subtrees, in descending order. */
export function largestSubtrees(znodes: Iterable<ZnodeView>, count: number): readonly Subtree[] {
  const sums = new Map<string, Sums>();
  const large = new Map<string, number>();
  for (const { path, dataLength } of znodes) {
    const bytes = path.length + dataLength;
    if (path !== '/') add(sums, parentOf(path), 1, bytes);
    if (bytes >= LARGE_BYTES) large.set(path, bytes);
  }
  // So far each sum covers only direct children. Propagate the sums up from the leaves.
  const deepFirst = [...sums.keys()].sort((a, b) => depthOf(b) - depthOf(a));
  for (const path of deepFirst) {
    const { znodes: below, bytes } = sums.get(path)!;
    if (path !== '/') add(sums, parentOf(path), below, bytes);
  }
  for (const [path, bytes] of large) add(sums, path, 0, bytes);
  return pick(sums, count);
}

function add(sums: Map<string, Sums>, path: string, znodes: number, bytes: number): void {
  const sum = sums.get(path);
  if (sum === undefined) return void sums.set(path, { znodes, bytes });
  sum.znodes += znodes;
  sum.bytes += bytes;
}

function pick(sums: ReadonlyMap<string, Sums>, count: number): readonly Subtree[] {
  const bySize = [...sums].sort(([a, x], [b, y]) => y.bytes - x.bytes || (a < b ? -1 : 1));
  const covered = new Set<string>();
  for (const [path, { bytes }] of bySize) {
    const above = sums.get(parentOf(path));
    if (above !== undefined && bytes >= above.bytes * MOST) covered.add(parentOf(path));
  }
  return bySize
    .filter(([path]) => path !== '/' && !covered.has(path) && !path.startsWith('/zookeeper'))
    .slice(0, count)
    .map(([path, { znodes, bytes }]) => ({ path, znodes: znodes + 1, bytes }));
}

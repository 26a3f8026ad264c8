import type { Tree } from './tree.ts';
import type { Znode } from './znode.ts';
import {
  NO_LIMIT,
  QuotaKey,
  quotaValue,
  readQuotaValues,
  writeQuotaStats,
  writeQuotaValues,
  type QuotaValues,
} from './quota-text.ts';

const QUOTA_ROOT = '/zookeeper/quota';
const QUOTA_PREFIX = `${QUOTA_ROOT}/`;
const LIMITS_SUFFIX = '/zookeeper_limits';
const STATS_SUFFIX = '/zookeeper_stats';

/** A change that would take a subtree over its quota. */
export interface QuotaExceeded {
  /** The root of the subtree. */
  readonly path: string;
  readonly what: 'count' | 'bytes';
  /** A hard limit rejects the change if quotas are enforced. */
  readonly limitKind: 'soft' | 'hard';
  readonly limit: number;
  /** The usage after the change. */
  readonly value: number;
}

/**
 * Tracks quotas, which are stored as znodes. `/zookeeper/quota<path>/zookeeper_limits` limits the
 * znodes and bytes at and below <path>, and its sibling zookeeper_stats holds the usage. Usage is
 * updated without a version change or watch event, as in DataTree.updateQuotaStat. Only the nearest
 * quota above a znode applies, and the root cannot have one.
 */
export class Quotas {
  private readonly tree: Tree;
  /** Maps each path with a quota to its limits znode. */
  private readonly limits = new Map<string, Znode>();

  constructor(tree: Tree) {
    this.tree = tree;
  }

  /** True if there are no quotas. */
  get isEmpty(): boolean {
    return this.limits.size === 0;
  }

  /** Called for every znode added to the tree, whether created or restored. */
  onInserted(znode: Znode): void {
    const path = subjectOf(znode, LIMITS_SUFFIX);
    if (path !== undefined) this.limits.set(path, znode);
  }

  onRemoved(znode: Znode): void {
    const path = subjectOf(znode, LIMITS_SUFFIX);
    if (path !== undefined) this.limits.delete(path);
  }

  /** Counts a new znode. A new stats znode is initialized, even if it has no limits sibling. */
  onCreated(znode: Znode): void {
    const path = subjectOf(znode, STATS_SUFFIX);
    if (path !== undefined) this.recount(znode, path);
    if (!this.isEmpty) this.onChanged(znode.path, znode.dataLength, 1);
  }

  /** Adds a change in bytes and znode count at `path` to the usage. */
  onChanged(path: string, bytes: number, count: number): void {
    const subject = this.subjectAbove(path);
    if (subject === undefined || (bytes === 0 && count === 0)) return;
    const znode = this.tree.get(QUOTA_ROOT + subject + STATS_SUFFIX);
    if (znode === undefined) return;
    const stats = new Map(readQuotaValues(znode.data));
    stats.set(QuotaKey.count, quotaValue(stats, QuotaKey.count) + count);
    stats.set(QuotaKey.bytes, quotaValue(stats, QuotaKey.bytes) + bytes);
    this.tree.replaceData(znode, writeQuotaValues(stats));
  }

  /** Returns the limit that this change would exceed, if any. A hard limit overrides a soft one. */
  exceededBy(path: string, bytes: number, count: number): QuotaExceeded | undefined {
    const subject = this.subjectAbove(path);
    if (subject === undefined) return undefined;
    const stats = this.tree.get(QUOTA_ROOT + subject + STATS_SUFFIX);
    if (stats === undefined) return undefined;
    const limits = readQuotaValues(this.limits.get(subject)!.data);
    const now = readQuotaValues(stats.data);
    const ofCount = judge(subject, 'count', limits, now, count);
    if (ofCount?.limitKind === 'hard') return ofCount;
    return judge(subject, 'bytes', limits, now, bytes) ?? ofCount;
  }

  /** Finds the nearest path with a quota, from `path` upwards. */
  private subjectAbove(path: string): string | undefined {
    for (let at = path; at.length > 0; at = at.slice(0, at.lastIndexOf('/'))) {
      if (this.limits.has(at)) return at;
    }
    return undefined;
  }

  /** Recomputes the usage of all quotas from the tree. */
  recountAll(): void {
    for (const path of this.limits.keys()) {
      const stats = this.tree.get(QUOTA_ROOT + path + STATS_SUFFIX);
      if (stats !== undefined) this.recount(stats, path);
    }
  }

  private recount(statsZnode: Znode, path: string): void {
    let count = 0;
    let bytes = 0;
    for (const znode of this.tree.znodes.subtree(this.tree.get(path))) {
      count++;
      bytes += znode.dataLength;
    }
    this.tree.replaceData(statsZnode, writeQuotaStats(count, bytes));
  }
}

const HARD_KEYS = { count: QuotaKey.countHard, bytes: QuotaKey.bytesHard } as const;

function judge(
  path: string,
  what: 'count' | 'bytes',
  limits: QuotaValues,
  stats: QuotaValues,
  change: number,
): QuotaExceeded | undefined {
  if (change === 0) return undefined;
  const hard = quotaValue(limits, HARD_KEYS[what]);
  const isHard = hard > NO_LIMIT;
  const limit = isHard ? hard : quotaValue(limits, what);
  const value = quotaValue(stats, what) + change;
  if (limit <= NO_LIMIT || value <= limit) return undefined;
  return { path, what, limitKind: isHard ? 'hard' : 'soft', limit, value };
}

/** Returns the path that a limits or stats znode applies to. */
function subjectOf(znode: Znode, suffix: string): string | undefined {
  if (!znode.store.paths.startsWith(znode.id, QUOTA_PREFIX)) return undefined;
  const { path } = znode;
  if (!path.endsWith(suffix)) return undefined;
  const subject = path.slice(QUOTA_ROOT.length, -suffix.length);
  return subject === '' ? undefined : subject;
}

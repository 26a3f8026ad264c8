import { ErrorCode } from '@bellwether/protocol';
import type { ApplyContext } from '../apply-context.ts';

/**
 * Checks a change in bytes and znode count against the quota (ZooKeeperServer.checkQuota). An
 * excess is always reported, and is rejected if the limit is hard and quotas are enforced.
 */
export function checkQuota(
  context: ApplyContext,
  path: string,
  bytes: number,
  count: number,
): ErrorCode {
  const { quotas } = context.tree;
  if (quotas.isEmpty) return ErrorCode.ok;
  const exceeded = quotas.exceededBy(path, bytes, count);
  if (exceeded === undefined) return ErrorCode.ok;
  context.onQuotaExceeded(exceeded);
  const isRefused = context.isQuotaEnforced && exceeded.limitKind === 'hard';
  return isRefused ? ErrorCode.quotaExceeded : ErrorCode.ok;
}

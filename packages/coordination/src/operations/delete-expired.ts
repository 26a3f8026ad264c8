import { ErrorCode, type JuteReader } from '@bellwether/protocol';
import type { ApplyContext } from '../apply-context.ts';
import { isExpired } from '../expiry.ts';
import { failed, type Outcome } from '../outcome.ts';
import { removeZnode } from './delete.ts';

/**
 * ZooKeeper's deleteContainer, which the leader proposes for containers and TTL znodes. The
 * proposal may be stale, so everything is checked again: it fails with noNode, notEmpty, or
 * badVersion if the znode has not expired.
 */
export function deleteExpired(context: ApplyContext, reader: JuteReader): Outcome {
  const neverUsedMsMax = reader.readLong();
  const znode = context.tree.get(reader.readPresentString());
  if (znode === undefined) return failed(ErrorCode.noNode);
  if (znode.numChildren > 0) return failed(ErrorCode.notEmpty);
  if (!isExpired(znode, context.timeMs, neverUsedMsMax)) return failed(ErrorCode.badVersion);
  removeZnode(context, znode, context.tree.parentOf(znode));
  return { kind: 'deleted', code: ErrorCode.ok };
}

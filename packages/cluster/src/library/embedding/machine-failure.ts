import { createHash } from 'node:crypto';
import type { NodeId } from '@bellwether/raft';
import { ClusterError, isClusterError, type FailedEntry } from '../../shared/errors.ts';
import type { CommittedEntry } from '../../shared/service.ts';
import { readFramedCommand } from './command-frame.ts';
import { VersionTooLow } from './machine.ts';

/** The place where a state machine threw, and the remedy. */
export interface FailureSite {
  readonly where: string;
  readonly remedy?: string;
  readonly entry?: FailedEntry;
}

/** The form of `FailedEntry.id`. */
export const ENTRY_ID = /^\d{1,16}-[\da-f]{8}$/;

/** The checksum prevents a stale id in the options from matching an entry of another log. */
export function entryId({ index, timeMs, payload }: CommittedEntry): string {
  const checksum = createHash('sha256').update(`${timeMs} `).update(payload).digest('hex');
  return `${index}-${checksum.slice(0, 8)}`;
}

/** Describes a failure at an entry. */
export function siteOfEntry(entry: CommittedEntry): FailureSite {
  const { index, term, origin, payload } = entry;
  const id = entryId(entry);
  const command = new Uint8Array(readFramedCommand(payload)?.command ?? payload);
  return {
    where: `apply() at index ${index} (term ${term}, proposed by node ${origin})`,
    remedy:
      'The entry is committed and is applied again at the next start, so fix the state machine ' +
      'on all nodes. If every node stops at this entry, you can instead start all of them with ' +
      `skipEntries: ['${id}']`,
    entry: { id, index, term, origin, command },
  };
}

export const SNAPSHOT_CHECK: FailureSite = {
  where: 'the check of snapshot() and restore()',
  remedy: 'Fix these methods, or disable the check with checkSnapshots: false',
};

export function machineFailure(nodeId: NodeId, site: FailureSite, cause: unknown): ClusterError {
  // The catalogue and a database throw this, which is no fault of the user's state machine.
  if (isClusterError(cause, 'newerFormat')) return cause;
  const { where, remedy = 'Fix the state machine and start the node again', entry } = site;
  const stopped = 'The node has stopped, and its data directory is intact';
  const what =
    cause instanceof VersionTooLow
      ? `can't run ${where}: ${cause.message}. ${stopped}. Upgrade the program on this node`
      : `the state machine threw in ${where}: ${String(cause)}. ${stopped}. ${remedy}`;
  return new ClusterError('STATE_MACHINE_FAILED', `node ${nodeId}: ${what}`, { cause, entry });
}

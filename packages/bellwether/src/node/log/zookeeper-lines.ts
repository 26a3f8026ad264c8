import type { Failover } from '@bellwether/cluster';
import type { NodeId } from '@bellwether/raft';
import { describeFileError } from '../../common/file-errors.ts';
import type { Logger } from '../../common/log/logger.ts';
import { leaderIdAmong, serverIdOf } from '../../common/server-id.ts';
import type { NodeConfig } from '../node-config.ts';

/** Logs the duration of a failover, in ZooKeeper's wording. */
export function logElection(
  log: Logger,
  { newLeaderId, oldLeaderId, totalMs, cause, reason }: Failover,
  nodeIds: readonly NodeId[],
  ownId: NodeId,
): void {
  const role = newLeaderId === ownId ? 'LEADING' : 'FOLLOWING';
  const text = `${role} - LEADER ELECTION TOOK - ${Math.round(totalMs)} MS`;
  const leader = leaderIdAmong(nodeIds, newLeaderId);
  const before = leaderIdAmong(nodeIds, oldLeaderId);
  log.event('electionTook', text, { leader, before, cause, ...(reason && { reason }) });
}

/** Logs why the node cannot continue, in the ZooKeeper wording that alerts search for. */
export function logFatalError(log: Logger, error: Error, config: NodeConfig): void {
  const { nodeId, dataDir, dataLogDir } = config;
  const system = [error, error.cause].find(isSystemError);
  const thread = system === undefined ? 'main' : `SyncThread:${serverIdOf(nodeId)}`;
  const line = `Severe unrecoverable error, from thread : ${thread}`;
  const text = `${line}. The node stops, because continuing would not be safe`;
  if (system === undefined) return log.event('unrecoverable', text, { error });
  const reason = describeFileError(system);
  const advice =
    system.code === 'ENOSPC'
      ? 'free disk space, then restart the node'
      : 'check that disk, then restart the node';
  log.event('unrecoverable', text, { reason, error, dataDir, dataLogDir, advice });
}

function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && 'syscall' in error && error.syscall !== undefined;
}

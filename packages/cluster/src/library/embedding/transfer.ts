import { NO_NODE, type NodeId } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import type { Consensus, Leadership, TransferOutcome } from '../../shared/service.ts';
import { forgotten, type Forget, type Waiter } from '../../service/waiter.ts';

interface Transfer {
  readonly consensus: Pick<Consensus, 'nodeId' | 'status'>;
  readonly service: {
    readonly leadership: Leadership;
    transferLeadership(target: NodeId, waiter: Waiter<TransferOutcome>): Forget;
  };
}

/** Transfers leadership from this node to `target`. Resolves when `target` is the leader. */
export function transferTo(target: NodeId, transfer: Transfer, waiter: Waiter<void>): Forget {
  const { service } = transfer;
  let forget = forgotten;
  const ask = (): void => {
    const reject = (error: Error): void => waiter.reject(error);
    forget = service.transferLeadership(target, { resolve: onOutcome, reject });
  };
  const onOutcome = (outcome: TransferOutcome): void => {
    // Retry: the caller's timeout decides when to give up.
    if (outcome === 'tookTooLong') return ask();
    const error = errorOf(outcome, target, transfer);
    if (error === undefined) waiter.resolve();
    else waiter.reject(error);
  };
  ask();
  return () => forget();
}

/** Returns undefined if `target` is the leader. */
function errorOf(
  outcome: TransferOutcome,
  target: NodeId,
  { consensus, service }: Transfer,
): ClusterError | undefined {
  const { leaderId } = service.leadership;
  if (outcome === 'leadsAlready' || leaderId === target) return undefined;
  if (outcome === 'transferred') {
    const message = `node ${leaderId} was elected instead of node ${target}`;
    return new ClusterError('TRANSFER_FAILED', message);
  }
  if (outcome === 'notLeading') {
    const who = leaderId === NO_NODE ? 'there is no leader' : `the leader is node ${leaderId}`;
    return new ClusterError('NOT_LEADER', `node ${consensus.nodeId} is not the leader: ${who}`);
  }
  const { voters } = consensus.status.raft.membership;
  const message = `node ${target} is not one of the voters ${voters.join(', ')}`;
  return new ClusterError('TRANSFER_FAILED', message);
}

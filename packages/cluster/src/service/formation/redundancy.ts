import { hasStuckDisk } from '../../shared/repair/stuck-disks.ts';
import type { NodeStatus, PeerStatus } from '../../shared/service.ts';
import { majorityOf } from './copies.ts';
import type { FormationEnvironment } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';

function canWrite(peer: PeerStatus): boolean {
  const { connected, silentMs = 0 } = peer;
  return connected && silentMs < FORMATION_LIMITS.silenceMs && !hasStuckDisk(peer, 0);
}

/** The voters that must work. An armed witness lets either of two continue alone. */
export const votersNeeded = (voters: number, pair?: { readonly isArmed?: boolean }): number =>
  pair?.isArmed === true && voters === 2 ? 1 : majorityOf(voters);

/** The further failures of voters that the cluster survives; negative without a majority. */
export function failuresTolerated({ raft, peers, repair, witness }: NodeStatus): number {
  const { voters } = raft.membership;
  const working = peers.filter(canWrite).map(({ nodeId }) => nodeId);
  if (repair === undefined) working.push(raft.id);
  return voters.filter((id) => working.includes(id)).length - votersNeeded(voters.length, witness);
}

/** Warns once, on the leader, when the cluster has tolerated no further failure for a while. */
export class RedundancyWatch {
  readonly #environment: Pick<FormationEnvironment, 'onEvent'>;
  #dueMs: number | undefined;

  constructor(environment: Pick<FormationEnvironment, 'onEvent'>) {
    this.#environment = environment;
  }

  check(status: NodeStatus, nowMs: number): void {
    const hasNone = status.leadership.role === 'leader' && failuresTolerated(status) === 0;
    this.#dueMs = hasNone ? (this.#dueMs ?? nowMs + FORMATION_LIMITS.reportMs) : undefined;
    if (nowMs < (this.#dueMs ?? Infinity)) return;
    this.#dueMs = Infinity;
    const reason = reasonWith(status);
    this.#environment.onEvent(`the cluster has no redundancy: ${reason}`, 'warn');
  }
}

function reasonWith({ raft, witness }: NodeStatus): string {
  const voters = raft.membership.voters.length;
  if (witness && voters === 1) return 'one copy is left. Start another replica';
  if (witness && voters === 2) {
    return 'it stops if either of its 2 voters fails, until both can use the witness and `minCopies` is 1';
  }
  if (voters === 1) return 'one replica acknowledges writes alone. Run three or more';
  if (voters === 2)
    return 'it stops if either of its 2 voters fails. Run three or more, or add a witness';
  return `only ${majorityOf(voters)} of its ${voters} voters work, and it stops if another fails`;
}

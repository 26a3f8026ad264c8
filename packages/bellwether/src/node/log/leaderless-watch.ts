import type { Leadership, NodeStatus } from '@bellwether/cluster';
import { NO_NODE } from '@bellwether/raft';
import type { Logger } from '../../common/log/logger.ts';
import { serverIdOf } from '../../common/server-id.ts';

/** Much longer than a failover, and than the start of nodes that are started together. */
const FIRST_MS = 5_000;
const PAUSE_MS_MAX = 600_000;
const PROGRESS_MS = 15_000;

/**
 * Logs that there is no leader, and which nodes are unreachable, at growing intervals. Also logs the
 * progress of a follower that has a leader but does not serve yet.
 */
export class LeaderlessWatch {
  readonly #log: Logger;
  readonly #nowMs: () => number;
  readonly #status: () => NodeStatus | undefined;
  #sinceMs: number | undefined;
  #nextMs = FIRST_MS;
  #progressAtMs = Infinity;

  /**
   * @param nowMs monotonic clock
   * @param status undefined until the consensus has reported
   */
  constructor(log: Logger, nowMs: () => number, status: () => NodeStatus | undefined) {
    this.#log = log;
    this.#nowMs = nowMs;
    this.#status = status;
    this.#sinceMs = nowMs();
  }

  onLeadership({ leaderId, role, isServing }: Leadership): void {
    const isCopying = leaderId !== NO_NODE && role !== 'leader' && !isServing;
    this.#progressAtMs = isCopying ? this.#nowMs() + PROGRESS_MS : Infinity;
    if (leaderId === NO_NODE) this.#sinceMs ??= this.#nowMs();
    else this.#sinceMs = undefined;
  }

  tick(): void {
    if (this.#sinceMs === undefined) {
      this.#nextMs = FIRST_MS;
      if (this.#nowMs() >= this.#progressAtMs) this.#emitProgress();
      return;
    }
    const status = this.#status();
    // The other nodes are not at fault while this node's consensus has not started, or is silent.
    if (status === undefined || status.consensusSilentMs !== undefined) {
      this.#sinceMs = this.#nowMs();
      return;
    }
    const lastedMs = this.#nowMs() - this.#sinceMs;
    if (lastedMs < this.#nextMs) return;
    this.#nextMs = Math.min(lastedMs * 4, lastedMs + PAUSE_MS_MAX);
    this.#emit(status, Math.round(lastedMs / 1000));
  }

  #emitProgress(): void {
    this.#progressAtMs = this.#nowMs() + PROGRESS_MS;
    const status = this.#status();
    if (!status?.isMember || (status.repair && status.repair.phase !== 'copying')) return;
    this.#log.event(
      'repairProgress',
      `catching up with the leader: at entry ${status.vitals.commit}`,
    );
  }

  #emit({ isMember, raft, peers, witness }: NodeStatus, seconds: number): void {
    // A node that has yet to join has no peers to report.
    if (!isMember || raft.membership.voters.length === 0) return;
    const isThere = (id: number): boolean =>
      id === raft.id || peers.some(({ nodeId, connected }) => nodeId === id && connected);
    // A change of the membership also needs a majority of the previous voters.
    const { voters: incoming, votersOutgoing: outgoing } = raft.membership;
    const lacksOutgoing =
      outgoing.length > 0 && outgoing.filter(isThere).length * 2 <= outgoing.length;
    const voters = lacksOutgoing ? outgoing : incoming;
    const present = voters.filter(isThere);
    const away = voters.filter((id) => !isThere(id)).map(serverIdOf);
    const reach = `this node reaches ${present.length} of ${voters.length} voters`;
    const isMajority = present.length * 2 > voters.length;
    const text = isMajority
      ? `no leader, although ${reach}`
      : `no majority: ${reach}, and nothing can be written`;
    const advice = isMajority
      ? (witnessAdvice(witness) ?? 'check the logs of the other nodes for why no leader is elected')
      : undefined;
    this.#log.event('noLeader', text, { away: away.join(', ') || undefined, seconds, advice });
  }
}

function witnessAdvice(witness: NodeStatus['witness']): string | undefined {
  if (witness === undefined) return undefined;
  const isAwaited = witness.requests === 1 && !witness.isVerified;
  return (
    witness.refusal ??
    witness.problem ??
    (isAwaited ? 'check the witness: it has not answered' : undefined)
  );
}

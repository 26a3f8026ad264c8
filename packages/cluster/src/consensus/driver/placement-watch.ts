import type { LogIndex, NodeId, RaftNode, Term } from '@bellwether/raft';
import { electionTermAfter, NO_NODE } from '@bellwether/raft';
import { PLACEMENT_LIMITS } from '../../shared/detection/limits.ts';
import type { Ranking, Rival } from '../../shared/detection/ranking.ts';
import type { Drawback } from '../../shared/detection/standing.ts';
import type { PlacementReason } from '../../shared/failover/failover.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import type { Succession } from './succession.ts';

interface Evidence {
  readonly id: NodeId;
  readonly core: RaftNode;
  /** Running time. */
  readonly nowMs: number;
  readonly ranking: Ranking;
  readonly succession: Pick<Succession, 'fit'>;
}

interface Owner {
  handOverTo(successor: NodeId, reason: PlacementReason): void;
}

const REASONS: Readonly<Record<Drawback, PlacementReason>> = {
  links: 'connectivity',
  disk: 'latency',
  distance: 'latency',
};

/**
 * Hands over from a leader that works, but clearly worse than another voter would (see Ranking).
 * Writes continue meanwhile, so stability comes before speed.
 */
export class PlacementWatch {
  readonly #evidence: Evidence;
  readonly #owner: Owner;
  readonly #onEvent: OnEvent | undefined;
  /** The last move in this group, by any leader, and the wait that follows it. */
  #movedMs = -Infinity;
  #backoffMs = 0;
  /** The drawbacks that this node had when it was asked to lead `term`. */
  #accepted: { readonly term: Term; readonly drawbacks: readonly Drawback[] } | undefined;
  /** The commit index at the previous check. */
  #commitIndex: LogIndex = 0;

  constructor(evidence: Evidence, owner: Owner, onEvent: OnEvent | undefined) {
    this.#evidence = evidence;
    this.#owner = owner;
    this.#onEvent = onEvent;
  }

  /** Every member sees a handover, so the back-off outlasts the leader that began it. */
  onMessage(message: PeerMessage): void {
    if (message.type !== 'HandOver') return;
    const { reason, successor, term, lastTerm } = message;
    const { id, ranking } = this.#evidence;
    if (reason === 'connectivity' || reason === 'latency') this.#onMoved();
    if (reason !== 'request' || successor !== id) return;
    const drawbacks = ranking.rivalsOf(id).map(({ drawback }) => drawback);
    this.#accepted = { term: term === lastTerm ? electionTermAfter(term) : term, drawbacks };
  }

  /** Call this several times a second. Returns true if it has started a handover. */
  check(): boolean {
    const { id, core, ranking } = this.#evidence;
    if (core.role !== 'leader') return false;
    const rival = this.#chooseRival();
    this.#commitIndex = core.commitIndex;
    if (rival === undefined) return false;
    const text = `handing leadership over to node ${rival.id}: ${ranking.describe(id, rival)}`;
    this.#onEvent?.(text, { event: 'betterLeader', peer: rival.id });
    this.#onMoved();
    this.#owner.handOverTo(rival.id, REASONS[rival.drawback]);
    return true;
  }

  #chooseRival(): Rival | undefined {
    const { id, core, ranking, succession, nowMs } = this.#evidence;
    if (!ranking.isAvoided(id)) {
      if (ranking.rivalsOf(id).length === 0) this.#accepted = undefined;
      return undefined;
    }
    if (nowMs - this.#movedMs < this.#backoffMs || core.transferTarget !== NO_NODE)
      return undefined;
    if (core.membershipIndex > core.commitIndex) return undefined;
    const rivals = ranking.rivalsOf(id).filter((rival) => this.#isWorthwhile(rival));
    if (rivals.length === 0) return undefined;
    const { fit } = succession;
    const priorityOf = (rival: Rival): number => core.state.priorityOf(rival.id);
    return rivals
      .filter((rival) => fit.includes(rival.id))
      .sort((one, other) => priorityOf(other) - priorityOf(one))[0];
  }

  /** A rival that has a rival would hand over again, and one that is behind must catch up first. */
  #isWorthwhile({ id, drawback, isLasting }: Rival): boolean {
    const { core, ranking } = this.#evidence;
    if (!isLasting || ranking.rivalsOf(id).length > 0) return false;
    const accepted = this.#accepted;
    if (accepted?.term === core.term && accepted.drawbacks.includes(drawback)) return false;
    return (core.state.tracker.get(id)?.match ?? 0) >= this.#commitIndex;
  }

  #onMoved(): void {
    const { backoffMsMin, backoffMsMax, backoffsToForget } = PLACEMENT_LIMITS;
    const { nowMs } = this.#evidence;
    const isRepeated = nowMs - this.#movedMs < backoffsToForget * this.#backoffMs;
    this.#backoffMs = isRepeated ? Math.min(2 * this.#backoffMs, backoffMsMax) : backoffMsMin;
    this.#movedMs = nowMs;
  }
}

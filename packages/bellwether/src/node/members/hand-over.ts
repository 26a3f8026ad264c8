import type { Consensus, TransferOutcome } from '@bellwether/cluster/internal';
import type { NodeId, RequestId } from '@bellwether/raft';

/** The outcome of a leadership transfer. The admin command `transfer` returns these strings. */
export type HandOver =
  | 'not leading'
  | 'nobody to lead'
  | 'no such node'
  | 'not a voter that keeps up'
  | 'leads already'
  | 'handed over'
  | 'took too long';

const WORDS: Readonly<Record<TransferOutcome, HandOver>> = {
  transferred: 'handed over',
  leadsAlready: 'leads already',
  notLeading: 'not leading',
  unknownNode: 'no such node',
  noVoter: 'not a voter that keeps up',
  notFit: 'not a voter that keeps up',
  nobodyFit: 'nobody to lead',
  tookTooLong: 'took too long',
};

/**
 * Transfers leadership, for instance before this node stops, so that no failure has to be detected
 * (Raft dissertation, section 3.10). A transfer ends only when the new leader serves: until then,
 * this node may be needed to commit the new leader's first entry.
 */
export class HandOvers {
  readonly #consensus: Consensus;
  readonly #underway = new Map<RequestId, (outcome: HandOver) => void>();

  constructor(consensus: Consensus) {
    this.#consensus = consensus;
  }

  /** @param wanted the new leader; the best follower when undefined */
  begin(wanted: NodeId | undefined): Promise<HandOver> {
    return new Promise((resolve) => {
      this.#underway.set(this.#consensus.transferLeadership(wanted), resolve);
    });
  }

  onOutcome(requestId: RequestId, outcome: TransferOutcome): void {
    this.#underway.get(requestId)?.(WORDS[outcome]);
    this.#underway.delete(requestId);
  }
}

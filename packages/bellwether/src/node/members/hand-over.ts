import type { Consensus, TransferOutcome } from '@bellwether/cluster/internal';
import type { NodeId, RequestId } from '@bellwether/raft';

/** What came of a leader's wish to leave. */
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
 * Has another node lead, for instance before this one stops, so that nobody has to notice its
 * absence first (Raft dissertation, section 3.10). It is over when the other one serves: until then
 * this one still counts among those that make its first entry durable, and has nothing better to
 * do.
 */
export class HandOvers {
  readonly #consensus: Consensus;
  readonly #underway = new Map<RequestId, (outcome: HandOver) => void>();

  constructor(consensus: Consensus) {
    this.#consensus = consensus;
  }

  /** @param wanted the node that is to lead; the best of the others when undefined */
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

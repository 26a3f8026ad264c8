import type { ForeignPeer } from '../shared/history/history-status.ts';
import type { OnEvent } from '../shared/log-note.ts';
import type { NodeStatus } from '../shared/service.ts';

interface MissedVoterOptions {
  /** True if this node's replicas are known to hold no data. */
  readonly isBlank: () => boolean;
  readonly setSuspended: (isSuspended: boolean) => void;
  readonly onEvent: OnEvent;
}

/**
 * Stops a cluster without data while it meets a voter that would have prevented its bootstrap, had
 * that answered in time. A suspended node still follows and votes, so any node that has applied a
 * write leads the others out of this state.
 */
export class MissedVoterWatch {
  readonly #options: MissedVoterOptions;
  #isSuspended = false;

  constructor(options: MissedVoterOptions) {
    this.#options = options;
  }

  onStatus({ history, raft }: Pick<NodeStatus, 'history' | 'raft'>): void {
    const { isBlank, setSuspended, onEvent } = this.#options;
    const missed = history?.foreign.find((it) => it.missedBootstrap);
    // An entry that waits for a leader may be an acknowledged write.
    const isSuspended = missed !== undefined && raft.appliedIndex >= raft.lastIndex && isBlank();
    if (isSuspended === this.#isSuspended) return;
    setSuspended((this.#isSuspended = isSuspended));
    if (isSuspended) onEvent(missedText(missed), { event: 'historyConflict', peer: missed.nodeId });
  }
}

const missedText = ({ nodeId }: ForeignPeer): string =>
  `this cluster started empty while node ${nodeId} did not answer, but that node has a cluster ` +
  'of its own. This node has no data, so it does not lead, and its cluster stops serving if all ' +
  'its nodes are empty. In that case, stop them, move their data directories away, and start them ' +
  `again, to keep the data of node ${nodeId}. To continue empty instead, stop node ${nodeId}`;

import type { ForeignPeer } from '../shared/history/history-status.ts';
import type { OnEvent } from '../shared/log-note.ts';
import { participants } from '../shared/membership/members.ts';
import type { NodeStatus } from '../shared/service.ts';

interface MissedVoterOptions {
  /** True if this node's replicas are known to hold no data. */
  readonly isBlank: () => boolean;
  readonly setSuspended: (isSuspended: boolean) => void;
  readonly onEvent: OnEvent;
}

type Status = Pick<NodeStatus, 'history' | 'raft'>;

/**
 * Stops a cluster while it meets a node that would have prevented its bootstrap, had that answered
 * in time. docs/internals/identity.md has the two cases. A suspended node still follows and votes,
 * so any node that has applied a write leads the others out of this state.
 */
export class MissedVoterWatch {
  readonly #options: MissedVoterOptions;
  #isSuspended = false;
  /** Kept while that peer is away: its cluster may only be cut off. */
  #former: ForeignPeer | undefined;

  constructor(options: MissedVoterOptions) {
    this.#options = options;
  }

  onStatus(status: Status): void {
    const { setSuspended, onEvent } = this.#options;
    const former = (this.#former ??= formerPeerOf(status));
    const peer = former ?? this.#missedVoterOf(status);
    if ((peer !== undefined) === this.#isSuspended) return;
    setSuspended((this.#isSuspended = peer !== undefined));
    if (peer === undefined) return;
    const text = peer === former ? formerText(peer) : missedText(peer);
    onEvent(text, { event: 'historyConflict', peer: peer.nodeId });
  }

  #missedVoterOf({ history, raft }: Status): ForeignPeer | undefined {
    const missed = history?.foreign.find((it) => it.missedBootstrap);
    // An entry that waits for a leader may be an acknowledged write.
    const isSettled = raft.appliedIndex >= raft.lastIndex;
    return missed && isSettled && this.#options.isBlank() ? missed : undefined;
  }
}

/** A peer from the cluster in which this node ran before it bootstrapped alone. */
function formerPeerOf({ history, raft }: Status): ForeignPeer | undefined {
  const former = history?.foreign.find((it) => it.hasMetThisNode);
  const isAlone = former !== undefined && participants(raft.membership).size === 1;
  return isAlone && history?.origin === 'bootstrap' ? former : undefined;
}

const missedText = ({ nodeId }: ForeignPeer): string =>
  `this cluster started empty while node ${nodeId} did not answer, but that node has a cluster ` +
  'of its own. This node has no data, so it does not lead, and its cluster stops serving if all ' +
  'its nodes are empty. In that case, stop them, move their data directories away, and start them ' +
  `again, to keep the data of node ${nodeId}. To continue empty instead, stop node ${nodeId}`;

const formerText = ({ nodeId }: ForeignPeer): string =>
  `this node started a cluster of its own on an empty disk, but it is a member of the cluster of ` +
  `node ${nodeId}, so it stops serving. To return to that cluster, stop this node, move its data ` +
  'directory away, and start it with all members in its peers. The writes that it has accepted ' +
  'alone stay in that directory. To continue alone instead, remove it from that cluster and restart it';

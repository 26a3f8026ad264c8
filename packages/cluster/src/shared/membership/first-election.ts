import type { LogIndex, NodeId } from '@bellwether/raft';
import type { ConsensusOptions } from '../consensus-options.ts';
import type { OnEvent } from '../log-note.ts';
import type { PeerMessage } from '../wire/peer-message.ts';

/** An imported state starts in a ZooKeeper epoch after the first. */
const IMPORTED_INDEX_MIN = 2 ** 32;

/**
 * Keeps initial members with empty logs from electing one of themselves while another has, or may
 * have, an imported state. Their pre-votes are dropped, which Raft treats as message loss. The
 * member with the import is elected as usual.
 */
export class FirstElection {
  /** By initial member; undefined until it has reported its commit index. */
  readonly #hasImport = new Map<NodeId, boolean | undefined>();
  readonly #onEvent: OnEvent;
  #loggedPeer: NodeId | undefined;

  constructor(options: Pick<ConsensusOptions, 'id' | 'members'>, onEvent: OnEvent) {
    for (const { id, role } of options.members) {
      if (id !== options.id && role !== 'learner') this.#hasImport.set(id, undefined);
    }
    this.#onEvent = onEvent;
  }

  /** Call this for every message. @param lastIndex the end of this node's log */
  holdsBack(message: PeerMessage, lastIndex: LogIndex): boolean {
    if (lastIndex > 0) return false;
    if (message.type === 'Vitals' && this.#hasImport.has(message.from)) {
      this.#hasImport.set(message.from, message.vitals.commit >= IMPORTED_INDEX_MIN);
    }
    const isForEmpty =
      (message.type === 'RequestPreVote' && message.lastIndex === 0) ||
      (message.type === 'RequestPreVoteResponse' && message.granted);
    return isForEmpty && this.#awaitsPeer();
  }

  #awaitsPeer(): boolean {
    const [peer] = [...this.#hasImport].find(([, hasImport]) => hasImport !== false) ?? [];
    if (peer === undefined) return false;
    if (peer !== this.#loggedPeer) {
      const text = `the first election waits for node ${peer}, which may have imported data`;
      this.#onEvent(text, { event: 'founderAwaited', peer });
    }
    this.#loggedPeer = peer;
    return true;
  }
}

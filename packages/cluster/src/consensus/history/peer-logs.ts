import type { AppendEntries, EntryId, InstallSnapshot, LogIndex, NodeId } from '@bellwether/raft';
import { forgetLeader, NO_NODE, setCommittedElsewhere } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { LocalNode } from '../driver/local-node.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { forgetFormerMembers } from '../../shared/membership/former-members.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import type { Acknowledged } from './history-message.ts';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import {
  contradicts,
  firstDifference,
  lastEntryOf,
  lineageOfLog,
} from '../../shared/history/lineage.ts';
import { lineageOfSnapshot, stretchAt, type Lineage } from '../../shared/history/lineage.ts';

/**
 * Compares one group's log with those of its peers. Raft assumes that committed entries agree, which
 * a disk that went back in time can break. Two nodes that disagree ignore each other, so both keep
 * what they have.
 */
export class PeerLogs {
  readonly #node: LocalNode;
  readonly #log: Log;
  readonly #onEvent: OnEvent;
  /** The last entry that each connected peer had committed when it greeted this node. */
  readonly #committed = new Map<NodeId, EntryId>();
  /** The first index at which a peer differs. */
  readonly #conflicts = new Map<NodeId, LogIndex>();
  readonly #acknowledged = new Map<NodeId, Acknowledged>();
  #lineage: Lineage | undefined;

  constructor(node: LocalNode, log: Log, onEvent: OnEvent) {
    this.#node = node;
    this.#log = log;
    this.#onEvent = onEvent;
  }

  get lineage(): Lineage {
    const committed = this.#committedLineage;
    const { lastHardState, bootstrapIndex } = this.#node.core.state;
    const { last } = committed;
    // A first entry may still lose to another identity, and a new snapshot may replace the log.
    if (last <= bootstrapIndex || last !== lastHardState.commit) return committed;
    if (this.#log.lastIndex() <= last) return committed;
    const { stretches } = lineageOfLog(this.#log, this.#log.lastIndex(), committed);
    return { ...committed, tail: stretches.filter((it) => !committed.stretches.includes(it)) };
  }

  /** Ends where the stored log is sure to agree with the core's. */
  get #committedLineage(): Lineage {
    const { commit } = this.#node.core.state.lastHardState;
    return (this.#lineage = lineageOfLog(this.#log, commit, this.#lineage));
  }

  get conflicting(): readonly NodeId[] {
    return [...this.#conflicts.keys()];
  }

  /** The side that has a leader keeps serving. */
  get status(): RepairStatus | undefined {
    if (this.#conflicts.size === 0 || this.#node.core.leaderId !== NO_NODE) return undefined;
    const message = conflictText(this.conflicting, Math.min(...this.#conflicts.values()));
    return { cause: 'diverged', finding: 'conflict', phase: 'blocked', message };
  }

  /** The peer's latest acknowledgement to this node as its leader. */
  acknowledgedBy(peer: NodeId): Acknowledged | undefined {
    return this.#acknowledged.get(peer);
  }

  /** True if this node has forgotten an entry that it acknowledged, and does not know that. */
  hasLost({ inTerm, entry }: Acknowledged): boolean {
    const { term, log, amnesia } = this.#node.core.state;
    // A later leader may have replaced it. A first entry may have lost to another identity.
    if (amnesia !== undefined || term > inTerm || log.commitIndex === 0) return false;
    return entry.index > log.commitIndex && !log.has(entry);
  }

  /** @returns false if the peer's entries conflict with this node's */
  onLineage(peer: NodeId, theirs: Lineage): boolean {
    const index = firstDifference(this.lineage, theirs);
    if (index !== undefined) return this.#onConflict(peer, index);
    // Its lineage may have moved on so far that it proves nothing.
    const before = this.#conflicts.get(peer) ?? Infinity;
    if (before <= theirs.last && stretchAt(theirs, before) === undefined) return false;
    this.#conflicts.delete(peer);
    this.#committed.set(peer, lastEntryOf(theirs));
    setCommittedElsewhere(this.#node.core, [...this.#committed.values()]);
    return true;
  }

  onDisconnected(peer: NodeId): void {
    this.#committed.delete(peer);
    setCommittedElsewhere(this.#node.core, [...this.#committed.values()]);
  }

  prune(): void {
    forgetFormerMembers(this.#node, this.#committed, this.#conflicts, this.#acknowledged);
  }

  admits(message: PeerMessage): boolean {
    const { core } = this.#node;
    const { type, from } = message;
    if (this.#conflicts.size > 0 && this.#conflicts.has(from)) return false;
    if (type === 'AppendEntries' && message.prevIndex <= core.commitIndex) {
      return message.term < core.term || this.#agreesWith(message);
    }
    if (type === 'AppendEntriesResponse' && message.accepted && message.term === core.term) {
      const { log, isLeader } = core.state;
      const { index, term: inTerm } = message;
      if (!isLeader || index < log.firstIndex - 1 || index > log.lastIndex) return true;
      this.#acknowledged.set(from, { inTerm, entry: { index, term: log.term(index) } });
    }
    return true;
  }

  admitsSnapshot({ from, snapshot }: InstallSnapshot): boolean {
    const index = firstDifference(this.lineage, lineageOfSnapshot(snapshot));
    return index === undefined ? !this.#conflicts.has(from) : this.#onConflict(from, index);
  }

  /** A current leader has every committed entry. */
  #agreesWith({ from, prevIndex, prevTerm, entries }: AppendEntries): boolean {
    const { log } = this.#node.core.state;
    if (prevIndex === log.commitIndex && log.term(prevIndex) === prevTerm) return true;
    const lineage = this.#committedLineage;
    const previous = { index: prevIndex, term: prevTerm };
    const other = [previous, ...entries].find((entry) => contradicts(lineage, entry));
    return other === undefined || this.#onConflict(from, other.index);
  }

  #onConflict(peer: NodeId, index: LogIndex): false {
    const { core } = this.#node;
    if (this.#conflicts.has(peer)) return false;
    this.#conflicts.set(peer, index);
    this.onDisconnected(peer);
    if (core.leaderId === peer) forgetLeader(core);
    this.#onEvent(conflictText([peer], index), { event: 'historyConflict', peer });
    return false;
  }
}

const conflictText = (peers: readonly NodeId[], index: LogIndex): string =>
  `this node has committed other entries than node ${peers.join(', ')} from index ${index} on, ` +
  'because a disk went back in time or was cloned. Each side keeps its writes and ignores the other. ' +
  'Back up both, and choose one (docs/operating/recovery.md#conflicting-histories)';

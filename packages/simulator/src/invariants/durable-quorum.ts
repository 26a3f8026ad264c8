import type { HardState, LogIndex, Membership, NodeId, Term } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { LogMirror } from './log-mirror.ts';
import { Violation } from './violation.ts';

/** The durable contents of a node's disk, available even while the node is down. */
export interface DurableState {
  readonly hardState: HardState;
  /** Returns true if the entry is on the disk or covered by a snapshot on it. */
  holds(index: LogIndex, term: Term): boolean;
}

/** A leader at the moment that it is elected or commits an entry. */
export interface CountingLeader {
  readonly nodeId: NodeId;
  readonly term: Term;
  /** The memberships that it may have used: the previous one and the current one. */
  readonly memberships: readonly Membership[];
}

/**
 * Checks a leader's quorums against the actual disks. A committed entry, and the votes that elected
 * the leader, must be durable on a majority of the voters, in both halves of a joint configuration
 * (Raft sections 5.2 to 5.4 and 6).
 */
export class DurableQuorum {
  readonly #disks = new Map<NodeId, DurableState>();
  /** Each node's disk state when it was started. */
  readonly #found = new Map<NodeId, DurableState | undefined>();
  readonly #lost: { readonly nodeId: NodeId; readonly disk: DurableState }[] = [];

  /** A lost disk still counts, because a leader may have received its acknowledgements. */
  onDiskLost(nodeId: NodeId): void {
    const disk = this.#disks.get(nodeId);
    if (disk !== undefined) this.#lost.push({ nodeId, disk });
  }

  onVoteInRepair(nodeId: NodeId, term: Term, vote: NodeId): void {
    this.#lost.push({ nodeId, disk: { hardState: { term, vote, commit: 0 }, holds: () => false } });
  }

  #disksOf(id: NodeId): DurableState[] {
    const lost = this.#lost.filter(({ nodeId }) => nodeId === id).map(({ disk }) => disk);
    const present = this.#disks.get(id);
    return present === undefined ? lost : [present, ...lost];
  }

  /** Starts tracking the node's live disk. */
  onStarted(nodeId: NodeId, disk: DurableState): void {
    this.#found.set(nodeId, this.#disks.get(nodeId));
    this.#disks.set(nodeId, disk);
  }

  /** Records the disk of a stopped node. `left` is undefined if it ended before its first event. */
  onEnded(nodeId: NodeId, left: DurableState | undefined): void {
    const disk = left ?? this.#found.get(nodeId);
    if (disk === undefined) this.#disks.delete(nodeId);
    else this.#disks.set(nodeId, disk);
  }

  /** Checks that an entry of the leader's own term is durable on a majority. */
  onCommitted(leader: CountingLeader, index: LogIndex): void {
    const { nodeId, term } = leader;
    const holds = (id: NodeId): boolean => this.#disksOf(id).some((it) => it.holds(index, term));
    if (isMajority(leader, holds)) return;
    const who = [...this.#disks.keys()].filter(holds).join(', ');
    const what = `commits ${term}/${index}, which is durable only on ${who || 'no node'}`;
    throw new Violation('durableQuorum', `node ${nodeId} ${what}: ${describe(leader)}`);
  }

  /** Checks that a majority durably voted for the leader, or has since moved to a later term. */
  onElected(leader: CountingLeader): void {
    const { nodeId, term } = leader;
    const voted = (id: NodeId): boolean =>
      this.#disksOf(id).some(({ hardState: { term: newest, vote } }) => {
        return newest > term || (newest === term && vote === nodeId);
      });
    if (isMajority(leader, voted)) return;
    const who = [...this.#disks.keys()].filter(voted).join(', ');
    const what = `leads term ${term} with the votes of ${who || 'no node'}`;
    throw new Violation('durableQuorum', `node ${nodeId} ${what}: ${describe(leader)}`);
  }
}

export function diskUnder(log: Log): DurableState {
  return {
    get hardState() {
      return log.persistedHardState;
    },
    holds: (index, term) => {
      if (index > log.persistedIndex) return false;
      return index < log.firstIndex() || log.term(index) === term;
    },
  };
}

/** Captures the disk state of an ended process, whose log cannot be queried afterwards. */
export function diskLeftBy(log: Log, mirror: LogMirror): DurableState {
  const { persistedHardState: hardState, persistedIndex } = log;
  const firstIndex = log.firstIndex();
  const holds = (index: LogIndex, term: number): boolean => {
    if (index > persistedIndex) return false;
    return index < firstIndex || mirror.get(index)?.term === term;
  };
  return { hardState, holds };
}

function isMajority({ memberships }: CountingLeader, test: (id: NodeId) => boolean): boolean {
  const isMajorityOf = (ids: readonly NodeId[]): boolean =>
    ids.length === 0 || ids.filter(test).length * 2 > ids.length;
  return memberships.some(
    ({ voters, votersOutgoing }) => isMajorityOf(voters) && isMajorityOf(votersOutgoing),
  );
}

function describe({ memberships }: CountingLeader): string {
  const texts = memberships.map(({ voters, votersOutgoing }) => {
    const before = votersOutgoing.length === 0 ? '' : ` and of ${votersOutgoing.join(', ')}`;
    return `a majority of ${voters.join(', ')}${before}`;
  });
  return `it needs ${[...new Set(texts)].join(', or ')}`;
}

import { Inflights } from './inflights.ts';
import { Progress } from './progress.ts';
import { jointValue } from './quorum.ts';
import type { LogIndex, Membership, NodeId, RaftConfig } from './types.ts';

type CountedField = 'match' | 'ackedRound' | 'heardTick' | 'leaseEndMs';

/**
 * The leader's Progress of every member, including itself while it is one. Empty in other roles.
 */
export class ProgressTracker {
  readonly #config: RaftConfig;
  readonly #byId = new Map<NodeId, Progress>();
  #voters: readonly Progress[] = [];
  #votersOutgoing: readonly Progress[] = [];
  #peers: readonly Progress[] = [];
  /** Reused, so that counting allocates nothing. */
  readonly #scratch: number[] = [];
  readonly #scratchOutgoing: number[] = [];

  constructor(config: RaftConfig) {
    this.#config = config;
  }

  /** All voters and learners except this node. */
  get peers(): readonly Progress[] {
    return this.#peers;
  }

  get(id: NodeId): Progress | undefined {
    return this.#byId.get(id);
  }

  /** This node's own progress; undefined if it is not a member. */
  get self(): Progress | undefined {
    return this.#byId.get(this.#config.id);
  }

  clear(): void {
    this.#byId.clear();
    this.#voters = [];
    this.#votersOutgoing = [];
    this.#peers = [];
  }

  /**
   * Updates the tracked members. New ones start in probe at `next`, and count as heard at `tick` so
   * that they have a full timeout to answer. Removed ones are dropped.
   */
  follow(membership: Membership, next: LogIndex, tick: number): void {
    const ids = new Set([
      ...membership.voters,
      ...membership.votersOutgoing,
      ...membership.learners,
    ]);
    for (const id of this.#byId.keys()) if (!ids.has(id)) this.#byId.delete(id);
    for (const id of ids) {
      if (!this.#byId.has(id)) this.#byId.set(id, this.#newProgress(id, next, tick));
    }
    this.#voters = membership.voters.map((id) => this.#byId.get(id) as Progress);
    this.#votersOutgoing = membership.votersOutgoing.map((id) => this.#byId.get(id) as Progress);
    this.#peers = [...this.#byId.values()].filter((peer) => peer.nodeId !== this.#config.id);
  }

  /** The highest index that is durable on a quorum (Raft section 5.3). */
  quorumMatch(): LogIndex {
    return this.#quorum('match');
  }

  /** The newest heartbeat round that a quorum has answered. */
  quorumRound(): number {
    return this.#quorum('ackedRound');
  }

  /** The latest tick since which a quorum has been heard. */
  quorumHeardTick(): number {
    return this.#quorum('heardTick');
  }

  /** The time until which a quorum has promised not to vote. */
  quorumLeaseEndMs(): number {
    return this.#quorum('leaseEndMs');
  }

  #quorum(field: CountedField): number {
    collect(this.#voters, field, this.#scratch);
    collect(this.#votersOutgoing, field, this.#scratchOutgoing);
    return jointValue(this.#scratch, this.#scratchOutgoing);
  }

  #newProgress(id: NodeId, next: LogIndex, tick: number): Progress {
    const { inflightMessagesMax, inflightBytesMax } = this.#config;
    return new Progress(id, next, tick, new Inflights(inflightMessagesMax, inflightBytesMax));
  }
}

function collect(from: readonly Progress[], field: CountedField, into: number[]): void {
  // Setting the length calls into V8's runtime, even if it does not change.
  if (into.length !== from.length) into.length = from.length;
  for (let i = 0; i < from.length; i += 1) into[i] = (from[i] as Progress)[field];
}

import type { NodeId } from '@bellwether/raft';
import { PLACEMENT_LIMITS } from './limits.ts';
import type { Drawback, Prospect, Standing } from './standing.ts';
import { describeDrawback, drawbackOf, prospectOf } from './standing.ts';

/** The observations by which voters are ranked. */
export interface RankingEvidence {
  /** The node's latest report, if it is recent. */
  standingOf(node: NodeId): Standing | undefined;
  /** The configured priority, which all groups share. */
  priorityOf(node: NodeId): number;
}

/** A voter that would lead clearly better than another. */
export interface Rival {
  readonly id: NodeId;
  readonly drawback: Drawback;
  readonly sinceMs: number;
  /** True once that has held for the dwell time, without interruption. */
  readonly isLasting: boolean;
}

const NO_RIVALS: readonly Rival[] = [];

/** Compares a set of voters as leaders over time. All times are running time. */
export class Ranking {
  readonly #voters: readonly NodeId[];
  readonly #prospects = new Map<NodeId, Prospect>();
  readonly #rivals = new Map<NodeId, readonly Rival[]>();
  readonly #avoidedUntilMs = new Map<NodeId, number>();

  constructor(voters: readonly NodeId[]) {
    this.#voters = voters;
  }

  rivalsOf(voter: NodeId): readonly Rival[] {
    return this.#rivals.get(voter) ?? NO_RIVALS;
  }

  /** True if the voter has a lasting rival, or had one so recently that the fault may return. */
  isAvoided(voter: NodeId): boolean {
    return this.#avoidedUntilMs.has(voter);
  }

  /** Explains the advantage of one of the voter's present rivals. */
  describe(voter: NodeId, { id, drawback }: Rival): string {
    return describeDrawback(drawback, this.#prospects.get(voter)!, this.#prospects.get(id)!);
  }

  update(evidence: RankingEvidence, nowMs: number): void {
    const standings = new Map<NodeId, Standing>();
    for (const voter of this.#voters) {
      const standing = evidence.standingOf(voter);
      if (standing !== undefined) standings.set(voter, standing);
    }
    this.#prospects.clear();
    for (const id of standings.keys()) {
      this.#prospects.set(id, prospectOf(id, this.#voters, standings));
    }
    for (const voter of this.#voters) {
      const rivals = this.#findRivals(voter, evidence, nowMs);
      this.#rivals.set(voter, rivals);
      if (rivals.some(({ isLasting }) => isLasting)) {
        this.#avoidedUntilMs.set(voter, nowMs + PLACEMENT_LIMITS.avoidMs);
      } else if (nowMs >= (this.#avoidedUntilMs.get(voter) ?? Infinity)) {
        this.#avoidedUntilMs.delete(voter);
      }
    }
  }

  #findRivals(voter: NodeId, evidence: RankingEvidence, nowMs: number): readonly Rival[] {
    const own = this.#prospects.get(voter);
    if (own === undefined) return NO_RIVALS;
    const rivals: Rival[] = [];
    for (const [id, prospect] of this.#prospects) {
      const priority = evidence.priorityOf(id);
      const drawback = id === voter || priority === 0 ? undefined : drawbackOf(own, prospect);
      if (drawback === undefined) continue;
      // Distance may be deliberate, and a higher priority says so. The other drawbacks are faults.
      if (drawback === 'distance' && priority < evidence.priorityOf(voter)) continue;
      const { dwellMs, linksDwellMs } = PLACEMENT_LIMITS;
      const before = this.rivalsOf(voter).find((it) => it.id === id);
      // An idle disk stays slow if that was proved, but cannot prove it.
      const isUnproved = drawback === 'disk' && before?.isLasting !== true;
      if (isUnproved && evidence.standingOf(voter)?.isIdle === true) continue;
      const sinceMs = before?.sinceMs ?? nowMs;
      const isLasting = nowMs - sinceMs >= (drawback === 'links' ? linksDwellMs : dwellMs);
      rivals.push({ id, drawback, sinceMs, isLasting });
    }
    return rivals;
  }
}

interface Shared {
  readonly key: string;
  readonly ranking: Ranking;
  usedMs: number;
}

/** A node's rankings: one for each set of voters, however many groups have that set. */
export class Rankings {
  readonly #byKey = new Map<string, Shared>();
  /** Saves building the key, which thousands of groups would do several times a second. */
  #byVoters = new WeakMap<readonly NodeId[], Shared>();
  #nowMs = 0;

  of(voters: readonly NodeId[]): Ranking {
    let shared = this.#byVoters.get(voters);
    if (shared === undefined) {
      const key = voters.join();
      shared = this.#byKey.get(key) ?? { key, ranking: new Ranking(voters), usedMs: 0 };
      this.#byKey.set(key, shared);
      this.#byVoters.set(voters, shared);
    }
    shared.usedMs = this.#nowMs;
    return shared.ranking;
  }

  /** Updates the rankings that are in use, and drops the others. */
  update(evidence: RankingEvidence, nowMs: number): void {
    for (const { key, ranking, usedMs } of this.#byKey.values()) {
      if (this.#nowMs - usedMs <= PLACEMENT_LIMITS.unusedMsMax) {
        ranking.update(evidence, nowMs);
        continue;
      }
      this.#byKey.delete(key);
      this.#byVoters = new WeakMap();
    }
    this.#nowMs = nowMs;
  }
}

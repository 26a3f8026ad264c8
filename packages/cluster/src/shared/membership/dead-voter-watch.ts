import type { NodeId } from '@bellwether/raft';
import type { Member } from './members.ts';

/** A dead voter is not removed if fewer would remain: the cluster could tolerate no failure. */
const VOTERS_LEFT_MIN = 3;

/** Automatic actions on a voter that is down. Each is off if absent. */
export interface DeadVoterRules {
  /** Removes it after this long, if at least three other voters exist and all are up. */
  readonly removeDeadAfterMs?: number | undefined;
  /** Swaps its role with a standby's after this long. */
  readonly replaceDeadAfterMs?: number | undefined;
}

/** An action on a dead voter. */
export interface Remedy {
  readonly dead: NodeId;
  /** The standby that votes instead; undefined if the dead voter is removed. */
  readonly standby: NodeId | undefined;
  /** The members afterwards. */
  readonly members: readonly Member[];
}

/** The leader's view of the voters that are down. */
export class DeadVoterWatch {
  readonly #removeAfterMs: number;
  readonly #replaceAfterMs: number;
  #missedSinceMs = new Map<NodeId, number>();

  constructor({ removeDeadAfterMs, replaceDeadAfterMs }: DeadVoterRules) {
    this.#removeAfterMs = removeDeadAfterMs ?? Infinity;
    this.#replaceAfterMs = replaceDeadAfterMs ?? Infinity;
  }

  /** Updates liveness. Call it even while no action is possible, so that no return is missed. */
  check(voters: readonly NodeId[], isAlive: (id: NodeId) => boolean, nowMs: number): void {
    const missing = voters.filter((id) => !isAlive(id));
    this.#missedSinceMs = new Map(missing.map((id) => [id, this.#missedSinceMs.get(id) ?? nowMs]));
  }

  /**
   * Handles one voter at a time. A voter with a standby is never removed, only replaced.
   *
   * @param isReady returns true if a learner is up and keeps up
   * @returns undefined if nothing is due
   */
  remedy(
    members: readonly Member[],
    isReady: (id: NodeId) => boolean,
    nowMs: number,
  ): Remedy | undefined {
    const ready = this.#replaceAfterMs === Infinity ? [] : members.filter(({ id }) => isReady(id));
    for (const { id: dead, zone } of members) {
      const sinceMs = this.#missedSinceMs.get(dead);
      if (sinceMs === undefined) continue;
      const standby = standbyAmong(ready, zone);
      if (standby !== undefined) {
        if (nowMs - sinceMs >= this.#replaceAfterMs) return replacement(members, dead, standby);
      } else if (nowMs - sinceMs >= this.#removeAfterMs && this.#missedSinceMs.size === 1) {
        return removal(members, dead);
      }
    }
    return undefined;
  }

  /** Discards observations from an earlier term. */
  reset(): void {
    this.#missedSinceMs.clear();
  }
}

/** Only learners in the same zone qualify, which preserves the operator's spread of voters. */
function standbyAmong(members: readonly Member[], zone: string | undefined): NodeId | undefined {
  return members
    .filter((one) => one.role === 'learner' && one.zone === zone && one.priority > 0)
    .sort((a, b) => b.priority - a.priority)[0]?.id;
}

/** The dead voter stays a member, and becomes the standby when it returns. */
function replacement(before: readonly Member[], dead: NodeId, standby: NodeId): Remedy {
  const members = before.map((member): Member => {
    if (member.id === dead) return { ...member, role: 'learner' };
    return member.id === standby ? { ...member, role: 'voter' } : member;
  });
  return { dead, standby, members };
}

/** Only if the remaining cluster tolerates as many further failures as before. */
function removal(before: readonly Member[], dead: NodeId): Remedy | undefined {
  const members = before.filter(({ id }) => id !== dead);
  const voters = members.filter(({ role }) => role === 'voter');
  return voters.length < VOTERS_LEFT_MIN ? undefined : { dead, standby: undefined, members };
}

import { NO_NODE } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import type { NodeStatus } from '../../shared/service.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import type { GroupRecord } from './catalogue.ts';

type Group = Pick<GroupRecord, 'id' | 'name'>;

export interface CopyStatus extends Pick<NodeStatus, 'lacksCopy' | 'repair'> {
  readonly raft: Pick<NodeStatus['raft'], 'leaderId'>;
}

interface Gap {
  readonly name: string;
  /** Infinity while the copy is under way. */
  readonly countsUntilMs: number;
}

/**
 * Tracks the groups whose copies a node is rebuilding, and for which it is not ready.
 *
 * A group that cannot be copied does not count, and neither does one that is created or moved
 * while the node runs: either would make all of its nodes unready at once.
 */
export class MissingCopies {
  readonly #nowMs: () => number;
  /** The groups that this node should have had at its start, until it has them. */
  readonly #expected = new Set<GroupId>();
  readonly #gaps = new Map<GroupId, Gap>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Undefined if no copy is missing. */
  get text(): string | undefined {
    const nowMs = this.#nowMs();
    const gaps = [...this.#gaps.values()].filter(({ countsUntilMs }) => nowMs < countsUntilMs);
    if (gaps[0] === undefined) return undefined;
    const more = gaps.length > 1 ? ` and ${gaps.length - 1} more` : '';
    return `it does not have its copy of group ${gaps[0].name}${more} yet`;
  }

  expect(id: GroupId): void {
    this.#expected.add(id);
  }

  onOpening({ id, name }: Group): void {
    if (this.#expected.has(id)) this.#gaps.set(id, { name, countsUntilMs: Infinity });
  }

  onStatus({ id, name }: Group, status: CopyStatus): void {
    if (status.lacksCopy !== true) return this.forget(id);
    if (!this.#expected.has(id) && status.repair === undefined) return this.forget(id);
    this.#gaps.set(id, { name, countsUntilMs: this.#deadlineOf(id, status) });
  }

  forget(id: GroupId): void {
    this.#expected.delete(id);
    this.#gaps.delete(id);
  }

  #deadlineOf(id: GroupId, { repair, raft }: CopyStatus): number {
    if (repair?.phase === 'blocked') return -Infinity;
    if (raft.leaderId !== NO_NODE) {
      return this.#expected.has(id) || repair?.phase === 'copying' ? Infinity : -Infinity;
    }
    const waitMs = GROUP_LIMITS.leaderlessCopyMsMax;
    return Math.min(this.#gaps.get(id)?.countsUntilMs ?? Infinity, this.#nowMs() + waitMs);
  }
}

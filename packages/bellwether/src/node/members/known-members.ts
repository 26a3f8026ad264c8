import type { Member, Members, NodeStatus } from '@bellwether/cluster';
import { participants } from '@bellwether/cluster/internal';
import type { MemberConfig } from '../node-config.ts';
import { memberConfigOf } from './member-note.ts';

/** The latest membership that this node knows, from whichever source is newer. */
export class KnownMembers {
  readonly #reported: () => Members | undefined;
  readonly #founders: readonly MemberConfig[];
  #decided: Members | undefined;

  /**
   * @param reported the membership in the periodic status of the consensus
   * @param founders the configured members, used until a membership is known
   */
  constructor(reported: () => Members | undefined, founders: readonly MemberConfig[]) {
    this.#reported = reported;
    this.#founders = founders;
  }

  /** A log entry, or the leader's answer to a change, has named these members. */
  onDecided(members: Members): void {
    if (members.version >= (this.#decided?.version ?? -1)) this.#decided = members;
  }

  /** Undefined on a node that has yet to join. */
  get newest(): Members | undefined {
    const reported = this.#reported();
    const decided = this.#decided;
    return (reported?.version ?? -1) > (decided?.version ?? -1) ? reported : decided;
  }

  /** The removed members that still take part. The list itself names them until the next change. */
  stillLeaving({ raft }: NodeStatus): readonly Member[] {
    const taking = participants(raft.membership);
    return this.newest?.leaving.filter(({ id }) => taking.has(id)) ?? [];
  }

  /** Sorted by id. */
  get configs(): readonly MemberConfig[] {
    return this.newest?.members.map(memberConfigOf) ?? this.#founders;
  }
}

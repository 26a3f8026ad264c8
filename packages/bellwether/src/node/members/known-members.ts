import type { Member, Members, NodeStatus } from '@bellwether/cluster';
import { participants } from '@bellwether/cluster/internal';
import type { MemberConfig } from '../node-config.ts';
import { memberConfigOf } from './member-note.ts';

/** Who the members are, as this node knows from whatever told it last. */
export class KnownMembers {
  readonly #reported: () => Members | undefined;
  readonly #founders: readonly MemberConfig[];
  #decided: Members | undefined;

  /**
   * @param reported what the consensus thread says, now and then
   * @param founders the members in the settings, for as long as nothing better is known
   */
  constructor(reported: () => Members | undefined, founders: readonly MemberConfig[]) {
    this.#reported = reported;
    this.#founders = founders;
  }

  /** An entry of the log, or the leader's answer, names these. */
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

  /** In order of their ids. */
  get configs(): readonly MemberConfig[] {
    return this.newest?.members.map(memberConfigOf) ?? this.#founders;
  }
}

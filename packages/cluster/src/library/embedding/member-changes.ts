import { CALL_OPTIONS } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import { editedMembers, type MembersEdit } from '../../shared/membership/members-edit.ts';
import type { Members, MembersChange, MembersOutcome } from '../../shared/membership/members.ts';
import type { Consensus } from '../../shared/service.ts';
import { withTimeout, type CallKind, type CallOptions } from '../../service/call-timeout.ts';
import type { Forget, Waiter } from '../../service/waiter.ts';

/** The options of `addNode`. */
export interface AddNodeOptions extends CallOptions {
  /**
   * The member that the new node replaces. A voter leaves once the new node votes, and stays if the
   * new node is removed before that.
   */
  readonly replace?: NodeId | undefined;
}

export const ADD_NODE_OPTIONS = { ...CALL_OPTIONS, replace: true } as const;

interface MemberChangesOptions {
  readonly consensus: Pick<Consensus, 'status'>;
  readonly request: (change: MembersChange, waiter: Waiter<MembersOutcome>) => Forget;
  readonly kind: CallKind;
}

/** Edits the members, retrying if the membership changes concurrently. */
export class MemberChanges {
  readonly #options: MemberChangesOptions;
  /** The members in the last answer, which may be newer than the status. */
  #newest: Members | undefined;

  constructor(options: MemberChangesOptions) {
    this.#options = options;
  }

  /** The latest known members; undefined until this node has joined. */
  get current(): Members | undefined {
    const { members } = this.#options.consensus.status;
    const newest = this.#newest;
    const isNewer = newest !== undefined && newest.version > (members?.version ?? -1);
    return isNewer ? newest : members;
  }

  async change(options: CallOptions, edit: MembersEdit): Promise<Members> {
    let { current } = this;
    if (current === undefined) {
      throw new ClusterError(
        'MEMBERS_REFUSED',
        'this node is not a member yet: call this on a member',
      );
    }
    for (;;) {
      const { voters } = this.#options.consensus.status.raft.membership;
      const request: MembersChange = {
        ifVersion: current.version,
        members: editedMembers({ ...current, voters }, edit),
      };
      const outcome: MembersOutcome = await withTimeout(this.#options.kind, options, (waiter) =>
        this.#options.request(request, waiter),
      );
      current = this.#newest = outcome.members;
      if (outcome.outcome === 'changed') return current;
      // A concurrent change won; retry on top of it.
      if (outcome.reason === 'versionMismatch') continue;
      throw new ClusterError('MEMBERS_REFUSED', outcome.message);
    }
  }
}

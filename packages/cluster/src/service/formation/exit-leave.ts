import { LEAVING_NOTE } from '../../shared/membership/members.ts';
import type { Announcement } from './announcement.ts';
import type { ManagedNode } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import type { MemberManager, ManagerNode, VoteNeeds } from './member-manager.ts';
import { CommittedCondition, isReleased } from './standing.ts';

interface ExitParts {
  readonly node: ManagedNode;
  /** It says that this replica is leaving. */
  readonly own: Announcement;
  readonly needs: VoteNeeds;
  readonly managerOf: (node: ManagerNode) => MemberManager;
  /** Advances the formation's time, and returns it. */
  readonly tick: () => number;
}

/**
 * Yields until a replica whose process exits may stop. Without an event loop it cannot probe the
 * leader. So it marks itself as leaving in the membership, and computes the leader's plan too, to
 * learn whether it has to keep its vote.
 */
export function* leaveWithoutProbes({
  node,
  own,
  needs,
  managerOf,
  tick,
}: ExitParts): Generator<void> {
  const manager = managerOf({
    get status() {
      return node.status;
    },
    changeMembers(change) {
      const { role, isServing } = node.status.leadership;
      if (role === 'leader' && isServing) node.changeMembers(change);
    },
  });
  const done = new CommittedCondition();
  let ledMs = tick();
  let askedVersion: number | undefined;
  for (;;) {
    const nowMs = tick();
    const { status } = node;
    const { members = [], version = 0 } = status.members ?? {};
    const member = members.find(({ id }) => id === own.id);
    if (status.leadership.isServing) ledMs = nowMs;
    if (member === undefined || nowMs - ledMs >= FORMATION_LIMITS.leaderlessMs) return;
    if (!status.peers.some(({ connected }) => connected)) return;
    manager.tick(own, needs, nowMs);
    const isMarked = member.note === LEAVING_NOTE;
    if (!isMarked && askedVersion !== version) {
      askedVersion = version;
      const marked = members.map((it) => (it === member ? { ...it, note: LEAVING_NOTE } : it));
      node.changeMembers({ ifVersion: version, members: marked });
    }
    const mayStop = isReleased(status) || (isMarked && manager.mayStop(own.id));
    if (done.isMet(mayStop && node.isMovingVotes?.() !== true, status)) return;
    yield;
  }
}

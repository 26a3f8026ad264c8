import type { NodeId, RaftNode } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { systemClock } from '../src/shared/clock.ts';
import { MembershipLeader } from '../src/consensus/driver/membership-leader.ts';
import type { Member } from '../src/shared/membership/members.ts';
import type { MembershipStep } from '../src/shared/membership/next-step.ts';
import { OwnAddresses } from '../src/consensus/driver/own-addresses.ts';
import type { Transport } from '../src/shared/transport/transport.ts';

const TERM_START = 10;

const voterAt = (id: NodeId): Member => {
  return { id, host: `node-${id}`, port: 2888, role: 'voter', priority: 1, note: '' };
};

/** Node 1 leads nodes 2 and 3. Both are connected and active, and node 3 has an empty log. */
function leaderBesideEmptyNode(membership = { voters: [1, 2, 3], learners: [] as NodeId[] }) {
  const empty = { nodeId: 3, match: 0, recentlyActive: true };
  const connected = new Set([2, 3]);
  const steps: (readonly NodeId[])[] = [];
  const answers: unknown[] = [];
  const core = {
    role: 'leader',
    termStartIndex: TERM_START,
    lastIndex: TERM_START,
    commitIndex: TERM_START,
    membership: { ...membership, votersOutgoing: [] },
    status: () => ({ progress: [{ nodeId: 2, match: TERM_START, recentlyActive: true }, empty] }),
    changeMembership: ({ voters }: MembershipStep) => {
      steps.push(voters);
      return { outcome: 'accepted' };
    },
  } as unknown as RaftNode;
  const transport = { isConnected: (id: NodeId) => connected.has(id) } as unknown as Transport;
  const members = [1, 2, 3].map(voterAt);
  const leader = new MembershipLeader(
    { id: 1, core, transport },
    () => ({ version: 0, timeMs: 0, changeId: '', members, leaving: [] }),
    (_, answer) => void answers.push(answer),
    {
      clock: systemClock,
      addresses: new OwnAddresses({ id: 1, core }, [], () => undefined),
      logTimeMs: () => 0,
      commitAllowanceMs: () => 0,
      settings: { promotionChecks: 1 },
      onEvent: () => {},
    },
  );
  const ask = (...ids: NodeId[]): void => {
    const change = { changeId: 'a', ifVersion: 0, members: ids.map(voterAt) };
    leader.onRequest(2, { kind: 'change', requestId: 1, ...change });
  };
  return { leader, empty, connected, steps, answers, ask };
}

describe('a change of the members', () => {
  it.each([[[3]], [[1, 3]]])('to voters %j waits until the empty one has caught up', (ids) => {
    const { empty, steps, answers, ask } = leaderBesideEmptyNode();
    ask(...ids);
    expect({ steps, answers }).toEqual({ steps: [], answers: [] });
    empty.match = TERM_START;
    ask(...ids);
    expect(steps).toEqual([ids]);
  });

  it('does not wait for an empty voter that its quorum does not need', () => {
    const { steps, ask } = leaderBesideEmptyNode();
    ask(1, 2);
    expect(steps).toEqual([[1, 2]]);
  });

  it('does not promote a learner that has kept up until its connection closed', () => {
    const membership = { voters: [1, 2], learners: [3] };
    const { leader, empty, connected, steps } = leaderBesideEmptyNode(membership);
    empty.match = TERM_START;
    connected.delete(3);
    leader.tick();
    expect(steps).toEqual([]);
    connected.add(3);
    leader.tick();
    expect(steps).toEqual([[1, 2, 3]]);
  });
});

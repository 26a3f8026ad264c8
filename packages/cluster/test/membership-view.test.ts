import type { Membership } from '@bellwether/raft';
import { expect, it } from 'vitest';
import type { LocalNode } from '../src/consensus/driver/local-node.ts';
import { MembershipView } from '../src/consensus/driver/membership-view.ts';
import { memberOf } from '../src/shared/membership/initial-membership.ts';
import { encodeMembers } from '../src/shared/membership/members-codec.ts';

function membershipOf(version: number, voters: number[], votersOutgoing: number[]): Membership {
  const members = voters.map((id) => memberOf({ id, host: 'localhost', port: id }));
  const context = encodeMembers({ version, timeMs: 0, changeId: '', members, leaving: [] });
  return { voters, votersOutgoing, learners: [], context };
}

it('is not a member once it is dismissed, though its log ends with the joint entry', () => {
  const core = { membership: membershipOf(7, [1], [1, 2, 3]) };
  const node = { id: 3, core, transport: { setPeers: () => undefined } } as unknown as LocalNode;
  const view = new MembershipView(node, [], new Map(), () => undefined);
  view.poll();
  expect(view.isMember).toBe(true);
  view.onDismissed(7);
  expect(view.isMember).toBe(false);
  core.membership = membershipOf(9, [1, 3], []);
  view.poll();
  expect(view.isMember).toBe(true);
});

it('keeps its seeds while it replays memberships from before it joined', () => {
  const core = { membership: membershipOf(1, [1, 2], []) };
  const node = { id: 9, core, transport: { setPeers: () => undefined } } as unknown as LocalNode;
  const seeds = [7, 8, 9].map((id) => ({ id, host: 'localhost', port: id }));
  const view = new MembershipView(node, seeds, new Map(), () => undefined);
  view.poll();
  expect(view.peers.map(({ id }) => id)).toEqual([1, 2, 7, 8]);
  core.membership = membershipOf(5, [7, 9], []);
  view.poll();
  expect(view.peers.map(({ id }) => id)).not.toContain(8);
});

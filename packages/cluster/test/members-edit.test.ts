import { describe, expect, it } from 'vitest';
import { memberOf } from '../src/shared/membership/initial-membership.ts';
import {
  editedMembers,
  type MembersEdit,
  type MembersState,
} from '../src/shared/membership/members-edit.ts';
import type { Member } from '../src/shared/membership/members.ts';

const voter = (id: number): Member =>
  memberOf({ id, host: `node-${id}`, port: 2888, priority: id });
const learner = (id: number): Member => ({ ...voter(id), role: 'learner' });
const THREE = [1, 2, 3].map(voter);
const REPLACE: MembersEdit = { joining: [voter(4)], leaving: [3] };

/** The state after these edits, if no new node has caught up. */
function after(...edits: readonly MembersEdit[]): MembersState {
  let state: MembersState = { members: THREE, leaving: [], voters: [1, 2, 3] };
  for (const edit of edits) {
    const members = editedMembers(state, edit).sort((a, b) => a.id - b.id);
    const leaving = THREE.filter(({ id }) => members.every((it) => it.id !== id));
    state = { members, leaving, voters: state.voters };
  }
  return state;
}

describe('a pending replacement', () => {
  it.each<[string, MembersEdit[]]>([
    ['removing the new node', [{ leaving: [4] }]],
    ['the opposite replacement', [{ joining: [voter(3)], leaving: [4] }]],
    ['adding the old node first', [{ joining: [voter(3)] }, { leaving: [4] }]],
    ['a removal after a repeat', [REPLACE, { leaving: [4] }]],
    ['a removal after a new address', [{ joining: [{ ...voter(4), port: 1 }] }, { leaving: [4] }]],
    ['removing a second successor', [{ joining: [voter(5)], leaving: [4] }, { leaving: [5] }]],
    [
      'a removal after other changes',
      [{ joining: [voter(5)] }, { leaving: [5] }, { leaving: [4] }],
    ],
  ])('is undone by %s', (_, edits) => {
    expect(after(REPLACE, ...edits).members).toEqual(THREE);
  });

  it('is undone if the new node had been added earlier', () => {
    expect(after({ joining: [voter(4)] }, REPLACE, { leaving: [4] }).members).toEqual(THREE);
  });

  it('is cancelled when the new node becomes a learner', () => {
    expect(after(REPLACE, { joining: [learner(4)] }).members).toEqual([...THREE, learner(4)]);
  });

  it('gives the vote back to a node that was to swap roles with a standby', () => {
    const standby = { joining: [learner(4)] };
    const swap = { joining: [learner(3), voter(4)] };
    expect(after(standby, swap, standby).members).toEqual([...THREE, learner(4)]);
  });

  it('by several nodes is cancelled when one of them is removed', () => {
    const both = { joining: [voter(4), voter(5)], leaving: [2, 3] };
    expect(after(both, { leaving: [5] }).members).toEqual([...THREE, voter(4)]);
  });
});

describe('a removal stands', () => {
  it.each<[string, MembersEdit[]]>([
    ['both nodes are named', [REPLACE, { leaving: [3, 4] }]],
    ['it was confirmed', [REPLACE, { leaving: [3] }, { leaving: [4] }]],
    ['it was a change of its own', [{ joining: [voter(4)] }, { leaving: [3] }, { leaving: [4] }]],
  ])('if %s', (_, edits) => {
    expect(after(...edits).members).toEqual([voter(1), voter(2)]);
  });

  it('once the new node votes', () => {
    const complete = { ...after(REPLACE), voters: [1, 2, 4] };
    expect(editedMembers(complete, { leaving: [4] })).toEqual([voter(1), voter(2)]);
  });
});

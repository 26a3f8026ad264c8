import { describe, expect, it } from 'vitest';
import { minCopiesOf, votersKept, votersToServe } from '../../src/service/formation/copies.ts';
import {
  type Candidate,
  planMembers,
  type VoteRules,
} from '../../src/service/formation/member-plan.ts';
import { memberOf } from '../../src/shared/membership/initial-membership.ts';

const RULES: VoteRules = {
  maxVoters: 5,
  votersKept: 1,
  votersAwaited: 1,
  isDurable: false,
  neighbours: [],
};

/** `hosts` and `zones` have one character for each replica. */
type Given = Partial<VoteRules> & { readonly hosts?: string; readonly zones?: string };

/**
 * v: votes, l: does not; a capital letter is down. x: a voter that is leaving; G: one that is gone.
 * On probation: w votes, and n does not. u: does not, and cannot be reached at its address.
 */
function candidatesOf(states: string, { hosts, zones }: Given = {}): Candidate[] {
  return Array.from(states, (state, at) => {
    const address = { id: at + 1, host: `host${hosts?.[at] ?? at}`, port: 7401 + 2 * at };
    const isVoting = 'vVxGw'.includes(state);
    return {
      ...address,
      member: { ...memberOf(address), role: isVoting ? 'voter' : 'learner', zone: zones?.[at] },
      state: state === 'G' ? 'gone' : state === state.toLowerCase() ? 'up' : 'down',
      isVoting,
      isLeader: at === 0 && isVoting,
      isLeaving: state === 'x',
      isEstablished: 'vlxu'.includes(state),
      isUnreached: state === 'u',
    };
  });
}

function plans(title: string, cases: readonly [string, string | undefined, Given?][]): void {
  it.for(cases)(`${title}: %s becomes %s`, ([states, roles, given]) => {
    const plan = planMembers(candidatesOf(states, given), { ...RULES, ...given });
    expect(plan?.map(({ role }) => role[0]).join('')).toBe(roles);
  });
}

describe('the plan of members', () => {
  plans('prefers two voters with a witness', [
    ['vn', 'vv', { hasWitness: true }],
    ['vwn', 'vvl', { hasWitness: true }],
    ['vvV', 'vvl', { hasWitness: true, isDurable: true }],
    ['vvV', 'vvv', { hasWitness: true, isDurable: true, votersKept: 3 }],
  ]);

  plans('gives no vote to a replica that cannot be reached', [
    ['vu', 'vl'],
    ['vvul', 'vvlv'],
    ['vvxu', 'vvll'],
  ]);

  plans('has three voters, or five', [
    ['vl', 'vv'],
    ['lvvv', 'lvvv'],
    ['vvvlll', 'vvvvvl'],
    ['vvvvV', 'vvvll'],
    ['vvV', 'vvv'],
    ['vvG', 'vv'],
    ['vvVl', 'vvlv'],
    ['vvL', 'vvl'],
    ['xxxll', 'lllvv'],
    ['xxL', undefined],
    ['vvvvvl', 'vvvlll', { maxVoters: 3 }],
  ]);

  plans('does not depend on replicas on probation', [
    ['vn', 'vl'],
    ['wn', 'vl'],
    ['vnn', 'vll'],
    ['vvnnn', 'vvvll'],
    ['vvvnn', 'vvvvv'],
  ]);

  plans('gives a new replica a vote that is needed', [
    ['xn', 'lv'],
    ['wnn', 'vvv'],
    ['vwn', 'vvv'],
    ['vwxn', 'vvlv'],
    ['wn', 'vv', { votersAwaited: 2 }],
    ['vnn', 'vvv', { votersKept: 3 }],
  ]);

  plans('keeps the votes that the copies need', [
    ['vvx', 'vvl'],
    ['vvx', 'vvv', { isDurable: true }],
    ['vxx', 'vll', { isDurable: true }],
    ['vxx', 'vvv', { votersKept: 3 }],
    ['vvG', 'vvv', { votersKept: 3 }],
    ['vvxl', 'vvlv', { votersKept: 3 }],
    ['vvvxx', 'vvvvv', { votersKept: 5 }],
  ]);

  plans('leaves one voter when all of one dataDir stop', [
    ['xxx', 'vll', { isDurable: true, neighbours: [1, 2, 3] }],
    ['xxx', undefined, { isDurable: true, neighbours: [1, 2] }],
    ['xxx', undefined, { votersKept: 3, neighbours: [1, 2, 3] }],
  ]);

  plans('spreads the votes', [
    ['vvvvlvl', 'vvlvvvl', { hosts: 'aaabbcc' }],
    ['vvvvv', 'vllvv', { hosts: 'aaabc' }],
    ['vvvll', 'vllvv', { zones: 'aaabc' }],
    ['vvvnn', 'vvvll', { hosts: 'aaabc' }],
    ['vvVll', 'vvllv', { zones: 'abcac' }],
    ['vvxln', 'vvllv', { hosts: 'abcac' }],
  ]);

  it('keeps the vote of a replica that leaves just as it is promoted', () => {
    const candidates = candidatesOf('vvx').map((it) => ({ ...it, isVoting: !it.isLeaving }));
    expect(planMembers(candidates, { ...RULES, isDurable: true })?.[2]?.role).toBe('voter');
  });

  it('drops a member that is down when another has its address', () => {
    const [down, up] = candidatesOf('Vl') as [Candidate, Candidate];
    const plan = planMembers([down, { ...up, host: down.host, port: down.port }], RULES);
    expect(plan?.map(({ id }) => id)).toEqual([2]);
  });
});

it.each([
  [{ expectedReplicas: 1 }, [1, 1, 1]],
  [{ expectedReplicas: 2 }, [2, 2, 2]],
  [{ expectedReplicas: 3 }, [2, 3, 2]],
  [{ expectedReplicas: 4 }, [3, 4, 3]],
  [{ expectedReplicas: 9 }, [3, 5, 4]],
  [{ expectedReplicas: 9, maxVoters: 3 as const }, [2, 3, 2]],
  [{ expectedReplicas: 3, isDurable: false }, [1, 1, 1]],
  [{ expectedReplicas: 3, minCopies: 1 }, [1, 1, 1]],
  [{ expectedReplicas: 1, minCopies: 3 }, [3, 4, 4]],
])('with %j, the copies and the voters kept and awaited are %j', (given, expected) => {
  const sizes = { isDurable: true, maxVoters: 5 as const, ...given };
  expect([minCopiesOf, votersKept, votersToServe].map((of) => of(sizes))).toEqual(expected);
});

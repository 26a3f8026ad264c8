import { describe, expect, it } from 'vitest';
import { type DeadVoterRules, DeadVoterWatch } from '../src/shared/membership/dead-voter-watch.ts';
import { memberOf } from '../src/shared/membership/initial-membership.ts';
import type { Member } from '../src/shared/membership/members.ts';

const member = (id: number, more: Partial<Member>): Member =>
  memberOf({ id, host: 'h', port: id, ...more });
const VOTERS = ['a', 'b', 'c', 'd', 'e'].map((zone, at) => member(at + 1, { zone }));
const IDS = VOTERS.map(({ id }) => id);
const learner = (id: number, zone: string, priority = 1): Member =>
  member(id, { role: 'learner', zone, priority });
const REPLACE = { replaceDeadAfterMs: 100 };

/** The remedy after the `dead` voters have been down for 100 ms. */
function remedyOf(rules: DeadVoterRules, learners: readonly Member[], dead = [1]) {
  const watch = new DeadVoterWatch(rules);
  const isAlive = (id: number): boolean => !dead.includes(id);
  watch.check(IDS, isAlive, 0);
  return watch.remedy([...VOTERS, ...learners], isAlive, 100);
}

describe('a dead voter', () => {
  it('changes roles with the best standby of its zone', () => {
    const remedy = remedyOf(REPLACE, [learner(6, 'a'), learner(7, 'a', 2), learner(8, 'b', 9)]);
    const learners = remedy?.members.filter(({ role }) => role === 'learner');
    expect(learners?.map(({ id }) => id)).toEqual([1, 6, 8]);
  });

  it.each<[string, DeadVoterRules, Member, number[]]>([
    ['replacement is off', {}, learner(6, 'a'), [1]],
    ['its time is not up', { replaceDeadAfterMs: 101 }, learner(6, 'a'), [1]],
    ['the learner is in another zone', REPLACE, learner(6, 'b'), [1]],
    ['the learner has priority 0', REPLACE, learner(6, 'a', 0), [1]],
    ['the learner is dead too', REPLACE, learner(6, 'a'), [1, 6]],
    ['it is to be removed, and another is dead', { removeDeadAfterMs: 1 }, learner(6, 'a'), [1, 2]],
  ])('stays when %s', (_, rules, standby, dead) => {
    expect(remedyOf(rules, [standby], dead)).toBeUndefined();
  });

  it('is replaced though another dead one has no standby', () => {
    expect(remedyOf(REPLACE, [learner(6, 'b')], [1, 2])).toMatchObject({ dead: 2, standby: 6 });
  });

  it('is removed only when it has no standby', () => {
    const rules = { removeDeadAfterMs: 50, replaceDeadAfterMs: 500 };
    expect(remedyOf(rules, [learner(6, 'a')])).toBeUndefined();
    expect(remedyOf(rules, [learner(6, 'b')])).toMatchObject({ dead: 1, standby: undefined });
  });

  it('gets the full timeout again after it was back', () => {
    const watch = new DeadVoterWatch(REPLACE);
    for (const nowMs of [0, 50, 60]) watch.check(IDS, (id) => id !== 1 || nowMs === 50, nowMs);
    const at = (nowMs: number) => watch.remedy([...VOTERS, learner(6, 'a')], () => true, nowMs);
    expect([at(159)?.dead, at(160)?.dead]).toEqual([undefined, 1]);
  });
});

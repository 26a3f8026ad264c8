import { expect, it } from 'vitest';
import { GROUP_LIMITS } from '../../src/shared/groups/limits.ts';
import { MissingCopies } from '../../src/service/groups/missing-copies.ts';
import type { RepairStatus } from '../../src/shared/history/history-status.ts';

const GROUP = { id: 1, name: 'orders' };

function opening(when: 'atStart' | 'later') {
  const clock = { nowMs: 0 };
  const copies = new MissingCopies(() => clock.nowMs);
  if (when === 'atStart') copies.expect(GROUP.id);
  copies.onOpening(GROUP);
  /** Returns true if the node is unready afterwards. */
  const lacks = (leaderId: number, phase?: RepairStatus['phase']): boolean => {
    const repair = phase && ({ cause: 'emptyDisk', phase, message: '' } as const);
    copies.onStatus(GROUP, { lacksCopy: true, repair, raft: { leaderId } });
    return copies.text !== undefined;
  };
  return { clock, copies, lacks };
}

it('a group counts from its opening until it is copied, however long that takes', () => {
  const { clock, copies, lacks } = opening('atStart');
  expect(copies.text).toContain('group orders');
  expect([lacks(0, 'waiting'), lacks(2), lacks(2, 'copying')]).toEqual([true, true, true]);
  clock.nowMs += 3_600_000;
  expect(lacks(0, 'copying')).toBe(true);
  copies.onStatus(GROUP, { lacksCopy: false, raft: { leaderId: 2 } });
  expect(copies.text).toBeUndefined();
});

it('a group that is down counts only for the time of a failover, and again once it is back', () => {
  const { clock, copies, lacks } = opening('atStart');
  lacks(0, 'waiting');
  clock.nowMs += GROUP_LIMITS.leaderlessCopyMsMax;
  expect(copies.text).toBeUndefined();
  expect([lacks(0, 'waiting'), lacks(2), lacks(0, 'blocked')]).toEqual([false, true, false]);
});

it('a group that arrives later counts only while it is repaired from a peer', () => {
  const { lacks } = opening('later');
  expect([lacks(0), lacks(2), lacks(2, 'waiting')]).toEqual([false, false, false]);
  expect(lacks(2, 'copying')).toBe(true);
});

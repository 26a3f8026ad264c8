import { expect, it } from 'vitest';
import { LockLedger } from '../src/locks/contest.ts';
import { contestTable } from '../src/locks/report.ts';

it('counts a lock that is given to a second holder, and none that is handed on', () => {
  const ledger = new LockLedger(0);
  ledger.onTaken(1);
  ledger.onDone();
  ledger.onTaken(2);
  expect(ledger.heldByTwo).toBe(0);
  ledger.onTaken(3);
  expect(ledger.heldByTwo).toBe(1);
});

it('knows the longest pause of a lock, also when that never ends', () => {
  const ledger = new LockLedger(0);
  for (const ms of [10, 60, 70]) ledger.onTaken(ms);
  expect(ledger.pauseMsMax(80)).toBe(50);
  expect(ledger.pauseMsMax(1_070)).toBe(1_000);
});

it('shows what went wrong in one round of three', () => {
  const good = { speeds: [], pausesMs: [10, 20], heldByTwo: 0 };
  const rounds = [good, { speeds: [], pausesMs: [20, 900], heldByTwo: 1 }, good];
  const rival = { system: { name: 'some', version: '' }, client: 'its own' };
  expect(contestTable([{ rival, rounds }]).match(/\d+/g)).toEqual(['20', '900', '1']);
});

import { expect, it } from 'vitest';
import { problemInHistory, type BankOperation } from '../src/bank/history.ts';

const INITIAL = { balances: [100, 100, 100, 100, 100], count: 0 };
const MOVED = { balances: [40, 160, 100, 100, 100], count: 1 };
const STORED = [{ id: 7, number: 1 }];

const during = (atMs: number) => ({ invokedMs: atMs, endedMs: atMs + 1 });
const transfer = (atMs: number, output: BankOperation['output'], id = 7): BankOperation => ({
  input: { id, from: 0, to: 1, amount: 60 },
  output,
  ...during(atMs),
});
const read = (atMs: number, output: typeof INITIAL): BankOperation => ({
  input: 'read',
  output,
  ...during(atMs),
});

it('accepts a refusal for lack of funds, and an unanswered transfer that is late or lost', () => {
  const history = [transfer(0, undefined), read(2, INITIAL), read(4, MOVED), transfer(6, null, 8)];
  expect(problemInHistory(history, STORED)).toBeUndefined();
  expect(problemInHistory([transfer(0, undefined), read(2, INITIAL)], [])).toBeUndefined();
});

it.each([
  ['a stale read', [transfer(0, 1), read(2, INITIAL)]],
  ['a read of half a transfer', [transfer(0, 1), read(0, { ...MOVED, balances: [100, 160] })]],
  ['an overdraft', [transfer(0, 1), transfer(2, 2, 8)]],
  ['a refusal despite funds', [transfer(0, null)]],
])('finds %s', (_what, history) => {
  expect(problemInHistory(history, STORED)).toContain('not linearizable');
});

it('finds a transfer that was executed twice', () => {
  expect(problemInHistory([], [...STORED, { id: 7, number: 2 }])).toContain('twice');
});

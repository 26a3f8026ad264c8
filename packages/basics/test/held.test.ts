import { expect, it } from 'vitest';
import { checkHolder } from '../src/held.ts';

it.each([
  '({ isHeld }) => isHeld',
  'async ({ signal, isHeld: held }) => held',
  'async function work({ value: { id }, isHeld }) {}',
  '({a:t,isHeld:e})=>e',
])('refuses %s', (source) => {
  expect(() => checkHolder(source)).toThrow('read hold.isHeld each time');
});

it.each([
  '(hold) => hold.isHeld',
  'hold => report({ isHeld: hold.isHeld })',
  'async (hold) => { const { isHeld } = hold; }',
  '({ value: { isHeld } }) => isHeld',
  '({ signal }) => other.isHeld',
])('accepts %s', (source) => {
  expect(() => checkHolder(source)).not.toThrow();
});

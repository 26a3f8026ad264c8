import { ClientError } from '@bellwether/client';
import { expect, it } from 'vitest';
import { EntryTable, ParsedValues } from '../../src/objects/data/entry-table.ts';
import { makeEntry } from '../../src/objects/data/map-entry.ts';
import { MapCopy } from '../../src/objects/data/map-copy.ts';

it('a write that cannot be read from the local tree is indeterminate', async () => {
  const cause = new ClientError('closed');
  const client = { sync: () => Promise.reject(cause) };
  const context = { root: '/app', client, localTree: () => undefined };
  const copy = new MapCopy(context as never, 'prices', new ParsedValues(), () => undefined);
  const change = { key: 'tea', path: copy.pathOf('tea'), after: undefined };
  await expect(copy.written(Promise.resolve(), [change])).rejects.toMatchObject({
    code: 'OUTCOME_UNKNOWN',
    indeterminate: true,
    cause,
  });
});

it.each([undefined, 1])('keeps parsed values up to a limit for all maps (expiry: %s)', (expiry) => {
  const parsed = new ParsedValues(1_000);
  const [one, other] = [new EntryTable(parsed), new EntryTable(parsed)];
  const setAndGet = (table: EntryTable, key: string): unknown => {
    table.set(key, makeEntry('[1]', expiry));
    return table.get(key)!.value;
  };
  const value = setAndGet(one, 'a');
  for (let i = 0; i < 100; i++) setAndGet(other, 'replaced');
  expect(one.get('a')!.value).toBe(value);
  for (let i = 0; i < 100; i++) setAndGet(other, String(i));
  expect(one.get('a')!.value).not.toBe(value);
  expect(one.get('a')!.value).toEqual([1]);
});

import { ClientError } from '@bellwether/client';
import { expect, it } from 'vitest';
import { MapCopy } from '../../src/objects/data/map-copy.ts';

it('a write that cannot be read from the local tree is indeterminate', async () => {
  const cause = new ClientError('closed');
  const client = { sync: () => Promise.reject(cause) };
  const context = { root: '/app', client, localTree: () => undefined };
  const copy = new MapCopy(context as never, 'prices', () => undefined);
  const change = { key: 'tea', path: copy.pathOf('tea'), after: undefined };
  await expect(copy.written(Promise.resolve(), [change])).rejects.toMatchObject({
    code: 'OUTCOME_UNKNOWN',
    indeterminate: true,
    cause,
  });
});

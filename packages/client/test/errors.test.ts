import { expect, test } from 'vitest';
import * as built from '@bellwether/client';
import { ClientError, isClientError } from '../src/errors.ts';

// The sources and the build are two copies, as when a program and bellwether each install one.

test('another copy of the package recognises the error', () => {
  const foreign = new built.ClientError('noNode', { path: '/a' });
  expect(foreign).not.toBeInstanceOf(ClientError);
  expect(isClientError(foreign)).toBe(true);
  expect(isClientError(foreign, 'noNode', 'nodeExists')).toBe(true);
  expect(isClientError(foreign, 'nodeExists')).toBe(false);
  expect(built.isClientError(new ClientError('lost'), 'lost')).toBe(true);
});

test.each([undefined, null, 'noNode', new Error('x'), { code: 'noNode' }])(
  '%j is not a ClientError',
  (value) => {
    expect(isClientError(value)).toBe(false);
  },
);

import { expect, test } from 'vitest';
import * as built from '@bellwether/cluster';
import { ClusterError, CommandRejected, isClusterError } from '../src/shared/errors.ts';
import { Machine } from '../src/library/embedding/machine.ts';

// The sources and the build are two copies, as when an application installs the package twice.

test('an error is recognized by another copy of the package', () => {
  const foreign = new built.ClusterError('STOPPED', 'this node was stopped');
  expect(foreign).not.toBeInstanceOf(ClusterError);
  expect(isClusterError(foreign)).toBe(true);
  expect(isClusterError(foreign, 'STOPPED', 'OVERLOADED')).toBe(true);
  expect(isClusterError(foreign, 'OVERLOADED')).toBe(false);
  expect(built.isClusterError(new CommandRejected('no'), 'COMMAND_REJECTED')).toBe(true);
});

test.each([undefined, null, 'STOPPED', new Error('x'), { code: 'STOPPED' }])(
  '%j is not a ClusterError',
  (value) => {
    expect(isClusterError(value)).toBe(false);
  },
);

test('a command may be refused with the class of another copy', () => {
  class Overdrawn extends built.CommandRejected {}
  const error = new Overdrawn('there is not so much');
  const machine = new Machine({
    apply() {
      throw error;
    },
    snapshot: () => [],
    restore: () => ({ write() {}, end() {} }),
  });
  const context = { index: 1, term: 1, timeMs: 0 } as unknown as built.CommandContext;
  expect(machine.apply(Uint8Array.of(1), context)).toEqual({ outcome: 'rejected', error });
});

import { findFreePorts } from '@bellwether/testbed';
import { describe, expect, test } from 'vitest';
import { outcomeOf } from '../support/outcome.ts';

const [port] = await findFreePorts(1);
const DOWN = ['--json', '--server', `127.0.0.1:${port}`, '--timeout', '100'];

describe('while all servers are down, --json', () => {
  test.each([
    ['members', 1, { members: [], tolerance: -1, problems: [{ code: 'nodeSilent' }] }],
    ['health', 2, { problems: [{ code: 'nodeSilent' }] }],
    ['upgrade-check', 1, { canStop: false }],
  ])('of %s is a report', async (command, exitCode, report) => {
    const { code, out } = await outcomeOf(command, ...DOWN);
    expect([code, JSON.parse(out)]).toMatchObject([exitCode, report]);
  });

  test.each(['get', 'ls'])(
    'of %s is empty, so that no error is taken for data',
    async (command) => {
      expect(await outcomeOf(command, '/a', ...DOWN)).toMatchObject({ code: 1, out: '' });
    },
  );
});

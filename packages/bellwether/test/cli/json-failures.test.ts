import { findFreePorts } from '@bellwether/testbed';
import type { Command } from 'commander';
import { describe, expect, test } from 'vitest';
import { buildProgram } from '../../src/cli/program.ts';
import { outcomeOf } from '../support/outcome.ts';

const withJson = (command: Command): string[] => [
  ...(command.options.some(({ long }) => long === '--json') ? [''] : []),
  ...command.commands.flatMap((one) => withJson(one).map((rest) => `${one.name()} ${rest}`.trim())),
];

const [port] = await findFreePorts(1);
const DOWN = ['--json', '--server', `127.0.0.1:${port}`, '--timeout', '100'];
const ERROR = { error: expect.any(String) as string };

describe('--json', () => {
  const commands = withJson(buildProgram(() => undefined));

  test.each(commands.filter((name) => !['watch', 'sql'].includes(name)))(
    'of %s is one value after a wrong argument',
    async (name) => {
      const { code, out } = await outcomeOf(...name.split(' '), '--json', '--no-such-flag');
      expect(code).toBe(name === 'health' ? 3 : 2);
      expect(JSON.parse(out)).toEqual(['ls', 'status', 'failovers'].includes(name) ? null : ERROR);
    },
  );

  test.each([
    ['members', { ...ERROR, members: [], tolerance: -1, problems: [{ code: 'nodeSilent' }] }],
    ['members remove 1', ERROR],
    ['groups', ERROR],
    ['transfer', ERROR],
    ['locks', ERROR],
    ['get /a', ERROR],
    ['upgrade-check', { canStop: false }],
  ])('of %s is one value while all servers are down', async (line, expected) => {
    const { code, out } = await outcomeOf(...line.split(' '), ...DOWN);
    expect([code, JSON.parse(out)]).toMatchObject([1, expected]);
  });

  test.each(['backup -', 'restore missing.backup --save -'])(
    'adds nothing to the output of %s',
    async (line) => {
      expect(await outcomeOf(...line.split(' '), ...DOWN)).toMatchObject({ code: 1, out: '' });
    },
  );

  test('adds nothing to a report that precedes the failure', async () => {
    const { code, out } = await outcomeOf('plan', '--json', '--check-zones');
    expect([code, JSON.parse(out)]).toMatchObject([1, { placement: null }]);
  });
});

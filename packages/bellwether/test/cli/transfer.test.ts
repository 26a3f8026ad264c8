import { describe, expect, test } from 'vitest';
import { nameOf } from '../../src/remote/ask-word.ts';
import type { NodeView } from '../../src/remote/reports/node-view.ts';
import { viewOf } from '../health/support.ts';
import { type Outcome, outcomeOf } from '../support/outcome.ts';
import { serverThat, summaryOf } from '../support/word-server.ts';

/** Never contacted: each of these cases is rejected earlier. */
const PLACE = { admin: { host: '127.0.0.1', port: 1, path: '/commands' } };

/** Asks the leader, node 1 of two, for a transfer. Node 2 is a learner that is not running. */
async function transfer(change: Partial<NodeView> | 'view refused', to?: number): Promise<Outcome> {
  const leader = await serverThat((word) => {
    if (word === 'srvr') return summaryOf('leader', 9);
    if (change === 'view refused') return `${word} is not executed`;
    const own = `server.1=127.0.0.1:1:1:participant;127.0.0.1:${leader.port}`;
    const configuration = [own, 'server.2=127.0.0.1:2:2:observer;127.0.0.1:1', 'version=0'];
    const cluster = { configuration: configuration.join('\n'), voters: [1], peers: [] };
    return JSON.stringify(viewOf(1, { ...cluster, ...change }));
  });
  const wanted = to === undefined ? [] : ['--to', String(to)];
  // Without a view, the command keeps asking until its timeout.
  const limit = change === 'view refused' ? ['--timeout', '500'] : [];
  return await outcomeOf('transfer', '--server', nameOf(leader), ...limit, ...wanted);
}

describe('transfer explains why it is impossible, and what to do', () => {
  test.each([
    [
      'without an admin server',
      { admin: null },
      undefined,
      /the leader, node 1, has no admin server/,
    ],
    ['when no node reports one', 'view refused', undefined, /specify it with --admin/],
    ['to an unknown node', PLACE, 9, /there is no node 9: the members are 1, 2/],
    ['to a learner', PLACE, 2, /node 2 can't lead: it is a learner/],
  ] as const)('%s', async (_, change, to, message) => {
    const { code, err } = await transfer(change, to);
    expect(code).toBe(1);
    expect(err).toMatch(message);
  });

  test('but succeeds for the node that is already the leader', async () => {
    expect(await transfer(PLACE, 1)).toMatchObject({
      code: 0,
      out: 'node 1 leads already\n',
    });
  });
});

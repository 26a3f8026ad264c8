import { names } from '@bellwether/basics';
import { titled, whyNoLinux } from '@bellwether/testbed';
import { describe, expect, test, vi } from 'vitest';
import { outcomeOf } from '../support/outcome.ts';
import { serverThat, summaryOf } from '../support/word-server.ts';
import { viewOf } from './support.ts';

const missing = whyNoLinux('several loopback addresses');
const addressOf = (id: number): string => `127.0.0.${id}`;

/** The running ones of three members, on one port. `name.test` has the addresses of `named`. */
async function outcomeWith(
  running: readonly number[],
  named: readonly number[],
  ...args: string[]
) {
  let port = 0;
  for (const id of running) {
    const answer = (word: string): string => {
      const lines = [1, 2, 3].map((it) => `server.${it}=${addressOf(it)}:1:1:participant;${port}`);
      const peers = viewOf(id).peers.map((it) => ({ ...it, committed: 100 }));
      const view = viewOf(id, { configuration: [...lines, 'version=0'].join('\n'), peers });
      return word === 'view' ? JSON.stringify(view) : summaryOf(view.mode!, view.applied);
    };
    ({ port } = await serverThat(answer, { host: addressOf(id), port }));
  }
  const find = names.find.bind(names);
  using _ = vi.spyOn(names, 'find').mockImplementation((host) => {
    return host === 'name.test' ? Promise.resolve(named.map(addressOf)) : find(host);
  });
  return await outcomeOf(...args, '--server', `name.test:${port}`);
}

describe.skipIf(missing)(titled('a name with several addresses', missing), () => {
  test.each(['upgrade-check', 'prepare-stop'])(
    'of several nodes is refused by %s',
    async (command) => {
      const { code, err } = await outcomeWith([1, 2, 3], [1, 2, 3], command);
      expect([code, err]).toEqual([2, expect.stringContaining('may mean node 1 or 2 or 3')]);
    },
  );

  test('is refused also if only one of its nodes answers', async () => {
    const { code, err } = await outcomeWith([1, 2], [3, 2], 'upgrade-check');
    expect([code, err]).toEqual([2, expect.stringContaining('may mean node 2 or 3')]);
  });

  test('is accepted if the others belong to no member', async () => {
    const { out } = await outcomeWith([1, 2, 3], [9, 2], 'upgrade-check');
    expect(out).toBe('yes: node 2 can be stopped\n');
  });

  test('is accepted with --node', async () => {
    const { out } = await outcomeWith([1, 2, 3], [1, 2, 3], 'upgrade-check', '--node', '3');
    expect(out).toBe('yes: node 3 can be stopped\n');
  });
});

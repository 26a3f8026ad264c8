import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Failover } from '@bellwether/cluster';
import { describe, expect, onTestFinished, test } from 'vitest';
import { nameOf } from '../../src/remote/ask-word.ts';
import { type Outcome, outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { serverThat } from '../support/word-server.ts';

describe('the command line', () => {
  test('prints its version and usage', async () => {
    expect(await outcomeOf('version')).toMatchObject({ code: 0 });
    expect((await outcomeOf('--version')).code).toBe(0);
    expect((await outcomeOf('--help')).code).toBe(0);
  });

  test('groups its commands by reader', async () => {
    const { out } = await outcomeOf('--help');
    expect(out).toMatch(/^Keep an existing program running:\n {2}run /m);
    expect(out).toMatch(/^Work with an application that uses joinCluster:\n {2}sql /m);
    expect(out).toMatch(/^Run ZooKeeper-compatible servers:\n {2}dev /m);
    expect(out).not.toMatch(/^Commands:/m);
  });

  test.each([
    [['sttus']],
    [['sttus', '--help']],
    [['serve']],
    [['dev', '--nodes', '0']],
    [['dev', '--nodes', '10']],
    [['dev', '--port', 'x']],
    [['dev', '--prot', '1']],
    [['status', '--server', 'nowhere:']],
    [['status', '--word', 'nonsense']],
    [['dev', '--port', '65535']],
  ])('%j is a usage error: exit code 2', async (args) => {
    expect((await outcomeOf(...args)).code).toBe(2);
  });

  test('of health uses the monitoring convention for a usage error: exit code 3', async () => {
    expect((await outcomeOf('health', '--server', 'nowhere:')).code).toBe(3);
    expect((await outcomeOf('health', '--help')).code).toBe(0);
  });

  test('all configuration errors are shown at once, without a stack trace', async () => {
    const file = join(scratchDirectory({ 'n.yaml': 'nodeId: -1\ndatadir: x\n' }), 'n.yaml');
    const { code, err } = await outcomeOf('serve', file);
    expect(code).toBe(2);
    expect(err.split('\n')).toHaveLength(5);
    expect(err).toMatch(/^bellwether: 3 errors in the configuration\n/);
    expect((await outcomeOf('--debug', 'serve', file)).err).toMatch(/\n +at .*config-file/);
  });

  test('a valid configuration can be checked without starting a node', async () => {
    const file = join(scratchDirectory({ 'n.yaml': 'nodeId: 1\ndataDir: x\n' }), 'n.yaml');
    expect(await outcomeOf('serve', '--check', file)).toEqual({
      code: 0,
      out: 'the configuration is fine: node 1 of 1 member\n',
      err: '',
    });
  });
});

test('the result of a configuration check is available as JSON', async () => {
  const directory = scratchDirectory({
    'good.yaml': 'nodeId: 1\ndataDir: x\n',
    'bad.yaml': 'x: 1\n',
  });
  const check = (name: string): Promise<Outcome> =>
    outcomeOf('serve', '--check', '--json', join(directory, name));
  const good = await check('good.yaml');
  expect(good.code).toBe(0);
  expect(JSON.parse(good.out)).toEqual({ fine: true, node: 1, members: [1], findings: [] });
  const bad = await check('bad.yaml');
  expect(bad).toMatchObject({ code: 2, err: '' });
  expect(JSON.parse(bad.out)).toMatchObject({ fine: false, node: null });
});

describe('status', () => {
  /** A server that gives the same answer to every word; undefined: it never answers. */
  async function serverThatSays(answer: string | undefined): Promise<string> {
    return nameOf(await serverThat((word) => answer?.replace('WORD', word)));
  }

  test('shows what the server says', async () => {
    const server = await serverThatSays('asked WORD\nMode: leader\n');
    expect(await outcomeOf('status', '--server', server)).toEqual({
      code: 0,
      out: 'asked srvr\nMode: leader\n',
      err: '',
    });
  });

  test('of several servers is headed by their names, and fails when one does not serve', async () => {
    const good = await serverThatSays('Mode: follower\n');
    const bad = await serverThatSays('This ZooKeeper instance is not currently serving requests\n');
    const { code, out, err } = await outcomeOf('status', '--server', `${good},${bad}`);
    expect(code).toBe(1);
    expect(out).toBe(`--- ${good}\nMode: follower\n--- ${bad}\n`);
    expect(err).toContain('not currently serving');
  });

  test('as JSON has the values by name, or the error', async () => {
    const good = await serverThatSays('Mode: leader\nzk_znode_count\t5\nclientPort=2181\n');
    const { code, out } = await outcomeOf('status', '--json', '--server', `${good},127.0.0.1:1`);
    expect(code).toBe(1);
    expect(JSON.parse(out)).toMatchObject([
      { serving: true, values: { Mode: 'leader', zk_znode_count: '5', clientPort: '2181' } },
      { serving: false, error: expect.stringMatching(/^connection refused: /) as string },
    ]);
  });

  test('names the setting when a word is not allowed', async () => {
    const server = await serverThatSays('mntr is not executed because it is not in the whitelist.');
    const { code, err } = await outcomeOf('status', '--server', server, '--word', 'mntr');
    expect(code).toBe(1);
    expect(err).toContain('enable it in fourLetterWords');
  });

  test('times out', async () => {
    const server = await serverThatSays(undefined);
    const { code, err } = await outcomeOf('status', '--server', server, '--timeout', '30');
    expect(code).toBe(1);
    expect(err).toContain('no answer in 30 ms');
  });

  test("failovers shows every node's records, and names the servers that did not answer", async () => {
    const failover: Failover = {
      number: 2,
      beganAtMs: 1_700_000_000_000.25,
      cause: 'connection closed',
      oldLeaderId: 3,
      oldTerm: 4,
      newLeaderId: 1,
      newTerm: 5,
      totalMs: 7.75,
      phasesMs: { suspect: 0.25, confirm: 1, elect: 1.5, catchUp: 2, serve: 3 },
    };
    const answer = { node: 2, failovers: [failover] };
    const server = createServer((socket) =>
      socket.once('data', () => {
        socket.end(JSON.stringify(answer));
      }),
    ).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const good = `127.0.0.1:${port}`;
    const { code, out } = await outcomeOf('failovers', '--server', good);
    expect(code).toBe(0);
    expect(out.split('\n')[0]).toBe('node 2');
    expect(out.split('\n')[2]?.split(/ {2,}/)).toEqual([
      '2023-11-14T22:13:20.000Z',
      'connection closed',
      '3 -> 1',
      '4 -> 5',
      '0.3',
      '1.0',
      '1.5',
      '2.0',
      '3.0',
      '7.8',
    ]);
    const both = await outcomeOf('failovers', '--json', '--server', `${good},127.0.0.1:1`);
    expect(both.code).toBe(1);
    expect(JSON.parse(both.out)).toEqual([answer]);
    expect(both.err).toContain('bellwether: 127.0.0.1:1: ');
  });
});

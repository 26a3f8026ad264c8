import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Client, CREATOR_ALL_ACL } from '@bellwether/client';
import { BUILT_COMMAND } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { complete, splitWords } from '../../src/cli/keys/shell.ts';
import { forTerminal, nameForTerminal } from '../../src/cli/keys/text.ts';
import { TestServer } from '../server/support/test-server.ts';
import { outcomeOf } from '../support/outcome.ts';

describe('commands on znodes', () => {
  let server: TestServer;
  let where: readonly string[];

  beforeAll(async () => {
    server = await TestServer.start({ saslUsers: new Map([['ann', 'p:w']]) });
    where = ['--server', `127.0.0.1:${server.port}`];
  });
  afterAll(() => server.stop());

  const run = (...args: readonly string[]) => outcomeOf(...args, ...where);

  test('log in with SASL, and list a child that the user may not read', async () => {
    const sasl = { username: 'ann', password: 'p:w' };
    const ann = await Client.connect(`127.0.0.1:${server.port}`, { sasl });
    onTestFinished(() => ann.close());
    await ann.create('/anns', 'x', { acls: CREATOR_ALL_ACL, kind: 'ephemeral' });
    expect((await run('get', '/anns', '--sasl', 'ann:p:w')).out).toBe('x');
    expect((await run('get', '/anns', '--sasl', 'ann:no')).err).toContain('login of "ann" failed');
    const malformed = await run('get', '/anns', '--sasl', 'hunter2');
    expect([malformed.code, malformed.err.includes('hunter2')]).toEqual([2, false]);
    expect((await run('ls', '-l', '/')).out).toMatch(/^\? +\? +\? +\? +anns\n.* zookeeper\n$/);
    const { out } = await run('ls', '-l', '/', '--json');
    expect(JSON.parse(out)).toContainEqual({ name: 'anns', stat: null });
  });

  test('create, show, change and delete znodes', async () => {
    expect(await run('create', '--parents', '/app/settings', 'one')).toMatchObject({
      code: 0,
      out: '/app/settings\n',
    });
    expect((await run('get', '/app/settings')).out).toBe('one');
    expect((await run('set', '/app/settings', 'two')).out).toBe('version 1\n');
    const { out } = await run('get', '/app/settings', '--json');
    expect(JSON.parse(out)).toMatchObject({ data: 'two', stat: { version: 1 } });
    expect((await run('create', '--sequential', '/app/job-', 'x')).out).toMatch(
      /^\/app\/job-\d{10}\n$/,
    );
    expect((await run('ls', '/app')).out).toMatch(/^job-\d{10}\nsettings\n$/);
    expect((await run('ls', '/app', '--long')).out).toMatch(/ 3 +0 {2}\S+Z {2}settings\n$/);
    expect((await run('delete', '/app')).err).toContain('--recursive deletes them too');
    expect((await run('delete', '--recursive', '/app')).code).toBe(0);
    expect(await run('get', '/app')).toMatchObject({
      code: 1,
      err: expect.stringContaining('/app does not exist'),
    });
  });

  test('the password may come from a variable, which the process list does not show', async () => {
    const auth = [{ scheme: 'digest', auth: 'ann:secret' }];
    const ann = await Client.connect(`127.0.0.1:${server.port}`, { auth });
    await ann.create('/hers', 'x', { acls: CREATOR_ALL_ACL });
    expect((await run('get', '/hers')).code).toBe(1);
    vi.stubEnv('BELLWETHER_AUTH', 'ann:secret');
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(await run('get', '/hers')).toMatchObject({ code: 0, out: 'x' });
    await ann.delete('/hers');
    await ann.close();
  });

  test('an outdated version is rejected with a message', async () => {
    await run('create', '/versioned', 'a');
    await run('set', '/versioned', 'b');
    const { code, err } = await run('set', '/versioned', 'c', '--if-version', '0');
    expect({ code, err }).toEqual({
      code: 1,
      err: 'bellwether: /versioned has a different version: "get --stat" shows it\n',
    });
  });

  test('a watch prints changes, and exits after --count of them', async () => {
    await run('create', '/watched');
    const watch = start('watch', '/watched', '--recursive', '--count', '2', '--json');
    // The first ones may happen before the watch is set.
    for (let at = 0; watch.process.exitCode === null; at += 1)
      await run('create', `/watched/${at}`);
    expect(await watch.ended).toMatchObject({ code: 0, err: '' });
    const events = watch.out.trim().split('\n');
    expect(events.map((line) => JSON.parse(line) as object)).toMatchObject([
      { type: 'created', path: expect.stringMatching(/^\/watched\/\d+$/) },
      { type: 'created' },
    ]);
  });

  test('the shell runs them in one session, and reports failures', async () => {
    const shell = start('shell');
    const lines = ['create -e /here "a b"', 'get /here', 'get /nowhere', 'nonsense', 'ls /'];
    shell.process.stdin.end(lines.join('\n'));
    const { code, err } = await shell.ended;
    expect(code).toBe(1);
    expect(shell.out).toMatch(/^\/here\na b\n.*here/s);
    expect(err).toContain('/nowhere does not exist');
    expect(err).toContain("unknown command 'nonsense'");
    expect((await run('get', '/here')).code, 'an ephemeral goes with the shell').toBe(1);
  });

  /** In a process of its own. */
  function start(...args: readonly string[]) {
    const process_ = spawn(process.execPath, [BUILT_COMMAND, ...args, ...where]);
    onTestFinished(() => void process_.kill('SIGKILL'));
    const started = { process: process_, out: '', ended: outcome() };
    process_.stdout.on('data', (text) => (started.out += String(text)));
    return started;

    async function outcome(): Promise<{ readonly code: unknown; readonly err: string }> {
      let err = '';
      process_.stderr.on('data', (text) => (err += String(text)));
      const [code] = (await once(process_, 'close')) as unknown[];
      return { code, err };
    }
  }
});

test('a line is split into words as in a shell', () => {
  expect(splitWords(String.raw` set /a "b \"c\" d" 'e "f' g\ h i"j k"l `)).toEqual([
    'set',
    '/a',
    'b "c" d',
    'e "f',
    'g h',
    'ij kl',
  ]);
  expect(splitWords('')).toEqual([]);
  expect(splitWords("set /a ''")).toEqual(['set', '/a', '']);
  expect(() => splitWords('set /a "b')).toThrow('unterminated quote: "b');
});

test('commands and paths are completed', async () => {
  const client = {
    getChildren: async (path: string) => {
      if (path !== '/app') throw new Error('noNode');
      return { children: ['b', 'ab', 'aa'], stat: undefined as never };
    },
  };
  expect(await complete('g', ['get', 'set'], client)).toEqual([['get'], 'g']);
  expect(await complete('get /app/a', [], client)).toEqual([['/app/aa', '/app/ab'], '/app/a']);
  expect(await complete('get /nowhere/a', [], client)).toEqual([[], '/nowhere/a']);
});

test('znode data cannot inject terminal control sequences', () => {
  expect(forTerminal(Buffer.from('é\t\u{1f411}\n\x1b[2J\u202e'))).toBe(
    'é\t\u{1f411}\n\\x1b[2J\\u{202e}',
  );
  expect(forTerminal(Uint8Array.of(0xff, 0))).toBe('ff00');
  expect(nameForTerminal('a\nb')).toBe('a\\x0ab');
});

import { OpCode } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import { Client } from '../src/client.ts';
import { CLIENT_DEFAULTS, type ClientOptions } from '../src/options.ts';
import * as recipes from '../src/recipes/index.ts';
import { settle } from './support/fake-world.ts';
import { connect, failure, make, one, useTwoServers, world } from './support/two-servers.ts';

useTwoServers();

const RECIPES = { ...recipes };

/** The methods without types, as a JavaScript program sees them. */
type Loose = Readonly<Record<string, (...args: readonly unknown[]) => Promise<unknown>>>;

describe('an unknown option', () => {
  it('does not result in a world-readable znode', async () => {
    const client = (await connect()) as unknown as Loose;
    const acl = [{ perms: 31, scheme: 'auth', id: '' }];
    const error = await failure(client['create']!('/secret', 'x', { acl }));
    expect(error.code).toBe('badArguments');
    expect(error.message).toBe('unknown option "acl": did you mean "acls"?');
    const misplaced = await failure(client['create']!('/secret', { acls: acl }));
    expect(misplaced.message).toMatch(/^the data is an object/);
    expect((await failure(client['setData']!('/a'))).message).toMatch(/^the data is undefined/);
    expect(one.received).toEqual([]);
  });

  it.each([
    ['create', '/a', 'x'],
    ['ensurePath', '/a'],
    ['delete', '/a'],
    ['deleteTree', '/a'],
    ['exists', '/a'],
    ['getData', '/a'],
    ['setData', '/a', 'x'],
    ['getChildren', '/a'],
    ['getAllChildrenNumber', '/a'],
    ['getEphemerals', '/a'],
    ['getAcl', '/a'],
    ['setAcl', '/a', []],
    ['sync', '/a'],
    ['multiRead', []],
    ['whoAmI'],
    ['getConfig'],
    ['reconfig', {}],
    ['confirmSession'],
    ['connected'],
    ['addAuth', 'digest', 'a:b'],
  ])('is rejected by %s', async (name, ...args) => {
    const client = (await connect()) as unknown as Loose;
    const call = (options: unknown): Promise<string> =>
      failure(client[name]!(...args, options)).then(({ code, message }) => `${code}: ${message}`);
    expect(await call({ timeout: 5 })).toBe(
      'badArguments: unknown option "timeout": did you mean "timeoutMs"?',
    );
    expect(await call({ timeoutMs: NaN })).toMatch(/^badArguments: timeoutMs is NaN/);
    expect(await call({ signal: new AbortController() })).toMatch(
      /^badArguments: signal is an obj/,
    );
    expect(await call(3)).toMatch(/^badArguments: options must be an object/);
    expect(one.received).toEqual([]);
  });

  it('is rejected in a transaction, a reconfig and a multi-read', async () => {
    const client = await connect();
    const bad = { verison: 3 } as object;
    expect(() => client.multi().delete('/a', bad)).toThrow('did you mean "version"?');
    expect(() => client.multi().setData('/a', 'x', bad)).toThrow('did you mean "version"?');
    expect(() => client.multi().check('/a', bad)).toThrow('did you mean "version"?');
    expect(() => client.multi().create('/a', 'x', { acl: [] } as object)).toThrow('"acls"');
    expect((await failure(client.reconfig({ join: '' } as object))).code).toBe('badArguments');
    const reads = [{ read: 'exists', path: '/a' }] as never;
    expect((await failure(client.multiRead(reads))).message).toMatch(/^read is "exists"/);
    expect(() => client.watch('/a', { recursiv: true } as object)).toThrow('"recursive"');
  });

  it('is rejected inside tls, and by a queue without priorities', async () => {
    const tls = { serverName: 'db1' } as object;
    expect(() => new Client('127.0.0.1:1', { tls })).toThrow('did you mean "servername"?');
    const queue = new recipes.Queue(await connect(), '/q');
    await expect(queue.put('a', { priority: 1 } as object)).rejects.toThrow(
      'unknown option "priority"',
    );
  });

  it('is rejected by the client constructor', async () => {
    const options = { sessionTimeout: 5_000 } as ClientOptions;
    expect(() => make('one', options)).toThrow('did you mean "sessionTimeoutMs"?');
    const connecting = Client.connect('one', { ...options, runtime: world });
    expect((await failure(connecting)).code).toBe('badArguments');
    expect(world.timerCount).toBe(0);
  });

  it.each([
    ['Lock'],
    ['ReadWriteLock'],
    ['LeaderElection'],
    ['Semaphore', 3],
    ['DoubleBarrier', 3],
    ['Counter'],
    ['GroupMembership'],
    ['PersistentEphemeral', 'x'],
    ['Queue'],
    ['PriorityQueue'],
    ['TreeCache'],
    ['Barrier'],
    ['SharedValue'],
    ['ServiceRegistry'],
    ['NodeCache'],
    ['ChildrenCache'],
  ] as const)('is rejected by %s', async (name, ...args) => {
    const client = await connect();
    const Recipe = RECIPES[name] as unknown as new (...args: readonly unknown[]) => unknown;
    const attempt = (): unknown => new Recipe(client, '/r', ...args, { nane: 1 });
    expect(attempt).toThrow('unknown option "nane"');
    expect(attempt).toThrow(expect.objectContaining({ code: 'badArguments' }));
    expect(one.received).toEqual([]);
  });

  it('is rejected by recipe methods, as is an unknown value', async () => {
    const client = await connect();
    const lock = new recipes.Lock(client, '/l');
    expect((await failure(lock.acquire({ timeout: 5 } as object))).message).toMatch(/"timeoutMs"/);
    expect(() => new recipes.Lock(client, '/l', { layout: 'Curator' as 'curator' })).toThrow(
      'layout is "Curator": did you mean "curator"?',
    );
    const registry = new recipes.ServiceRegistry(client, '/s');
    // `Registering` is the deprecated name of `RegisterOptions`.
    const options: recipes.RegisterOptions = { address: 'a', ports: 1 } as recipes.Registering;
    expect((await failure(registry.register('web', options))).message).toMatch(/"port"/);
    expect(one.received).toEqual([]);
  });
});

describe('client options', () => {
  it('have defaults, which undefined does not override', () => {
    const client = make('one', { sessionTimeoutMs: undefined } as unknown as ClientOptions);
    expect(client.sessionTimeoutMs).toBe(CLIENT_DEFAULTS.sessionTimeoutMs);
  });

  it.each([
    [{ sessionTimeoutMs: 0 }, 'sessionTimeoutMs is 0: it must be a number above 0'],
    [{ requestTimeoutMs: NaN }, 'requestTimeoutMs is NaN'],
    [{ connectTimeoutMs: '9' }, 'connectTimeoutMs is a string'],
    [{ auth: 'ann:secret' }, 'auth is a string, not a list'],
    [{ auth: [{ scheme: 'digest', credentials: 'ann:secret' }] }, 'unknown option "credentials"'],
    [{ auth: [{ scheme: 'digest' }] }, 'a credential must be like'],
    [{ sasl: { user: 'ann', password: 'secret' } }, 'unknown option "user"'],
  ])('%j are rejected without revealing secrets', (options, sentence) => {
    const attempt = (): Client => make('one', options as ClientOptions);
    expect(attempt).toThrow(sentence);
    expect(attempt).not.toThrow('secret');
  });

  it('accept Infinity: nothing times out, and the server chooses the session timeout', async () => {
    const options = {
      sessionTimeoutMs: Infinity,
      requestTimeoutMs: Infinity,
      connectTimeoutMs: Infinity,
    };
    one.mode = 'refusing';
    const client = make('one', options);
    const connected = client.connected();
    const read = client.getData('/a');
    await world.advance(3_600_000);
    one.mode = 'up';
    await world.advance(5_000);
    await connected;
    expect((await read).data.toString()).toBe('data');
  });
});

it('a TTL must fit the protocol or be infinite', async () => {
  const client = await connect();
  for (const ttlMs of [0, -1, NaN, 2 ** 40]) {
    const error = await failure(client.create('/a', 'x', { ttlMs }));
    expect(error.message).toMatch(/^ttlMs is .*: it must be above 0 and at most/);
  }
  expect(one.received).toEqual([]);
  one.react = () => 'ignore';
  for (const ttlMs of [Infinity, 2 ** 40 - 1]) {
    client.create('/a', 'x', { ttlMs }).catch(() => undefined);
  }
  await settle();
  expect(one.opCodes).toEqual([OpCode.create2, OpCode.createTTL]);
});

describe('an ACL', () => {
  it('never reaches a server if it is invalid', async () => {
    const client = (await connect()) as unknown as Loose;
    const one31 = { perms: 31, scheme: 'world', id: 'anyone' };
    for (const acls of [
      one31,
      null,
      'world',
      [{ ...one31, perms: 'cdrwa' }],
      [{ scheme: 'auth' }],
    ]) {
      expect((await failure(client['create']!('/a', 'x', { acls }))).code).toBe('badArguments');
      expect((await failure(client['setAcl']!('/a', acls))).code).toBe('badArguments');
    }
    expect(one.received).toEqual([]);
  });
});

describe('a value that would be silently coerced', () => {
  it('is rejected before anything is sent', async () => {
    const client = await connect();
    await expect(client.delete('/a', { version: NaN })).rejects.toThrow('an integer');
    await expect(client.setData('/a', '', { version: {} as never })).rejects.toThrow('an object');
    expect(() => client.multi().check('/a', { version: 'x' as never })).toThrow('an integer');
    const sequential = 'false' as never;
    await expect(client.create('/a', '', { sequential })).rejects.toThrow('true or false');
    await expect(client.reconfig({ leaving: 3 as never })).rejects.toThrow('must be a string');
    expect(one.received).toEqual([]);
    await client.delete('/a', { version: '3' as never });
  });
});

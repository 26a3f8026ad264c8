import { describe, expect, it } from 'vitest';
import type { FoundServer } from '../../src/runtime.ts';
import { make, one, useTwoServers, world } from '../support/two-servers.ts';

useTwoServers();

const SERVICE = '_zookeeper._tcp.example';
const answerWith = (discover: () => Promise<readonly FoundServer[]>) =>
  Object.assign(world, { discover });
const record = (host: string, priority = 0) => ({ target: { host, port: 2181 }, priority });

describe('a name that resolves to several servers', () => {
  it('spreads clients over the servers with the lowest priority value', async () => {
    const hostsOfClients = async (): Promise<unknown> => {
      const clients = Array.from({ length: 12 }, () => make(SERVICE));
      await world.advance(10);
      return new Set(clients.map(({ server }) => server?.host));
    };
    answerWith(async () => [record('one'), record('two')]);
    expect(await hostsOfClients()).toEqual(new Set(['one', 'two']));
    answerWith(async () => [record('one', 20), record('two', 10)]);
    expect(await hostsOfClients()).toEqual(new Set(['two']));
  });

  it.each([
    ['has changed', async () => [record('two')], 'two'],
    ['fails', () => Promise.reject(new Error('SERVFAIL')), 'one'],
    ['never comes', () => new Promise<never>(() => undefined), 'one'],
  ])('reconnects when the answer %s', async (_, discover, host) => {
    answerWith(async () => [record('one')]);
    const client = make(SERVICE);
    await world.advance(10);
    answerWith(discover);
    one.disconnect();
    await world.advance(200);
    expect(world.dialled.slice(0, 2)).toEqual(['one:2181', `${host}:2181`]);
    expect(client.server?.host).toBe(host);
  });

  it('reports that it has no records, and connects once it has', async () => {
    answerWith(() => Promise.reject(new Error('no SRV records')));
    const client = make(SERVICE);
    const problems = new Set<string>();
    client.on('problem', ({ message }) => problems.add(message));
    await world.advance(1_000);
    expect([...problems].join()).toContain('no SRV records');
    answerWith(async () => [record('two')]);
    await world.advance(3_000);
    expect(client.state).toBe('connected');
  });

  it('is not dialled while its first lookup hangs, if another name has an address', async () => {
    let answer: ((found: FoundServer[]) => void) | undefined;
    const discover = async ({ host }: { host: string }) =>
      host === 'one'
        ? [record('one')]
        : new Promise<FoundServer[]>((resolve) => (answer = resolve));
    Object.assign(world, { discover });
    const client = make('one,two');
    await world.advance(5_000);
    one.disconnect();
    await world.advance(5_000);
    expect(world.dialled).toEqual(['one:2181', 'one:2181']);
    answer!([record('two')]);
    await world.advance(10);
    one.disconnect();
    await world.advance(5_000);
    expect(client.server?.host).toBe('two');
  });

  it('is not dialled by a client that was closed meanwhile', async () => {
    answerWith(() => new Promise((resolve) => world.setTimer(() => resolve([record('one')]), 50)));
    await make(SERVICE).close();
    await world.advance(1_000);
    expect(world.dialled).toEqual([]);
  });
});

import { describe, expect, it } from 'vitest';
import { parseServers, type Servers } from '../src/connect-string.ts';

/** Formats the parsed servers as `host:port ... chroot` for comparison. */
function read(servers: Servers): string {
  const { hosts, chroot } = parseServers(servers);
  return [...hosts.map(({ host, port }) => `${host}:${port}`), chroot].join(' ');
}

describe('servers', () => {
  it.each<[Servers, string]>([
    ['a:1, b,[::1]:2181/app/x', 'a:1 b:2181 ::1:2181 /app/x'],
    ['a/', 'a:2181 /'],
    [' a:1 ,\n  b:2,\n', 'a:1 b:2 /'],
    ['a:1,b:2/app,', 'a:1 b:2 /app'],
    ['a:1,b:2/app/', 'a:1 b:2 /app'],
    ['a:1/app,b:2/app', 'a:1 b:2 /app'],
    ['a:1/app/,b:2/app, c/app', 'a:1 b:2 c:2181 /app'],
    ['a:1/,b:2', 'a:1 b:2 /'],
    ['a:1/x,y', 'a:1 /x,y'],
    ['zk://a:1,b:2/app', 'a:1 b:2 /app'],
    ['zk://a:1/app,zk://b:2/app', 'a:1 b:2 /app'],
    ['tcp://a:1', 'a:1 /'],
    ['[fe80::1%eth0]', 'fe80::1%eth0:2181 /'],
    ['zoo_1.ns.svc.cluster.local.:1', 'zoo_1.ns.svc.cluster.local.:1 /'],
    [['a:1', 'b'], 'a:1 b:2181 /'],
    [['a:1', 'b:2/app'], 'a:1 b:2 /app'],
    [['a:1,b:2', { host: '::1', port: 3 }, { host: 'c' }], 'a:1 b:2 ::1:3 c:2181 /'],
  ])('%j are parsed as %s', (servers, expected) => {
    expect(read(servers)).toBe(expected);
  });

  it.each<[unknown, RegExp]>([
    [undefined, /^the server list is undefined: expected "host:2181,/],
    [null, /^the server list is null/],
    [2181, /^the server list is a number/],
    ['', /^"" lists no server/],
    [',', /lists no server/],
    ['/app', /lists no server/],
    [[], /^\[\] lists no server/],
    [[undefined], /^a server is undefined/],
    [[{ hostname: 'a' }], /^a server is an object: expected "host:2181" or/],
    [[{ host: 'a', port: '1' }], /^a:1 is not host:port: ports are from 1 to 65535/],
    ['a:0', /ports are from 1 to 65535/],
    ['a:65536', /ports are from 1 to 65535/],
    ['a:b', /^"a:b" is not host:port$/],
    ['a:1:2', /is not host:port$/],
    ['[::1', /is not host:port$/],
    ['::1', /put IPv6 addresses in brackets/],
    ['fe80::1:2181', /put IPv6 addresses in brackets/],
    ['a:1 b:2', /separate servers with commas/],
    ['a:1;b:2', /separate servers with commas/],
    ['"a:1,b:2"', /remove the quotes/],
    ['https://a:1', /remove https:\/\/ and set the `tls` option/],
    ['http://a:1/x', /remove http:\/\/$/],
    ['a:1/app,b:2/other', /the servers have different chroots: \/app and \/other/],
    ['a:1/app,b:2', /put the chroot \/app after the last server, or after each/],
    ['a:1,b:2/app,c:3/app', /put the chroot \/app after the last server/],
  ])('%j are rejected with an explanation', (servers, sentence) => {
    const attempt = (): string => read(servers as Servers);
    expect(attempt).toThrow(sentence);
    expect(attempt).toThrow(expect.objectContaining({ code: 'badArguments' }));
  });

  it('a password in a connect string never appears in a message', () => {
    for (const servers of ['zk://ann:secret@a:1/app', 'ann:secret@a:1']) {
      expect(() => read(servers)).toThrow(/^(?!.*secret).*use \{ auth: /);
    }
  });
});

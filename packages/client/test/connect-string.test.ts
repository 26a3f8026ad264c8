import { describe, expect, it } from 'vitest';
import { parseServers, type Servers } from '../src/connect-string.ts';

/** `host:port ... chroot`, to be compared. */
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
  ])('%j are %s', (servers, expected) => {
    expect(read(servers)).toBe(expected);
  });

  it.each<[unknown, RegExp]>([
    [undefined, /^the servers are undefined: they must be like "host:2181,/],
    [null, /^the servers are null/],
    [2181, /^the servers are a number/],
    ['', /^"" names no server/],
    [',', /names no server/],
    ['/app', /names no server/],
    [[], /^\[\] names no server/],
    [[undefined], /^a server is undefined/],
    [[{ hostname: 'a' }], /^a server is an object: expected "host:2181" or/],
    [[{ host: 'a', port: '1' }], /^a:1 is not host:port: ports are from 1 to 65535/],
    ['a:0', /ports are from 1 to 65535/],
    ['a:65536', /ports are from 1 to 65535/],
    ['a:b', /^"a:b" is not host:port$/],
    ['a:1:2', /is no host:port$/],
    ['[::1', /is no host:port$/],
    ['::1', /write IPv6 addresses in brackets/],
    ['fe80::1:2181', /write IPv6 addresses in brackets/],
    ['a:1 b:2', /write commas between servers/],
    ['a:1;b:2', /write commas between servers/],
    ['"a:1,b:2"', /write it without quotes/],
    ['https://a:1', /write it without https:\/\/ and set the `tls` option/],
    ['http://a:1/x', /write it without http:\/\/$/],
    ['a:1/app,b:2/other', /one chroot, and the servers name \/app and \/other/],
    ['a:1/app,b:2', /write the chroot \/app after the last server, or after each/],
    ['a:1,b:2/app,c:3/app', /write the chroot \/app behind the last server/],
  ])('%j are refused with a sentence', (servers, sentence) => {
    const attempt = (): string => read(servers as Servers);
    expect(attempt).toThrow(sentence);
    expect(attempt).toThrow(expect.objectContaining({ code: 'badArguments' }));
  });

  it('a password that stands with them is in no message', () => {
    for (const servers of ['zk://ann:secret@a:1/app', 'ann:secret@a:1']) {
      expect(() => read(servers)).toThrow(/^(?!.*secret).*give \{ auth: /);
    }
  });
});

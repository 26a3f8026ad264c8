import { describe, expect, it } from 'vitest';
import { whenAborted } from '../src/abort-listeners.ts';
import { digestAcl } from '../src/acls.ts';
import { Chroot, joinPath, nameOf, parentOf } from '../src/paths.ts';
import { contenderName, sortContenders, uniquePrefix } from '@bellwether/protocol';
import { decodeInstance, encodeInstance } from '../src/recipes/service-instance.ts';
import { Backoff } from '../src/session/connector.ts';
import { Deque } from '../src/session/deque.ts';
import { FrameReader } from '../src/session/frame-reader.ts';
import { formatSessionId } from '../src/session/handshake.ts';
import { HostList } from '../src/session/host-list.ts';

describe('frames', () => {
  const frame = (size: number, fill: number): Buffer => {
    const bytes = Buffer.alloc(size + 4, fill);
    bytes.writeInt32BE(size);
    return bytes;
  };

  it('are parsed wherever the stream is split', () => {
    const stream = Buffer.concat([frame(5, 1), frame(0, 0), frame(300, 2), frame(1, 3)]);
    for (let size = 1; size <= stream.length; size++) {
      const reader = new FrameReader(1_000);
      const found: string[] = [];
      for (let at = 0; at < stream.length; at += size) {
        reader.push(stream.subarray(at, at + size), (bytes, start, end) => {
          found.push(Buffer.from(bytes.subarray(start, end)).toString('hex'));
        });
      }
      expect(found).toEqual(['01'.repeat(5), '', '02'.repeat(300), '03']);
    }
  });

  it('are rejected if they are too long', () => {
    const reader = new FrameReader(10);
    expect(() => reader.push(frame(11, 0), () => undefined)).toThrow('a reply of 11 bytes');
    expect(() => new FrameReader(10).push(Buffer.alloc(4, 255), () => undefined)).toThrow('-1');
  });
});

describe('the host list', () => {
  const hosts = ['a', 'b', 'c'].map((host) => ({ host, port: 1 }));
  const order = (list: HostList): string => hosts.map(() => list.next().host).join('');

  it('spreads clients, and tries each host once per round', () => {
    let seed = 1;
    const random = (): number => (seed = (seed * 48_271) % 0x7fff_ffff) / 0x7fff_ffff;
    const list = (): HostList => new HostList(hosts, { random, nowMs: () => 0 });
    const orders = new Set(Array.from({ length: 100 }, () => order(list())));
    expect(orders.size).toBe(6);
  });

  it('gives up once every host has failed permanently, until one of them works', () => {
    const list = new HostList(hosts, { random: () => 0.5, nowMs: () => 0 });
    for (const host of hosts) {
      expect(list.areAllFatal).toBe(false);
      list.onFailed(host, 'permanent');
    }
    expect(list.areAllFatal).toBe(true);
    list.onFailed(hosts[0]!, 'transient');
    expect(list.areAllFatal).toBe(false);
    list.onFailed(hosts[0]!, 'permanent');
    list.onServing(hosts[0]!);
    expect(list.areAllFatal).toBe(false);
  });

  it('prefers nearby hosts that have not failed, and tries the previous host last', () => {
    let nowMs = 100_000;
    const list = new HostList(hosts, { random: () => 0.5, nowMs: () => nowMs });
    list.onRoundTrip(hosts[0]!, 40);
    list.onRoundTrip(hosts[1]!, 1);
    list.onRoundTrip(hosts[2]!, 1.5);
    list.beginRound();
    expect(order(list)).toBe('bca');
    list.onFailed(hosts[1]!, 'transient');
    list.beginRound();
    expect(order(list)).toBe('cab');
    list.beginRound(hosts[2]);
    expect(order(list)).toBe('abc');
    nowMs += 30_001;
    list.beginRound();
    expect(order(list), 'what failed long ago is forgiven').toBe('bca');
    // A slow host counts as unhealthy.
    for (let i = 0; i < 20; i++) list.onRoundTrip(hosts[1]!, 300);
    list.beginRound();
    expect(order(list)).toBe('cab');
  });
});

it('backoff doubles with jitter up to its limit, and can be reset', () => {
  const low = new Backoff(() => 0);
  expect(Array.from({ length: 9 }, () => low.next())).toEqual([
    10, 20, 40, 80, 160, 320, 640, 1_000, 1_000,
  ]);
  low.reset();
  expect(low.next()).toBe(10);
  expect(new Backoff(() => 0.999).next()).toBeCloseTo(20, 1);
});

it('a deque returns its items in order', () => {
  const deque = new Deque<number>();
  let next = 0;
  let expected = 0;
  for (let round = 0; round < 5_000; round++) {
    deque.push(next++);
    deque.push(next++);
    expect(deque.shift()).toBe(expected++);
  }
  expect(deque.length).toBe(5_000);
  expect(deque.peek()).toBe(expected);
  expect([...deque]).toEqual(deque.drain());
  expect(deque.shift()).toBeUndefined();
});

it('paths are joined and split', () => {
  expect([joinPath('/', 'a'), joinPath('/a', 'b')]).toEqual(['/a', '/a/b']);
  expect([parentOf('/a/b'), parentOf('/a'), parentOf('/')]).toEqual(['/a', '/', '/']);
  expect(nameOf('/a/b')).toBe('b');
  const chroot = new Chroot('/app');
  expect([chroot.outside('/'), chroot.outside('/a')]).toEqual(['/app', '/app/a']);
  expect(chroot.outsideSequential('/')).toBe('/app/');
  expect(chroot.outsideSequential('/a/')).toBe('/app/a/');
  expect(new Chroot('/').outsideSequential('/')).toBe('/');
  expect([chroot.inside('/app'), chroot.inside('/app/a'), chroot.inside('/apple')]).toEqual([
    '/',
    '/a',
    '/apple',
  ]);
});

it('session ids are formatted as in server logs', () => {
  const password = new Uint8Array(16);
  expect(formatSessionId({ idHigh: 0x0100_006d, idLow: 0x6d5e_0000, password })).toBe(
    '0x100006d6d5e0000',
  );
  expect(formatSessionId({ idHigh: -1, idLow: 0, password })).toBe('0xffffffff00000000');
});

it('a digest ACL has the same hash as in ZooKeeper', () => {
  expect(digestAcl('super', 'admin').id).toBe('super:xQJmxLMiHGwaqBvst5y6rkB6HQs=');
});

it('contenders of all layouts are ordered by sequence number', () => {
  const id = '01234567-89ab-cdef-0123-456789abcdef';
  const kazoo = contenderName('kazoo', 'exclusive', id);
  const curator = contenderName('curator', 'write', id);
  expect(kazoo).toBe('0123456789abcdef0123456789abcdef__lock__');
  expect(curator).toBe('_c_01234567-89ab-cdef-0123-456789abcdef-__WRIT__');
  expect(kazoo.startsWith(uniquePrefix('kazoo', id))).toBe(true);
  const line = sortContenders([
    `${curator}0000000012`,
    `${kazoo}0000000003`,
    'x__rlock__0000000007',
    'unrelated',
    '_c_x-lock-0000000001',
    'lock-1',
  ]);
  expect(line.map(({ sequence, isReader }) => [sequence, isReader])).toEqual([
    [1, false],
    [3, false],
    [7, true],
    [12, false],
  ]);
});

it('decodes an instance as Curator writes it, and rejects invalid data', () => {
  const instance = {
    name: 'web',
    id: 'one',
    address: 'host',
    port: 80,
    sslPort: null,
    payload: { zone: 'a' },
    registrationTimeUTC: 5,
    enabled: false,
  };
  const json = encodeInstance(instance);
  expect(JSON.parse(json)).toMatchObject({ serviceType: 'DYNAMIC', uriSpec: null });
  expect(decodeInstance(Buffer.from(json))).toEqual(instance);
  expect(decodeInstance(Buffer.from('{"name":"web","id":"x"}'))?.enabled).toBe(true);
  for (const text of ['', 'x', 'null', '[]', '{"name":1}']) {
    expect(decodeInstance(Buffer.from(text)), text).toBeUndefined();
  }
});

it('a shared signal calls every listener that is still registered', () => {
  const controller = new AbortController();
  let called = 0;
  const count = (): void => void called++;
  const removed = (): void => void (called += 100);
  whenAborted(controller.signal, count);
  const stopListening = whenAborted(controller.signal, removed);
  stopListening();
  controller.abort();
  whenAborted(controller.signal, count);
  whenAborted(undefined, count);
  expect(called).toBe(2);
});

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseAnnouncement, type Announcement } from '../../src/service/formation/announcement.ts';
import { firstStep } from '../../src/service/formation/bootstrap.ts';
import { parseDiscovery } from '../../src/service/formation/discovery.ts';
import type { FormationSettings } from '../../src/service/formation/environment.ts';
import { PeerTable } from '../../src/service/formation/peer-table.ts';
import { readReplicaFile, writeReplicaFile } from '../../src/service/formation/replica-file.ts';
import { searchDelayMsOf } from '../../src/service/formation/standing.ts';
import type { ProbeResult } from '../../src/internal.ts';
import { temporaryDirectory } from '../support.ts';

const at = (id: number) => ({ id, host: `10.0.0.${id}`, port: 7400 });

function announcement(id: number, more: Partial<Announcement> = {}): Announcement {
  const flags = { isRunning: false, isLeaving: false, isClosing: false };
  return { ...at(id), name: 'app', peers: [], appliedIndex: 0, ...flags, ...more };
}

describe('the discovery option', () => {
  it.each([
    ['shop.default.svc', 'name', ['shop.default.svc:7400']],
    ['Shop:9000\n', 'name', ['shop:9000']],
    ['a, b:7500,,a', 'list', ['a:7400', 'b:7500']],
    [
      ['10.0.0.1', '[fd00::1]:7402', 'fd00::2'],
      'list',
      ['10.0.0.1:7400', 'fd00::1:7402', 'fd00::2:7400'],
    ],
  ])('reads %j', (given, kind, addresses) => {
    const parsed = parseDiscovery(given);
    if (typeof parsed === 'string') expect.fail(parsed);
    expect([parsed.kind, parsed.entries.map((it) => `${it.host}:${it.port}`)]).toEqual([
      kind,
      addresses,
    ]);
  });

  it.each([
    ['', 'must be a DNS name'],
    [7, 'must be a DNS name'],
    ['http://shop', '"http://shop" is not host or host:port'],
    ['a:65535', 'is not host or host:port'],
    ['a:7400,a:7401', 'the replica at a:7400 also needs port 7401'],
    [Array.from({ length: 65 }, (_, i) => `h${i}`), 'has more than 64 entries'],
  ])('refuses %j', (given, message) => {
    expect(parseDiscovery(given)).toContain(message);
  });
});

it('probes a recorded address after a move only if a replica has its leader there', () => {
  const probed = new Set<string>();
  const table = new PeerTable({
    settings: { name: 'app', address: at(1) },
    nowMs: () => 0,
    announce: () => announcement(1),
    isAbandoned: () => true,
    environment: {
      lookUp: (onDone) => onDone([at(1), at(2)]),
      probe({ host }, _request, onDone) {
        probed.add(host);
        onDone(announcement(2, { leader: at(3), peers: [at(3), at(4)] }));
      },
    },
  });
  table.search(0);
  table.search(0);
  expect([...probed]).toEqual([at(2).host, at(3).host]);
});

describe('announcements', () => {
  it('keep fields of later releases out of the way', () => {
    const text = JSON.stringify({ ...announcement(1), later: [1] });
    expect(parseAnnouncement(text)).toMatchObject(announcement(1));
  });

  it('are refused, without an exception, if a field has another type', async () => {
    const wrong = fc.oneof(fc.constant(null), fc.constant(-1), fc.constant([[]]), fc.constant(''));
    const keys = [
      ...Object.keys(announcement(1)),
      'cluster',
      'leader',
      'token',
      'gone',
      'cannotLead',
      'recoverAfterMs',
    ];
    await fc.assert(
      fc.property(fc.constantFrom(...keys), wrong, fc.json(), (key, value, other) => {
        expect(
          parseAnnouncement(JSON.stringify({ ...announcement(1), [key]: value })),
        ).toBeUndefined();
        expect(parseAnnouncement(other)).toBeUndefined();
      }),
    );
  });
});

describe('a replica without a cluster', () => {
  /** Replica 5 has probed each of `peers`, which DNS lists, and has waited for `waitedMs`. */
  function stepWith(
    peers: Readonly<Record<number, ProbeResult>>,
    { waitedMs = 3_000, isListed = true, expectedReplicas = 1, hasMetCluster = false } = {},
    own: Partial<FormationSettings> = {},
  ): string {
    const settings: FormationSettings = {
      name: 'app',
      address: at(5),
      isDynamic: true,
      expectedReplicas,
      maxVoters: 5,
      isDurable: false,
      ...own,
    };
    let nowMs = 0;
    const listed = [...Object.keys(peers).map(Number), ...(isListed ? [5] : [])].map(at);
    const table = new PeerTable({
      settings,
      nowMs: () => nowMs,
      announce: () => announcement(5),
      environment: {
        lookUp: (onDone) => onDone(listed),
        probe: ({ host }, _request, onDone) => onDone(peers[Number(host.split('.')[3])]!),
      },
    });
    table.lookUp(0);
    for (const { address } of table.sightings) table.probe(address, 0);
    if (hasMetCluster) table.clusterHeardMs = nowMs;
    nowMs = waitedMs;
    const step = firstStep({ id: 5, settings, table, nowMs });
    return step.kind === 'wait' ? step.reason : step.kind;
  }
  const cluster = { id: 'c', replaces: [] };

  it.each<[string, ...Parameters<typeof stepWith>]>([
    ['bootstrap', { 6: announcement(6), 7: 'vacant' }],
    ['10.0.0.7:7400 refuses connections', { 7: 'refused' }, { waitedMs: 19_000 }],
    ['bootstrap', { 6: announcement(6), 7: 'refused' }, { waitedMs: 20_000 }],
    ['refuses', { 6: announcement(6), 7: 'refused' }, { waitedMs: 9_000, expectedReplicas: 3 }],
    ['1 of 3 expected', { 7: 'refused' }, { waitedMs: 600_000, expectedReplicas: 3 }],
    ['bootstrap', { 4: announcement(4, { name: 'another application' }) }],
    ['may not be in DNS yet', {}, { waitedMs: 2_900 }],
    ['publishNotReadyAddresses', {}, { isListed: false }],
    ['bootstrap', { 6: announcement(6) }, { isListed: false }],
    ['10.0.0.4:7400 is next to bootstrap', { 4: announcement(4) }],
    ['10.0.0.9:7400 does not answer', { 6: announcement(6, { peers: [at(9)] }), 9: 'silent' }],
    ['10.0.0.9:7400 does not answer', { 6: announcement(6, { peers: [at(9)] }) }],
    ['does not answer', { 6: 'silent' }, { waitedMs: 60_000 }],
    ['1 of 3 expected', { 6: 'silent' }, { waitedMs: 60_000, expectedReplicas: 3 }],
    ['bootstrap', { 6: 'silent', 7: announcement(7) }, { waitedMs: 10_000, expectedReplicas: 3 }],
    ['has no leader', { 6: announcement(6, { cluster }) }],
    ['join', { 6: announcement(6, { cluster, leader: at(6) }), 7: 'denied' }],
    ['denied', { 6: 'denied' }],
    ['bootstrap', { 6: 'denied', 7: announcement(7) }, { waitedMs: 10_000, expectedReplicas: 3 }],
    ['1 of 3 expected', { 6: 'denied' }, { waitedMs: 30_000, expectedReplicas: 3 }],
    ['denied', { 6: 'denied' }, { waitedMs: 60_000, expectedReplicas: 3 }],
    ['denied', { 6: 'denied', 7: 'denied', 8: announcement(8) }, { expectedReplicas: 3 }],
  ])('decides "%s" (%#)', (expected, peers, situation) => {
    const step = stepWith(peers, situation);
    expect(expected === 'bootstrap' ? step === expected : step.includes(expected), step).toBe(true);
  });

  it.for<[string, Partial<FormationSettings>]>([
    ['2 of 3 expected replicas found; a new cluster needs 3', {}],
    ['^bootstrap$', { isRestored: true }],
    ['^bootstrap$', { hasWitness: true }],
  ])('decides "%s" with empty disks, while one of three is down', ([expected, own]) => {
    const situation = { waitedMs: 3_600_000, expectedReplicas: 3 };
    for (const third of ['silent', 'refused', 'vacant'] as const) {
      const step = stepWith({ 6: announcement(6), 7: third }, situation, {
        isDurable: true,
        ...own,
      });
      expect(step).toMatch(new RegExp(expected));
    }
  });

  it.for<[string, number, Partial<FormationSettings>]>([
    ['To start without any data', 3_600_000, { isDurable: true }],
    ['may be restarting', 9_000, { isDurable: true, isRestored: true }],
    ['^bootstrap$', 10_000, { isDurable: true, isRestored: true }],
    ['^bootstrap$', 10_000, { isDurable: true, hasWitness: true }],
    ['^bootstrap$', 10_000, { isDurable: false }],
  ])(
    'decides "%s" %d ms after the survivor of a cluster has stopped',
    ([expected, waitedMs, own]) => {
      const situation = { waitedMs, expectedReplicas: 3, hasMetCluster: true };
      const peers = { 6: announcement(6), 7: 'vacant' } as const;
      expect(stepWith(peers, situation, own)).toMatch(new RegExp(expected));
    },
  );
});

describe('the replica file', () => {
  const record = {
    id: 7,
    cluster: { id: '3f2a9c01d4e7b655', replaces: [] },
    start: 'joins',
  } as const;
  const VERSION_1 =
    '{"version":1,"name":"shop","id":7,"cluster":{"id":"3f2a9c01d4e7b655","replaces":[]},"start":"joins"}\n';

  function directoryWith(name: string, text: string): string {
    const directory = temporaryDirectory(onTestFinished);
    writeFileSync(join(directory, name), text);
    return directory;
  }

  it('is written in format 1, and only by one replica', async () => {
    const directory = temporaryDirectory(onTestFinished);
    await writeReplicaFile(directory, 'shop', record, 'create');
    await expect(
      writeReplicaFile(directory, 'shop', { ...record, id: 8 }, 'create'),
    ).rejects.toThrow('another replica uses this directory');
    expect(readFileSync(join(directory, 'replica.json'), 'utf8')).toBe(VERSION_1);
  });

  it.each([VERSION_1, `\uFEFF${VERSION_1.replace('\n', '\r\n')}`])('is read (%#)', async (text) => {
    expect(await readReplicaFile(directoryWith('replica.json', text), 'shop')).toEqual(record);
  });

  it.each([
    ['replica.json', VERSION_1.slice(0, 40), 'is damaged'],
    ['replica.json', 'null', 'is damaged'],
    ['replica.json', VERSION_1.replace('shop', 'blog'), 'belongs to "blog", not to "shop"'],
    ['replica.json', '{"version":2}', 'needs a newer release'],
    ['log-0000000000000001.seg', '', 'has a log but no replica.json'],
  ])('refuses %s (%#)', async (name, text, message) => {
    await expect(readReplicaFile(directoryWith(name, text), 'shop')).rejects.toMatchObject({
      code: 'DATA_DIR_FAILED',
      message: expect.stringContaining(message) as string,
    });
  });
});

describe('a search for the cluster', () => {
  it.each([
    [5, 25],
    [16, 13],
    [60, 10],
  ])('among %d replicas probes each %d times in 10 s', (count, expected) => {
    let [nowMs, probes] = [0, 0];
    const table = new PeerTable({
      settings: { name: announcement(1).name, address: at(100) },
      nowMs: () => nowMs,
      announce: () => announcement(100),
      environment: {
        lookUp: (onDone) => onDone(Array.from({ length: count }, (_, i) => at(i + 1))),
        probe({ host }, _request, onDone) {
          probes += 1;
          onDone(announcement(Number(host.split('.')[3])));
        },
      },
    });
    for (; nowMs < 10_000; nowMs += 50) table.search(400);
    expect([probes / count, table.announcements.length]).toEqual([expected, count]);
  });

  it('starts later only in a large cluster whose voters can still elect a leader', () => {
    const delayMs = (count: number, lost: number): number => {
      const peers = Array.from({ length: count }, (_, i) => ({
        nodeId: i + 1,
        connected: i >= lost,
      }));
      return searchDelayMsOf({
        peers,
        raft: { id: 100, membership: { voters: [1, 2, 3] } },
      } as never);
    };
    expect([delayMs(4, 1), delayMs(30, 1), delayMs(30, 2)]).toEqual([400, 2_000, 400]);
  });
});

import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { SmallDisk, titled, whyNoMounts } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { PeerVitals } from '../../src/shared/detection/vitals.ts';
import {
  diskOutageOf,
  isLeftBehind,
  lacksWorkingDisks,
} from '../../src/shared/repair/stuck-disks.ts';
import { bank, deposit } from '../embedding/accounts.ts';
import { counter, counterOn, site } from '../groups/hosts.ts';

const SUM = { sumOf: 'all' } as const;
const LARGE = { ...deposit('a'), note: 'x'.repeat(10_000) };
const POLL = { timeout: 20_000, interval: 20 };
const obstacle = whyNoMounts();

function smallDisk(directory: string): SmallDisk {
  mkdirSync(directory);
  const disk = new SmallDisk(directory, 4 * 1024 * 1024);
  onTestFinished(() => disk.remove());
  return disk;
}

it('a hung disk takes its node out of service only if the others commit without it', () => {
  const peer = (flushPendingMs: number, ageMs = 50) => ({ vitals: { flushPendingMs }, ageMs });
  const isOut = (ownMs: number, ...peers: object[]): boolean =>
    isLeftBehind({ flushPendingMs: ownMs }, [0, 1, 2], (id) => peers[id] as PeerVitals | undefined);
  expect(isOut(5000, peer(0), peer(3))).toBe(true);
  expect(isOut(4000, peer(0), peer(3))).toBe(false);
  expect(isOut(60_000, peer(0), peer(4000))).toBe(false);
  expect(isOut(60_000, peer(0), peer(0, 30_000))).toBe(false);
});

describe.skipIf(obstacle)(titled('a full disk', obstacle), () => {
  it('makes a leader hand over and wait, also at its next start', async () => {
    const { startAll, start, directory } = await bank(3);
    const disks = [1, 2, 3].map((id) => smallDisk(join(directory, `${id}`)));
    const [full, other] = await startAll();
    const disk = disks[full.id - 1]!;
    const causes: unknown[] = [];
    full.cluster.on('repair', (repair) => causes.push(repair?.cause));
    disk.fill();
    await other!.cluster.propose(LARGE);
    await expect
      .poll(() => full.cluster.leadership, POLL)
      .toMatchObject({ role: 'follower', isServing: false });
    await other!.cluster.propose(LARGE);
    disk.empty();
    expect(await full.cluster.propose(LARGE)).toBe(3);
    await expect.poll(() => causes, POLL).toEqual(['diskFull', undefined]);

    disk.fill();
    await other!.cluster.propose(LARGE);
    await expect.poll(() => causes.at(-1), POLL).toBe('diskFull');
    await full.cluster.stop();
    disk.fill();
    await expect(start(full.id, { selfRepair: false })).rejects.toThrow('ENOSPC');
    expect(
      readdirSync(join(directory, `${full.id}`)).filter((name) => name.includes('lock')),
    ).toEqual([]);
    const lines: string[] = [];
    const starting = start(full.id, { onEvent: (line) => lines.push(line) });
    await expect.poll(() => lines[0], POLL).toContain('the disk is full');
    disk.empty();
    expect(await (await starting).cluster.read(SUM)).toBe(4);
    expect(full.failures).toEqual([]);
  });

  it("is reported by a follower that has no room for the leader's snapshot", async () => {
    const retention = { snapshotAfterBytes: 50_000, entriesKept: 0, segmentBytes: 8192 };
    const { start, directory } = await bank(3, { more: { retention } });
    const disk = smallDisk(join(directory, '3'));
    const [first, , third] = await Promise.all([start(1), start(2), start(3)]);
    await third.cluster.readBarrier();
    await third.cluster.stop();
    for (let at = 0; at < 30; at += 1) await first.cluster.propose(deposit(`${at}`.repeat(10_000)));
    disk.resize(128 * 1024);
    const { cluster } = await start(3);
    await expect.poll(() => cluster.status.repair?.cause, POLL).toBe('diskFull');
    disk.resize(4 * 1024 * 1024);
    expect(await cluster.read(SUM)).toBe(30);
    await expect.poll(() => cluster.status.repair, POLL).toBeUndefined();
  });

  it("is not caused by the node's own log", async () => {
    const retention = { segmentBytes: 64 * 1024 };
    const { start, directory } = await bank(1, { more: { retention, selfRepair: false } });
    smallDisk(join(directory, '1'));
    const { cluster } = await start(1);
    for (let at = 0; at < 1_000; at += 1) await cluster.propose(LARGE);
    expect(await cluster.read(SUM)).toBe(1_000);
  });

  it('of a majority is known to the node that has space', async () => {
    const { startAll, directory } = await bank(3);
    const disks = [1, 2, 3].map((id) => smallDisk(join(directory, `${id}`)));
    const [{ cluster, id }] = await startAll();
    const others = disks.toSpliced(id - 1, 1);
    for (const disk of others) disk.fill();
    const writing = cluster.propose(LARGE, { timeoutMs: 60_000 });
    await expect.poll(() => diskOutageOf(cluster.status), POLL).toContain('no majority can write');
    others[0]!.empty();
    expect(await writing).toBe(1);
    await expect.poll(() => diskOutageOf(cluster.status), POLL).toBeUndefined();
  });

  it("leaves no trace in an idle group's status", async () => {
    const { start, directory } = await site(3, { stateMachineFor: counter, retention: {} });
    const disks = [1, 2, 3].map((id) => smallDisk(join(directory, `${id}`)));
    const hosts = await Promise.all([1, 2, 3].map((id) => start(id)));
    const groups = await Promise.all(hosts.map((host) => counterOn(host, 'g')));
    await Promise.all(groups.map((group) => group.readBarrier()));
    const lacking = () => groups.filter(({ status }) => lacksWorkingDisks(status)).length;
    for (const disk of disks) disk.fill();
    const writes = Promise.all(Array.from({ length: 500 }, () => groups[0]!.propose(1)));
    await expect.poll(lacking, POLL).toBeGreaterThan(0);
    for (const disk of disks) disk.empty();
    await writes;
    await expect.poll(lacking, POLL).toBe(0);
  });

  it('holds the writes of a group on a single node, but does not block its stop', async () => {
    const { start, directory } = await site(1, { stateMachineFor: counter, retention: {} });
    const disk = smallDisk(join(directory, '1'));
    const host = await start(1);
    const group = await counterOn(host, 'g');
    const fillAndWrite = async () => {
      await group.readBarrier();
      disk.fill();
      const writes = Promise.allSettled(Array.from({ length: 500 }, () => group.propose(1)));
      await expect.poll(() => group.status.repair?.cause, POLL).toBe('diskFull');
      return { writes };
    };
    const { writes } = await fillAndWrite();
    disk.empty();
    await writes;
    expect(await group.read(undefined)).toBe(500);
    await expect.poll(() => group.status.repair, POLL).toBeUndefined();
    await fillAndWrite();
    await host.stop();
  });
});

import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterHost } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { counter, counterOn, site } from './hosts.ts';

const PATIENTLY = { timeout: 30_000 };

const isFounded = (directory: string): boolean =>
  readdirSync(directory)
    .filter((name) => /\.(seg|state)$/.test(name))
    .some((name) =>
      /"alone".*"isFounded":true/s.test(readFileSync(join(directory, name), 'latin1')),
    );

async function count(host: ClusterHost, name: string, times: number): Promise<void> {
  const group = await counterOn(host, name);
  for (let done = 0; done < times; done += 50) {
    await Promise.all(Array.from({ length: 50 }, () => group.propose(1)));
  }
}

describe('hosts that lose data', { timeout: 60_000 }, () => {
  it("repair a group's damaged snapshot, but never bootstrap a lost group again", async () => {
    const { directory, start } = await site(3);
    const [one, , three] = await Promise.all([start(1), start(2), start(3)]);
    await one.group('shared');
    await count(three, 'shared', 300);
    await three.group('alone', undefined, { nodes: [3] });
    await count(three, 'alone', 50);
    const snapshots = join(directory, '3', 'groups', '1');
    const newest = () => readdirSync(snapshots).findLast((name) => name.endsWith('.state'));
    await expect.poll(newest, PATIENTLY).toBeDefined();
    await three.stop();

    writeFileSync(join(snapshots, newest()!), 'not a snapshot');
    const repaired = await start(3);
    expect(await (await counterOn(repaired, 'shared')).read(undefined)).toBe(300);
    expect(await (await counterOn(repaired, 'alone')).read(undefined)).toBe(50);
    await expect.poll(() => isFounded(join(directory, '1')), PATIENTLY).toBe(true);
    await repaired.stop();

    rmSync(join(directory, '3'), { recursive: true });
    const wiped = await start(3);
    expect(wiped.missingCopy).toBeDefined();
    // The lost group must not keep the node from being ready.
    await expect.poll(() => wiped.missingCopy, { ...PATIENTLY, interval: 1 }).toBeUndefined();
    expect(newest()).toBeDefined();
    expect(await (await counterOn(wiped, 'shared')).read(undefined)).toBe(300);
    const lost = await counterOn(wiped, 'alone');
    await expect.poll(() => lost.status.repair?.phase, PATIENTLY).toBe('blocked');
    expect(lost.status.repair?.message).toMatch(/disks, or recreate only this group/);
  });

  it('bootstrap only with all voters', async () => {
    const lines: string[] = [];
    const onEvent = (line: string): void => void lines.push(line);
    const { start } = await site(3, { stateMachineFor: counter, onEvent });
    const [one] = await Promise.all([start(1), start(2)]);
    await expect.poll(() => lines.join(), PATIENTLY).toContain('first election waits for node 3');
    expect(lines.join()).not.toContain('holds history');
    await start(3);
    expect(await (await counterOn(one, 'first')).propose(1)).toBe(1);
  });

  it('refuse to start on damage with selfRepair off', async () => {
    const { directory, start } = await site(3, { selfRepair: false });
    await (await start(1)).stop();
    writeFileSync(join(directory, '1', 'log-0000000000000001.seg'), 'x'.repeat(5000));
    await expect(start(1)).rejects.toMatchObject({ code: 'corruptSegment' });
  });
});

import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { counter, site } from '../groups/hosts.ts';
import { temporaryDirectory } from '../support.ts';
import { bank, deposit } from './accounts.ts';

const SUM = { sumOf: 'all' } as const;
const STALE = { consistency: 'stale' } as const;

describe('after a restart', () => {
  it('start resolves with the state that the node had, also without a quorum', async () => {
    const { startAll, start } = await bank(3);
    const branches = await startAll();
    const [{ cluster, id }] = branches;
    const large = { ...deposit('a'), note: 'x'.repeat(10_000) };
    await Promise.all(Array.from({ length: 500 }, () => cluster.propose(large)));
    await Promise.all(branches.map((branch) => branch.cluster.stop()));
    const again = await start(id);
    expect(again.accounts.balances.get('a')).toBe(500);
    expect(await again.cluster.read(SUM, STALE)).toBe(500);
  });

  it('a stale read waits while a crash has left the last entries in doubt', async () => {
    // The leader must not step down before it has appended the last entry.
    const { startAll, start } = await bank(3, { more: { timing: { electionTicksMin: 2_000 } } });
    const [first, second, third] = await startAll();
    await third!.cluster.stop();
    await first.cluster.propose(deposit('a'));
    await second!.cluster.stop();
    // The node cannot distinguish this entry from one that it applied just before a crash.
    const unanswered = first.cluster.propose(deposit('a')).catch(() => undefined);
    const { appliedIndex } = first.cluster;
    await expect.poll(() => first.cluster.status.raft.lastIndex).toBeGreaterThan(appliedIndex);
    await first.cluster.stop();
    await unanswered;

    const { cluster } = await start(first.id);
    const timedOut = cluster.read(SUM, { ...STALE, timeoutMs: 50 });
    await expect(timedOut).rejects.toMatchObject({ code: 'TIMED_OUT' });
    const read = cluster.read(SUM, STALE);
    await start(second!.id);
    expect(await read).toBe(2);
  });

  it('a lone node has all that it acknowledged before a crash', async () => {
    const { start } = await bank(1);
    const [live, crashed] = [temporaryDirectory(), join(temporaryDirectory(), 'copy')];
    const { cluster } = await start(1, { dataDir: live });
    for (let i = 0; i < 5; i++) await cluster.propose(deposit('a'));
    // The commit index of the last entry is not on the disk yet.
    const filter = (path: string): boolean => !/^lock|\.tmp$/.test(basename(path));
    cpSync(live, crashed, { recursive: true, filter });
    await cluster.stop();
    const again = await start(1, { dataDir: crashed });
    expect(again.accounts.balances.get('a')).toBe(5);
    // It was elected during the replay, before the caller could listen.
    expect(await once(again.cluster, 'leadership')).toMatchObject([{ role: 'leader' }]);
  });

  it('a directory with commands and a snapshot of format 1 opens completely', async () => {
    const dataDir = temporaryDirectory();
    cpSync(new URL('testdata/format-1', import.meta.url), dataDir, { recursive: true });
    const { start } = await bank(1);
    const { accounts } = await start(1, {
      dataDir,
      peers: [{ id: 1, host: '127.0.0.1', port: 0 }],
    });
    expect(Object.fromEntries(accounts.balances)).toEqual({ a: 75, é: 75, 'in term': 7 });
  });

  it('a group has its state when it is opened', async () => {
    const { start } = await site(1, { retention: {} });
    const host = await start(1);
    const group = await host.group('orders', counter());
    await Promise.all(Array.from({ length: 300 }, () => group.propose(1)));
    await host.stop();
    const machine = counter();
    await (await start(1)).group('orders', machine);
    expect(machine.query?.(undefined)).toBe(300);
  });
});

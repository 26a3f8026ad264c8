import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterError } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { Accounts, bank, deposit, type Branch } from '../embedding/accounts.ts';
import { counter, site } from '../groups/hosts.ts';
import { damage, filesIn, fileWith, keptIn } from './files.ts';

const SUM = { sumOf: 'all' } as const;
const OFTEN = { retention: { snapshotAfterBytes: 1000, entriesKept: 0 } };
const POLL = { timeout: 20_000, interval: 20 };

async function depositUntil({ cluster }: Branch, isDone: () => boolean): Promise<void> {
  while (!isDone()) await cluster.propose(deposit('a'));
}

describe('a node whose state differs from the majority', () => {
  it('hands over, keeps that state, and serves the state of the majority', async () => {
    const { startAll, directory } = await bank(3, { more: { onDivergence: () => undefined } });
    const [wrong, right] = await startAll();
    const causes: unknown[] = [];
    wrong.cluster.on('repair', (repair) => causes.push(repair?.cause));
    wrong.accounts.balances.set('a', 1000);
    await right!.cluster.propose(deposit('a'));
    await expect.poll(() => wrong.cluster.status.repairs?.diverged, POLL).toBe(1);
    expect(await wrong.cluster.read(SUM)).toBe(1);
    expect(await wrong.cluster.propose(deposit('a'))).toBe(2);
    await expect.poll(() => causes.at(-1), POLL).toBeUndefined();
    expect([wrong.failures, wrong.cluster.leadership.role]).toEqual([[], 'follower']);
    const dataDir = join(directory, `${wrong.id}`);
    expect(keptIn(dataDir)).toEqual(['note.txt', expect.stringMatching(/^snapshot-/)]);
    const [kept] = filesIn(join(dataDir, 'damaged'), '.state');
    expect(readFileSync(join(dataDir, 'damaged', kept!), 'latin1')).toContain('["a",1001]');
  });

  it('stops when that happens repeatedly', async () => {
    class Wrong extends Accounts {
      override apply(...given: Parameters<Accounts['apply']>): number {
        return super.apply(...given) + 1;
      }
    }
    const { startAll } = await bank(3, {
      createAccounts: (id) => (id === 2 ? new Wrong() : new Accounts()),
      more: { onDivergence: () => undefined },
    });
    const branches = await startAll();
    const wrong = branches.find(({ id }) => id === 2)!;
    const right = branches.find(({ id }) => id !== 2)!;
    // Its own commands are in flight before, during and after each snapshot that it receives.
    const outcomes = new Set<unknown>();
    while (wrong.failures.length === 0) {
      wrong.cluster.propose(deposit('a')).catch(({ code }: ClusterError) => outcomes.add(code));
      await right.cluster.propose(deposit('a'));
    }
    expect(outcomes).toContain('OUTCOME_UNKNOWN');
    expect(wrong.failures).toMatchObject([{ code: 'DIVERGED' }]);
    expect(wrong.cluster.status.repairs?.diverged).toBe(3);
  });

  it('is rebuilt in a named group', async () => {
    const machines: ReturnType<typeof counter>[] = [];
    const { start, directory } = await site(3, {});
    const hosts = await Promise.all([1, 2, 3].map((id) => start(id)));
    const groups = await Promise.all(
      hosts.map((host, at) => host.group('g', (machines[at] = counter()))),
    );
    for (const group of groups) group.on('divergence', () => undefined);
    await Promise.all(groups.map((group) => group.readBarrier()));
    machines[2]!.apply(1000, undefined as never);
    await groups[0]!.propose(1);
    await expect.poll(() => groups[2]!.status.repairs?.diverged, POLL).toBe(1);
    expect(await groups[2]!.read(undefined)).toBe(1);
    expect(keptIn(join(directory, '3'))).toContainEqual(expect.stringMatching(/^groups\/1\/snap/));
  });
});

describe('a snapshot that turns out damaged while it is restored', () => {
  async function damaged(count: number) {
    const setup = await bank(count, { more: OFTEN });
    const branches = await setup.startAll();
    const dataDir = join(setup.directory, '1');
    await branches[0].cluster.propose(deposit('marked'));
    await depositUntil(branches[0], () => filesIn(dataDir, '.state').length > 0);
    const sum = await branches[0].cluster.read(SUM);
    await Promise.all(branches.map(({ cluster }) => cluster.stop()));
    const path = fileWith(dataDir, '.state', 'marked')!;
    damage(path, 'marked');
    return { ...setup, dataDir, path, sum };
  }

  it("is replaced by a peer's, also when the peers start later", async () => {
    const { start, dataDir, sum } = await damaged(3);
    await expect(start(1, { selfRepair: false })).rejects.toThrow('is damaged at offset');
    const { cluster } = await start(1);
    expect(cluster.status.repair).toMatchObject({ cause: 'damage', phase: 'waiting' });
    const read = cluster.read(SUM, { consistency: 'stale' });
    await Promise.all([start(2), start(3)]);
    expect(await read).toBeGreaterThan(0);
    expect(await cluster.read(SUM)).toBe(sum);
    expect(keptIn(dataDir)).toEqual(['note.txt', expect.stringMatching(/^snapshot-/)]);
    await cluster.stop();
    expect(await (await start(1, { selfRepair: false })).cluster.read(SUM)).toBe(sum);
  });

  it('keeps a single node from starting, and nothing is changed', async () => {
    const { start, dataDir, path } = await damaged(1);
    const before = readFileSync(path);
    await expect(start(1)).rejects.toThrow(/is damaged at offset.*bellwether recover/);
    expect([readFileSync(path).equals(before), keptIn(dataDir)]).toEqual([true, []]);
  });
});

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Divergence } from '@bellwether/cluster';
import { Accounts, bank, deposit } from './accounts.ts';

/** Periodically credits an extra cent, which does not show in that deposit's result. */
class Generous extends Accounts {
  override apply(...[command, context]: Parameters<Accounts['apply']>): number {
    const result = super.apply(command, context);
    if (this.applied === 40) this.balances.set('hidden', 0.01);
    return result;
  }
}

class Random extends Accounts {
  override apply(...[command, context]: Parameters<Accounts['apply']>): number {
    const result = super.apply(command, context);
    return this.applied === 7 ? Math.random() : result;
  }
}

class Wrong extends Accounts {
  override apply(...[command, context]: Parameters<Accounts['apply']>): number {
    const result = super.apply(command, context);
    return this.applied >= 7 ? result + 1 : result;
  }
}

describe('diverging state machines', () => {
  it('are detected by their results: without self-repair the minority stops and names the command', async () => {
    vi.stubEnv('NODE_ENV', 'production');
    onTestFinished(() => void vi.unstubAllEnvs());
    const found: Divergence[] = [];
    const { startAll, signal } = await bank(3, {
      createAccounts: (id) => (id === 2 ? new Wrong() : new Accounts()),
      more: { selfRepair: false, onDivergence: (divergence) => found.push(divergence) },
    });
    const branches = await startAll();
    const wrong = branches.find(({ id }) => id === 2)!;
    const right = branches.find(({ id }) => id !== 2)!;
    for (let i = 0; i < 12; i++) await right.cluster.propose(deposit('a'));
    const index = right.cluster.appliedIndex - 5;
    await signal.until(() => wrong.failures.length === 1);
    expect(wrong.failures[0]).toMatchObject({
      code: 'DIVERGED',
      message: expect.stringMatching(
        new RegExp(`^the command at index ${index} had a different result on node 2 than on nodes`),
      ) as string,
    });
    const outvoted = found.find(({ verdict }) => verdict === 'outvoted');
    expect(outvoted).toMatchObject({ index, kind: 'result' });
    expect(new Set(outvoted?.differing)).toEqual(new Set([1, 3]));
    expect(await right.cluster.propose(deposit('a'))).toBe(13);
  });

  it('that all differ are reported by all nodes, which keep running until one is chosen', async () => {
    const found: [number, Divergence][] = [];
    const { start, signal } = await bank(3, { createAccounts: () => new Random() });
    const branches = await Promise.all(
      [1, 2, 3].map((id) =>
        start(id, {
          onDivergence: (divergence) => {
            found.push([id, divergence]);
            signal.changed();
          },
        }),
      ),
    );
    for (let i = 0; i < 12; i++) await branches[0]!.cluster.propose(deposit('a'));
    const index = branches[0]!.cluster.appliedIndex - 5;
    await signal.until(() => new Set(found.map(([id]) => id)).size === 3);
    for (const [, divergence] of found) {
      expect(divergence).toMatchObject({ index, kind: 'result', verdict: 'undecided' });
    }
    expect(await branches[0]!.cluster.propose(deposit('a'))).toBe(13);
    const { cluster } = branches[0]!;
    expect(cluster.status.divergence).toMatchObject({ index, waitsFor: 'operator' });
    await expect(cluster.keepReplica(9)).rejects.toThrow('node 9 is not a member');
    expect(await cluster.keepReplica(2)).toEqual({ copied: [1, 3], pending: [] });
    const areEqual = () => branches.every((it) => it.cluster.status.divergence === undefined);
    await expect.poll(areEqual, { timeout: 10_000 }).toBe(true);
    await expect(cluster.keepReplica(2)).rejects.toThrow('not known to differ');
    expect(await cluster.propose(deposit('a'))).toBe(14);
  });

  it('are detected by their digest, if that is enabled', async () => {
    const { startAll, signal } = await bank(3, {
      createAccounts: (id) => (id === 3 ? new Generous() : new Accounts()),
      more: { compareReplicas: 'state', selfRepair: false, onDivergence: () => undefined },
    });
    const branches = await startAll();
    const generous = branches.find(({ id }) => id === 3)!;
    const right = branches.find(({ id }) => id !== 3)!;
    for (let i = 0; i < 80; i++) await right.cluster.propose(deposit('a'));
    await signal.until(() => generous.failures.length === 1);
    expect(generous.failures[0]?.message).toMatch(
      /^the state after index 64 differs between node 3 and nodes?/,
    );
  });

  it('cause a process warning if there is no listener', async () => {
    const { startAll } = await bank(3, { createAccounts: () => new Random() });
    const warned = new Promise<Error>((resolve) => process.once('warning', resolve));
    const [leader] = await startAll();
    for (let i = 0; i < 8; i++) await leader.cluster.propose(deposit('a'));
    const warning = await warned;
    expect(warning.name).toBe('ReplicaDivergenceWarning');
    expect(warning.message).toMatch(/the state machine is not deterministic/);
  });
});

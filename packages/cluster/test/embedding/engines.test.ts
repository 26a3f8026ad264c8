import { describe, expect, it } from 'vitest';
import type { DatabaseFacts } from '../../src/library/database-facts.ts';
import { Accounts, bank, type Branch, deposit } from './accounts.ts';

const PATIENT = { timeout: 30_000, interval: 100 };

/**
 * Stands in for a database, in which every result is a whole pass. A deposit to 'contents' or
 * 'outcomes' depends on the engine that first executed it, as if the state were on disk.
 */
class Versioned extends Accounts {
  readonly databaseFacts: DatabaseFacts;
  readonly #version: number;
  readonly #executed: Map<number, number>;

  constructor(version: number, executed: Map<number, number>) {
    super();
    this.#version = version;
    this.#executed = executed;
    this.databaseFacts = {
      problem: () => undefined,
      bytes: () => 0,
      schema: () => undefined,
      isImporting: () => false,
      engine: () => `Engine ${version}`,
      describeCheck: (sum) => ({
        subject: 'table accounts',
        contents: sum as number,
        outcomes: this.query({ account: 'outcomes' }),
        place: { pass: this.applied, step: 0, isLast: true },
      }),
    };
  }

  override apply(...[command, context]: Parameters<Accounts['apply']>): number {
    const version = this.#executed.get(context.index) ?? this.#version;
    this.#executed.set(context.index, version);
    super.apply(deposit(command.to, command.to === 'check' ? 0 : version), context);
    return this.query({ sumOf: 'all' });
  }
}

const sumsOf = (all: readonly Branch[]) =>
  Promise.all(all.map(({ cluster }) => cluster.read({ sumOf: 'all' })));

/** Causes a comparison, and returns what the replicas wait for. */
async function waitsOf(all: readonly Branch[]) {
  await all[0]!.cluster.propose(deposit('check'));
  return [...new Set(all.map(({ cluster }) => cluster.status.divergence?.waitsFor))];
}

describe('replicas with different engines', { timeout: 90_000 }, () => {
  it('copy once after an upgrade, but wait for an operator if outcomes differ', async () => {
    let version = 1;
    const executed = [1, 2, 3].map(() => new Map<number, number>());
    const { start } = await bank(3, {
      createAccounts: (id) => new Versioned(version, executed[id - 1]!),
      more: { checkSnapshots: false, onDivergence: () => undefined },
    });
    const all: Branch[] = await Promise.all([1, 2, 3].map((id) => start(id)));
    const restart = async (id: number): Promise<void> => {
      await all[id - 1]!.cluster.stop();
      all[id - 1] = await start(id);
    };
    const sums = () => sumsOf(all);
    const copies = () => all.reduce((sum, it) => sum + it.cluster.status.repairs!.diverged, 0);
    const waits = () => waitsOf(all);
    version = 2;
    for (const id of [1, 2]) {
      await restart(id);
      await all[0]!.cluster.propose(deposit('contents'));
      await sums();
      await expect.poll(waits, PATIENT).toEqual(['upgrade']);
    }
    expect([await sums(), copies()]).toEqual([[4, 3, 2], 0]);
    const message = () => all[0]!.cluster.status.divergence?.message;
    await expect.poll(message, PATIENT).toContain('(Engine 2 on nodes 1, 2; Engine 1 on node 3)');
    await restart(3);
    await expect.poll(waits, PATIENT).toEqual([undefined]);
    expect([new Set(await sums()).size, copies()]).toEqual([1, 2]);

    version = 3;
    await restart(3);
    await all[2]!.cluster.propose(deposit('outcomes'));
    await expect.poll(waits, PATIENT).toEqual(['operator']);
    expect(message()).toMatch(/another outcome.*node 3 \(then Engine 3\)/);
    version = 2;
    await restart(3);
    await all[1]!.cluster.stop();
    expect(await all[0]!.cluster.keepReplica(3)).toEqual({ copied: [1], pending: [2] });
    all[1] = await start(2);
    await expect.poll(waits, PATIENT).toEqual([undefined]);
    for (const { cluster } of all) expect(await cluster.read({ account: 'outcomes' })).toBe(3);
  });

  it('include learners, which exchange no hashes with each other while all agree', async () => {
    const versions = [1, 1, 1, 1, 1];
    const executed = versions.map(() => new Map<number, number>());
    const { start, peers } = await bank(5, {
      createAccounts: (id) => new Versioned(versions[id - 1]!, executed[id - 1]!),
      more: { checkSnapshots: false, onDivergence: () => undefined },
    });
    const all = await Promise.all(peers.map(({ id }) => start(id)));
    for (const peer of peers.slice(3)) await all[0]!.cluster.addNode({ ...peer, role: 'learner' });
    await expect
      .poll(() => all[4]!.cluster.status.raft.membership.learners, PATIENT)
      .toEqual([4, 5]);
    const upgrade = async (id: number): Promise<void> => {
      await all[id - 1]!.cluster.stop();
      versions[id - 1]! += 1;
      all[id - 1] = await start(id);
    };

    await upgrade(5);
    await all[0]!.cluster.propose(deposit('contents'));
    await expect.poll(() => waitsOf(all), PATIENT).toEqual(['upgrade']);
    for (const id of [4, 3, 2, 1]) await upgrade(id);
    await expect.poll(() => waitsOf(all), PATIENT).toEqual([undefined]);
    expect(await sumsOf(all)).toEqual([1, 1, 1, 1, 1]);

    await upgrade(5);
    await all[0]!.cluster.propose(deposit('outcomes'));
    await expect.poll(() => waitsOf(all), PATIENT).toEqual(['operator']);
    expect(await all[3]!.cluster.keepReplica(5)).toEqual({ copied: [1, 2, 3, 4], pending: [] });
    expect(await sumsOf(all)).toEqual([4, 4, 4, 4, 4]);
  });
});

import type { ClusterHost, StateMachine } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { counter, site } from '../groups/hosts.ts';
import { Accounts, bank, deposit, type Command } from './accounts.ts';

/** Version 2 adds moves. */
class WithMoves extends Accounts {
  readonly version = 2;

  requiredVersion({ kind }: Command): number {
    return kind === 'move' ? 2 : 1;
  }
}

const MOVE: Command = { kind: 'move', from: 'a', to: 'b', amount: 1 };
const PATIENTLY = { timeout: 15_000 };
const upgraded = () => ({ stateMachine: new WithMoves() });

describe('the version of a state machine', { timeout: 60_000 }, () => {
  it('keeps a new command from old nodes through a rolling deployment', async () => {
    const { startAll, start } = await bank(3);
    const nodes = [...(await startAll())];
    const upgrade = async (at: number): Promise<void> => {
      await nodes[at]!.cluster.stop();
      nodes[at] = await start(nodes[at]!.id, upgraded());
    };
    await upgrade(0);
    const { cluster } = nodes[0]!;
    await cluster.propose(deposit('a', 5));
    const refusal = { code: 'VERSION_NOT_SUPPORTED', indeterminate: false, retryable: true };
    await expect(cluster.propose(MOVE)).rejects.toMatchObject(refusal);

    await upgrade(1);
    await nodes[2]!.cluster.stop();
    await expect
      .poll(() => cluster.propose(MOVE).catch(String), PATIENTLY)
      .toContain(`but node ${nodes[2]!.id} has version 1. Propose`);
    await upgrade(2);
    await expect.poll(() => cluster.lowestVersion, PATIENTLY).toBe(2);
    expect(await cluster.propose(MOVE)).toBe(1);
    for (const node of nodes) expect(await node.cluster.read({ account: 'b' })).toBe(1);
  });

  it('holds the first commands of a new cluster, in order, until the members have reported', async () => {
    const { start, peers } = await bank(3, { createAccounts: () => new WithMoves() });
    const [first] = await Promise.all(peers.map(({ id }) => start(id)));
    const commands = [deposit('a'), MOVE, deposit('b', 10)];
    const results = await Promise.all(commands.map((it) => first!.cluster.propose(it)));
    expect(results).toEqual([1, 1, 11]);
  });

  it('counts the commands that it holds against the limits, and fails them at a stop', async () => {
    const { start } = await bank(3, { more: { limits: { proposalsMax: 2 } } });
    const { cluster } = await start(1, upgraded());
    const held = Promise.allSettled([cluster.propose(MOVE), cluster.propose(deposit('a'))]);
    await expect(cluster.propose(MOVE)).rejects.toMatchObject({ code: 'OVERLOADED' });
    await expect(cluster.untilRoom({ timeoutMs: 1 })).rejects.toMatchObject({ code: 'TIMED_OUT' });
    await cluster.stop();
    const failed = { reason: { code: 'STOPPED', indeterminate: false } };
    expect(await held).toMatchObject([failed, failed]);
  });

  it('stays when a member is added that has not started yet', async () => {
    const { start } = await bank(1);
    const { cluster } = await start(1, upgraded());
    await cluster.propose(deposit('a', 2));
    await cluster.propose(MOVE);
    const learner = { id: 2, host: '127.0.0.1', port: (await bank(1)).peers[0]!.port };
    const { members } = await cluster.addNode({ ...learner, role: 'learner' });
    expect(members.map((it) => it.stateMachineVersion)).toEqual([2, 2]);
  });

  it.each(['log', 'snapshot'])('stops a rollback that the %s is too new for', async (where) => {
    const retention = { snapshotAfterBytes: 2_000, entriesKept: 0, segmentBytes: 16_384 };
    const { start } = await bank(1, { more: where === 'snapshot' ? { retention } : {} });
    const { cluster } = await start(1, upgraded());
    await cluster.propose(deposit('a'));
    await cluster.propose(MOVE);
    const needsSnapshot = () => where === 'snapshot' && cluster.status.raft.firstIndex === 1;
    while (needsSnapshot()) {
      await Promise.all(Array.from({ length: 50 }, () => cluster.propose(deposit('a'))));
    }
    await cluster.stop();
    const call = where === 'log' ? 'apply()' : 'restore()';
    const error: unknown = await start(1).catch(String);
    expect(error).toContain(`can't run ${call}`);
    expect(error).toContain('version 2 of the state machine is needed, and this is version 1');
    expect(await (await start(1, upgraded())).cluster.read({ account: 'b' })).toBe(1);
  });

  it('is not read from a state machine without requiredVersion', async () => {
    const { start } = await bank(1);
    const stateMachine = Object.assign(new Accounts(), { version: 7 });
    const { cluster } = await start(1, { stateMachine });
    await cluster.propose(deposit('a'));
    expect(cluster.lowestVersion).toBe(1);
  });

  it('must cover what requiredVersion returns', async () => {
    const { start } = await bank(1);
    const without = Object.assign(new Accounts(), { requiredVersion: () => 2 });
    await expect(start(1, { stateMachine: without })).rejects.toThrow('requires a version');
    const { cluster } = await start(1, { stateMachine: Object.assign(without, { version: 1 }) });
    await expect(cluster.propose(MOVE)).rejects.toMatchObject({ code: 'BAD_COMMAND' });
  });

  it('is kept for each group', async () => {
    const next = (): StateMachine<number, number, undefined, number> => ({
      ...counter(),
      version: 2,
      requiredVersion: (amount) => (amount > 1 ? 2 : 1),
    });
    const open = (host: ClusterHost) => host.group('orders', next());
    const { start } = await site(2, {});
    const [one, two] = await Promise.all([start(1), start(2)]);
    const [group] = await Promise.all([open(one), two.group('orders', counter())]);
    await expect(group.propose(2)).rejects.toThrow('node 2 has version 1');
    await two.stop();
    await open(await start(2));
    await expect.poll(() => group.lowestVersion, PATIENTLY).toBe(2);
    expect(await group.propose(2)).toBe(2);
  });
});

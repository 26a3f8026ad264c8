import { describe, expect, it } from 'vitest';
import { counter, counterOn, site } from '../groups/hosts.ts';
import { bank, deposit } from './accounts.ts';

describe('requestTimeoutMs', () => {
  it('ends each call that has no timeout of its own while there is no quorum', async () => {
    const { start } = await bank(3, { more: { requestTimeoutMs: 30 } });
    const { cluster } = await start(1);
    const patient = cluster.propose(deposit('b'), { timeoutMs: Infinity });
    const timedOut = { code: 'TIMED_OUT', message: expect.stringContaining('30 ms') as string };
    await expect(cluster.propose(deposit('a'))).rejects.toMatchObject(timedOut);
    await expect(cluster.read({ sumOf: 'all' })).rejects.toMatchObject(timedOut);
    await expect(cluster.readBarrier()).rejects.toMatchObject(timedOut);
    await expect(cluster.removeNode(3)).rejects.toMatchObject(timedOut);
    await Promise.all([start(2), start(3)]);
    expect(await patient).toBe(1);
  });

  it('applies to a host and to its groups', async () => {
    const { start, peers } = await site(2, { stateMachineFor: counter, requestTimeoutMs: 30 });
    const one = await start(1);
    const timedOut = { code: 'TIMED_OUT' };
    await expect(counterOn(one, 'a')).rejects.toMatchObject(timedOut);
    await expect(one.removeGroup('b')).rejects.toMatchObject(timedOut);
    await expect(one.addNode({ ...peers[0]!, priority: 2 })).rejects.toMatchObject(timedOut);
    const two = await start(2);
    const group = await one.group<number>('a', undefined, { timeoutMs: Infinity });
    await two.stop();
    await expect(group.propose(1)).rejects.toMatchObject(timedOut);
  });
});

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { bank, deposit, type Branch } from '../embedding/accounts.ts';

const PATIENTLY = { timeout: 20_000 };
const SLOW = { timeout: 60_000 };

/** Three nodes that have grown from `firstId`, which has then stopped and lost its data. */
async function grownWithoutFirst(firstId: number) {
  const { start, peers, directory } = await bank(3);
  const alone = { peers: peers.filter(({ id }) => id === firstId) };
  const first = await start(firstId, alone);
  await first.cluster.propose(deposit('a', 7));
  const added: Branch[] = [];
  let running = added;
  for (const peer of peers.filter(({ id }) => id !== firstId)) {
    added.push(await start(peer.id, { start: 'joins' }));
    await first.cluster.addNode(peer);
  }
  await expect
    .poll(() => first.cluster.status.raft.membership, PATIENTLY)
    .toMatchObject({ voters: [1, 2, 3], votersOutgoing: [] });
  const warns = [first, ...added].map(({ cluster }) => cluster.status.history?.mayStartAlone);
  expect(warns).toEqual([true, undefined, undefined]);
  await first.cluster.stop();
  await added[0]!.cluster.propose(deposit('a'));
  const wipe = (): void => rmSync(join(directory, `${firstId}`), { recursive: true, force: true });
  wipe();
  const stopAdded = () => Promise.all(running.map(({ cluster }) => cluster.stop()));
  const startAdded = async () =>
    (running = await Promise.all(added.map(({ id }) => start(id, { start: 'joins' }))));
  return { start, alone, stopAdded, startAdded, wipe };
}

it('the first node of a grown cluster repairs its lost disk, although it lists no peer', async () => {
  const { start, alone } = await grownWithoutFirst(1);
  // However busy the machine is, it is dialled before its first election timeout.
  const { cluster } = await start(1, { ...alone, timing: { electionTicksMin: 10_000 } });
  expect(await cluster.propose(deposit('a'))).toBe(9);
});

// Node 3 is dialled out of turn: it would normally dial the others.
it.each([1, 3])('first node %d, alone with a write, stops when dialled', SLOW, async (id) => {
  const { start, alone, stopAdded, startAdded, wipe } = await grownWithoutFirst(id);
  await stopAdded();
  const events: string[] = [];
  const { cluster } = await start(id, { ...alone, onEvent: (text) => void events.push(text) });
  expect(await cluster.propose(deposit('a'))).toBe(1);

  const others = await startAdded();
  await expect.poll(() => events.join(), PATIENTLY).toContain('move its data directory away');
  expect([cluster.leadership.isServing, cluster.failure]).toEqual([false, undefined]);
  expect(await others[0]!.cluster.propose(deposit('a'))).toBe(9);

  await cluster.stop();
  wipe();
  expect(await (await start(id)).cluster.propose(deposit('a'))).toBe(10);
});

it('a first node that is restarted with such a write keeps it', SLOW, async () => {
  const { start, alone, stopAdded, startAdded } = await grownWithoutFirst(1);
  await stopAdded();
  const lone = await start(1, alone);
  await lone.cluster.propose(deposit('a', 3));
  await lone.cluster.stop();

  await startAdded();
  const events: string[] = [];
  const { cluster } = await start(1, { ...alone, onEvent: (text) => void events.push(text) });
  await expect.poll(() => events.join(), PATIENTLY).toContain('move its data directory away');
  await Promise.all([cluster.stop(), stopAdded()]);
  expect(await (await start(1, alone)).cluster.propose(deposit('a'))).toBe(4);
});

it.each([1, 3])(
  'first node %d, alone without data, rejoins at its next start',
  SLOW,
  async (id) => {
    const { start, alone, stopAdded, startAdded } = await grownWithoutFirst(id);
    await stopAdded();
    const lone = await start(id, alone);
    await lone.cluster.readBarrier();

    const [other] = await startAdded();
    await expect.poll(() => lone.failures.length, PATIENTLY).toBe(1);
    expect(lone.failures[0]).toMatchObject({
      code: 'CONSENSUS_FAILED',
      message: expect.stringContaining('rejoins that cluster when it starts again'),
      cause: { code: 'SPLIT_CLUSTER' },
    });
    await other!.cluster.readBarrier();
    const history = other!.cluster.status.history?.id;
    await stopAdded();

    // It has learned of its cluster, so it no longer depends on being dialled in time.
    const { cluster } = await start(id, alone);
    await expect.poll(() => cluster.status.repair?.phase, PATIENTLY).toBe('blocked');
    expect(cluster.status.repair?.message).toContain('none has dialled it');
    expect(cluster.status.history?.id).toBe(history);
    await startAdded();
    expect(await cluster.propose(deposit('a'))).toBe(9);
  },
);

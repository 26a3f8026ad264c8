import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { bank, deposit } from '../embedding/accounts.ts';

const PATIENTLY = { timeout: 20_000 };
const SLOW = { timeout: 60_000 };

/** Three nodes that have grown from `firstId`, which has then stopped and lost its data. */
async function grownWithoutFirst(firstId: number) {
  const { start, peers, directory } = await bank(3);
  const alone = { peers: peers.filter(({ id }) => id === firstId) };
  const first = await start(firstId, alone);
  await first.cluster.propose(deposit('a', 7));
  const added = [];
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
  return { start, alone, added, wipe };
}

it('the first node of a grown cluster repairs its lost disk, although it lists no peer', async () => {
  const { start, alone } = await grownWithoutFirst(1);
  const { cluster } = await start(1, alone);
  expect(await cluster.propose(deposit('a'))).toBe(9);
});

// Node 3 is dialled out of turn: it would normally dial the others.
it.each([1, 3])('first node %d, alone again, stops when its cluster dials it', SLOW, async (id) => {
  const { start, alone, added, wipe } = await grownWithoutFirst(id);
  await Promise.all(added.map(({ cluster }) => cluster.stop()));
  const events: string[] = [];
  const { cluster } = await start(id, { ...alone, onEvent: (text) => void events.push(text) });
  expect(await cluster.propose(deposit('a'))).toBe(1);

  const others = await Promise.all(added.map((it) => start(it.id, { start: 'joins' })));
  await expect.poll(() => cluster.leadership.isServing, PATIENTLY).toBe(false);
  expect(events.join()).toContain('move its data directory away');
  expect(await others[0]!.cluster.propose(deposit('a'))).toBe(9);

  await cluster.stop();
  wipe();
  expect(await (await start(id)).cluster.propose(deposit('a'))).toBe(10);
});

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { bank, deposit } from '../embedding/accounts.ts';

it('the first node of a grown cluster repairs its lost disk, although it lists no peer', async () => {
  const { start, peers, directory } = await bank(3);
  const alone = { peers: peers.slice(0, 1) };
  const first = await start(1, alone);
  await first.cluster.propose(deposit('a', 7));
  const added = [];
  for (const peer of peers.slice(1)) {
    added.push(await start(peer.id, { start: 'joins' }));
    await first.cluster.addNode(peer);
  }
  await expect
    .poll(() => first.cluster.status.raft.membership, { timeout: 20_000 })
    .toMatchObject({ voters: [1, 2, 3], votersOutgoing: [] });
  await first.cluster.stop();
  await added[0]!.cluster.propose(deposit('a'));
  rmSync(join(directory, '1'), { recursive: true });
  const { cluster } = await start(1, alone);
  expect(await cluster.propose(deposit('a'))).toBe(9);
});

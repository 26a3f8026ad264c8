import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { countOf, fill, layOutThree, NOTES, PATIENT } from '../node/support.ts';

it('a first replica that has started alone again, with empty tables, rejoins', async () => {
  const { start, peers, directory, dataDirOf } = await layOutThree();
  const failures: Error[] = [];
  const dataLogDir = join(directory, 'log-1');
  const onFatal = (error: Error): void => void failures.push(error);
  const alone = { peers: peers.slice(0, 1), migrations: [NOTES], dataLogDir, onFatal };
  const startAdded = () => Promise.all([2, 3].map((id) => start(id, { start: 'joins' })));

  const first = await start(1, alone);
  await first.run(fill('notes', 5));
  const joining = startAdded();
  for (const peer of peers.slice(1)) await first.cluster.addNode(peer);
  const added = await joining;
  await expect
    .poll(() => first.cluster.status.raft.membership, PATIENT)
    .toMatchObject({ voters: [1, 2, 3], votersOutgoing: [] });
  await Promise.all([first, ...added].map((db) => db.close()));
  for (const path of [dataDirOf(1), dataLogDir]) rmSync(path, { recursive: true });

  expect(await countOf(await start(1, alone))).toBe(0);
  await startAdded();
  await expect.poll(() => failures, PATIENT).toMatchObject([{ cause: { code: 'SPLIT_CLUSTER' } }]);
  expect(await countOf(await start(1, alone))).toBe(5);
}, 60_000);

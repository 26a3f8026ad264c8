import { OpCode } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import {
  Barrier,
  ChildrenCache,
  DoubleBarrier,
  GroupMembership,
  LeaderElection,
  Lock,
  NodeCache,
  Queue,
  SharedValue,
} from '../../src/recipes/index.ts';
import { settle } from '../support/fake-world.ts';
import { client, tree, useTree, world } from '../support/one-tree.ts';

useTree();

/** Checks that no watch remains, in the client or on the server. */
async function expectNoWatches(): Promise<void> {
  await world.advance(100);
  expect(client.watchCount).toBe(0);
  expect(tree.watched).toEqual([]);
}

describe('no watch is left behind by', () => {
  it('repeated failed attempts to acquire a lock', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    await world.advance(1);
    const before = client.watchCount;
    for (let i = 0; i < 5; i++) {
      const waiting = new Lock(client, '/lock').acquire({ timeoutMs: 20 });
      waiting.catch(() => undefined);
      await world.advance(100);
      await expect(waiting).rejects.toMatchObject({ code: 'operationTimeout' });
    }
    expect(client.watchCount).toBe(before);
    await hold.release();
    await expectNoWatches();
  });

  it('a lock that was held', async () => {
    await new Lock(client, '/lock').use(() => undefined);
    await expectNoWatches();
  });

  it('reading the members of a group', async () => {
    const group = new GroupMembership(client, '/group');
    const ann = await group.join('ann');
    await settle();
    const before = client.watchCount;
    for (let i = 0; i < 3; i++) expect([...(await group.members()).keys()]).toEqual(['ann']);
    await settle();
    expect(client.watchCount).toBe(before);
    await ann.close();
    await expectNoWatches();
  });

  it('closed caches, whether or not the znode exists', async () => {
    await client.create('/node');
    const caches = [
      new NodeCache(client, '/node'),
      new NodeCache(client, '/missing'),
      new ChildrenCache(client, '/node'),
      new ChildrenCache(client, '/missing'),
    ];
    await Promise.all(caches.map(({ ready }) => ready));
    expect(client.watchCount).toBeGreaterThanOrEqual(3);
    for (const cache of caches) cache.close();
    await expectNoWatches();
  });

  it('following a value or an election for a while', async () => {
    for await (const _value of new SharedValue(client, '/value').changes()) break;
    for await (const _leader of new LeaderElection(client, '/leader').observe()) break;
    await expectNoWatches();
  });

  it('aborted waits on a barrier or a queue', async () => {
    await client.create('/barrier');
    const options = { timeoutMs: 20 };
    const waiting = [
      new Barrier(client, '/barrier').wait(options),
      new DoubleBarrier(client, '/double', 2).enter(options),
      new Queue(client, '/queue').take(options),
    ];
    for (const each of waiting) each.catch(() => undefined);
    await world.advance(200);
    for (const each of waiting) {
      await expect(each).rejects.toMatchObject({ code: 'operationTimeout' });
    }
    await expectNoWatches();
    expect(tree.childrenOf('/double')).toEqual([]);
  });
});

it('a cache reads again if its data became stale during the read', async () => {
  await client.create('/group');
  await client.create('/group/a', '1');
  // The event arrives together with the reply, before the caller has seen the reply.
  let isDue = true;
  tree.afterExecution = ({ opCode }) => {
    if (opCode === OpCode.getChildren2 && isDue) {
      isDue = false;
      queueMicrotask(() => tree.put('/group/b'));
    }
    return 'answer';
  };
  const cache = new ChildrenCache(client, '/group');
  await cache.ready;
  await world.advance(100);
  expect([...cache.current!.keys()].toSorted()).toEqual(['a', 'b']);
  cache.close();
});

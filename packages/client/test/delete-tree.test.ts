import { ErrorCode, OpCode } from '@bellwether/protocol';
import { expect, it } from 'vitest';
import { client, server, tree, useTree, world } from './support/one-tree.ts';

useTree();

/** Creates a hundred znodes with twenty children each. */
function grow(): void {
  tree.put('/tree');
  for (let branch = 0; branch < 100; branch++) {
    tree.put(`/tree/${branch}`);
    for (let leaf = 0; leaf < 20; leaf++) tree.put(`/tree/${branch}/${leaf}`);
  }
}

it('deletes a tree of any size with a bounded number of concurrent requests', async () => {
  grow();
  let most = 0;
  tree.afterExecution = () => {
    most = Math.max(most, client.pendingRequests);
    return 'answer';
  };
  await client.deleteTree('/tree');
  expect(tree.has('/tree')).toBe(false);
  expect(most).toBeGreaterThan(100);
  expect(most).toBeLessThanOrEqual(500);
});

it('also deletes znodes that are created during the deletion', async () => {
  grow();
  let isDue = true;
  tree.afterExecution = ({ opCode }) => {
    if (opCode === OpCode.delete && isDue) {
      isDue = false;
      tree.put('/tree/0/late');
      // A znode that disappears before its turn is not an error.
      tree.remove('/tree/99');
    }
    return 'answer';
  };
  const deleting = client.deleteTree('/tree');
  await world.advance(10);
  await deleting;
  expect(isDue).toBe(false);
  expect(tree.has('/tree')).toBe(false);
});

it('lists a large znode once, does not list its leaves, and reports progress', async () => {
  tree.put('/wide');
  for (let leaf = 0; leaf < 2_500; leaf++) tree.put(`/wide/${leaf}`);
  const told: number[] = [];
  server.received.length = 0;
  await client.deleteTree('/wide', { onProgress: (deleted) => told.push(deleted) });
  expect(server.opCodes.filter((opCode) => opCode !== OpCode.delete)).toEqual([
    OpCode.getChildren2,
  ]);
  expect(told).toEqual([1_000, 2_000, 2_501]);
});

it('deletes a tree despite connection losses', async () => {
  grow();
  let answers = 0;
  tree.afterExecution = () => (++answers % 700 === 0 ? 'close' : 'answer');
  const deleting = client.deleteTree('/tree');
  await world.advance(20_000);
  await deleting;
  expect(tree.has('/tree')).toBe(false);
});

it('stops sending requests after a server error or an abort', async () => {
  grow();
  const { react } = server;
  server.react = (received) =>
    received.opCode === OpCode.delete ? { error: ErrorCode.noAuth } : react(received);
  await expect(client.deleteTree('/tree')).rejects.toMatchObject({ code: 'noAuth' });
  server.received.length = 0;
  await world.advance(100);
  expect(server.opCodes).toEqual([]);
  server.react = react;
  const controller = new AbortController();
  const deleting = client.deleteTree('/tree', {
    signal: controller.signal,
    onProgress: () => controller.abort(),
  });
  await expect(deleting).rejects.toMatchObject({ code: 'aborted' });
  expect(tree.has('/tree')).toBe(true);
});

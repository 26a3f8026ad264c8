import { OpCode } from '@bellwether/protocol';
import { expect, it } from 'vitest';
import { PriorityQueue, Queue } from '../../src/recipes/index.ts';
import { Backlog } from '../../src/recipes/support/backlog.ts';
import type { Received } from '../support/fake-server.ts';
import { client, server, tree, useTree, world } from '../support/one-tree.ts';

useTree();

const ITEMS = 1_500;
const entry = (i: number): string => `entry-100-${String(i).padStart(10, '0')}`;

/** Fills the queue, and makes listing it slow, as it is for a long queue. */
async function fill(queue: Queue | PriorityQueue): Promise<void> {
  await queue.put('0');
  for (let i = 1; i < ITEMS; i++) tree.put(`/queue/entries/${entry(i)}`);
  server.received.length = 0;
  tree.afterExecution = (received) => {
    if (isList(received)) world.stall(20);
    return 'answer';
  };
}

const isList = ({ opCode, body }: Received): boolean =>
  opCode === OpCode.getChildren2 && Buffer.from(body).includes('/queue/entries');

it('a long queue is listed once for many items', () => {
  let nowMs = 1_000;
  const backlog = new Backlog(() => nowMs);
  const names = Array.from({ length: 50_000 }, (_, i) => entry(i));
  const startedMs = nowMs;
  nowMs += 100;
  expect(backlog.fill(names.toReversed(), 0, startedMs)).toEqual(names.slice(0, 10_000));
  expect(backlog.next(2, new Set())).toEqual(names.slice(0, 2));
  backlog.drop(names[0]!);
  expect(backlog.next(2, new Set([names[1]!]))).toEqual(names.slice(2, 4));
  nowMs += 999;
  expect(backlog.next(1, new Set())).toHaveLength(1);
  nowMs += 1;
  expect(backlog.next(1, new Set())).toEqual([]);
});

it('examines one more item for each claimed one, so that a free item is found', () => {
  const backlog = new Backlog(() => 0);
  const names = Array.from({ length: 30_000 }, (_, i) => entry(i));
  expect(backlog.fill(names, 15_000, 0)).toEqual(names.slice(0, 25_000));
});

it('a long queue delivers in order, skips completed items, and redelivers released ones', async () => {
  const queue = new Queue(client, '/queue');
  await fill(queue);
  const first = await queue.take();
  // Another consumer has completed the next items.
  for (let i = 1; i < 40; i++) tree.remove(`/queue/entries/${entry(i)}`);
  const second = await queue.take();
  await first.release();
  const again = await queue.take();
  expect(again.data.toString()).toBe('0');
  await again.complete();
  await second.complete();
  expect(tree.childrenOf('/queue/entries')[0]).toBe(entry(41));
  expect(server.received.filter(isList)).toHaveLength(1);
});

it('concurrent takers share one listing of a long queue', async () => {
  const queue = new Queue(client, '/queue');
  await fill(queue);
  const items = await Promise.all(Array.from({ length: 20 }, () => queue.take()));
  expect(new Set(items.map(({ fencingToken }) => fencingToken)).size).toBe(20);
  expect(server.received.filter(isList)).toHaveLength(1);
  await Promise.all(items.map((item) => item.complete()));
  expect(tree.childrenOf('/queue/entries')).toHaveLength(ITEMS - 20);
});

it('a short queue never skips a higher-priority item', async () => {
  const queue = new PriorityQueue(client, '/queue');
  for (const text of ['a', 'b', 'c']) await queue.put(text);
  await (await queue.take()).complete();
  await queue.put('now', { priority: 1 });
  const item = await queue.take();
  expect(item.data.toString()).toBe('now');
  await item.complete();
});

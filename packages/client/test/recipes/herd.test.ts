import { OpCode, sortContenders } from '@bellwether/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import {
  LeaderElection,
  Lock,
  Queue,
  ReadWriteLock,
  Semaphore,
  type Hold,
} from '../../src/recipes/index.ts';
import { settle } from '../support/fake-world.ts';
import { client, server, tree, useTree, world } from '../support/one-tree.ts';

/*
 * Measures the load on the server when one of a hundred waiters leaves or acquires the lock, as the
 * total number of requests and events.
 */

const WAITING = 100;

useTree();

let events = 0;

beforeEach(() => {
  events = 0;
  const send = server.sendEvent.bind(server);
  server.sendEvent = (type, path) => {
    events++;
    send(type, path);
  };
});

interface Waiting {
  readonly controllers: readonly AbortController[];
  readonly holds: Promise<Hold>[];
}

async function standInLine(acquire: (signal: AbortSignal) => Promise<Hold>): Promise<Waiting> {
  const controllers = Array.from({ length: WAITING }, () => new AbortController());
  const holds = controllers.map(({ signal }) => acquire(signal));
  for (const hold of holds) hold.catch(() => undefined);
  await world.advance(1_000);
  events = 0;
  server.received.length = 0;
  return { controllers, holds };
}

async function leaveAll({ controllers, holds }: Waiting): Promise<void> {
  for (const controller of controllers.toReversed()) controller.abort();
  await settle();
  const outcomes = await Promise.allSettled(holds);
  for (const outcome of outcomes) {
    if (outcome.status === 'fulfilled') await outcome.value.release();
  }
  await world.advance(1_000);
}

const lines = {
  Lock: (signal, id = '') => new Lock(client, '/line', { id }).acquire({ signal }),
  LeaderElection: (signal, id = '') =>
    new LeaderElection(client, '/line', { id }).campaign({ signal }),
  'ReadWriteLock, writers': (signal, id = '') =>
    new ReadWriteLock(client, '/line', { id }).acquireWrite({ signal }),
} satisfies Record<string, (signal: AbortSignal, id?: string) => Promise<Hold>>;

describe.each(Object.entries(lines))('%s', (_name, acquire) => {
  it('wakes one waiter when the holder leaves', async () => {
    const waiting = await standInLine(acquire);
    await (await waiting.holds[0]!).release();
    await world.advance(100);
    // Events: the holder's own watch and its successor's. Requests: the delete, then one listing.
    expect(events).toBeLessThanOrEqual(2);
    expect(server.received.length).toBeLessThanOrEqual(4);
    expect((await waiting.holds[1]!).isHeld).toBe(true);
    await leaveAll(waiting);
  });

  it('wakes one waiter when a contender in the middle leaves', async () => {
    // Contenders with different ids do not share their places.
    let count = 0;
    const waiting = await standInLine((signal) => acquire(signal, `${(count += 1)}`));
    waiting.controllers[50]!.abort();
    await world.advance(100);
    expect(events).toBe(1);
    // It removes its watches and its znode; the successor lists the queue and watches the
    // predecessor.
    expect(server.received.length).toBeLessThanOrEqual(6);
    await leaveAll(waiting);
    expect(tree.childrenOf('/line')).toEqual([]);
  });
});

it('a burst of contenders shares its listings', async () => {
  const lock = new Lock(client, '/line');
  const holder = await lock.acquire();
  server.received.length = 0;
  const calls = Array.from({ length: WAITING }, () => lock.use(() => undefined));
  await world.advance(1_000);
  const lists = server.received.filter(({ opCode }) => opCode === OpCode.getChildren2);
  expect(lists.length).toBeLessThanOrEqual(3);
  await holder.release();
  await world.advance(1_000);
  await Promise.all(calls);
});

it('callers that give up leave the front of the line to the next ones of their client', async () => {
  const waiting = await standInLine(lines.Lock);
  const front = () => sortContenders(tree.childrenOf('/line')).slice(0, 2);
  const before = front();
  for (const controller of waiting.controllers.slice(1, 50)) controller.abort();
  await world.advance(100);
  expect([front(), tree.childrenOf('/line').length]).toEqual([before, WAITING - 49]);
  await (await waiting.holds[0]!).release();
  await world.advance(100);
  expect((await waiting.holds[50]!).path).toBe(`/line/${before[1]!.name}`);
  await leaveAll(waiting);
  expect(tree.childrenOf('/line')).toEqual([]);
});

it('readers waiting for a writer wake together, and each reads once', async () => {
  const lock = new ReadWriteLock(client, '/line');
  const writer = await lock.acquireWrite();
  const waiting = await standInLine((signal) => lock.acquireRead({ signal }));
  await writer.release();
  await world.advance(100);
  // One event per path: the client dispatches it to all its waiters.
  expect(events).toBe(1);
  expect(server.received.length).toBeLessThanOrEqual(1 + 2 * WAITING);
  await leaveAll(waiting);
});

it('only the first waiter reads when a lease is released', async () => {
  const semaphore = new Semaphore(client, '/line', 2);
  const waiting = await standInLine((signal) => semaphore.acquire({ signal }));
  await (await waiting.holds[0]!).release();
  await world.advance(100);
  expect((await waiting.holds[2]!).isHeld).toBe(true);
  // The third gets the lease and passes its turn to the fourth, which creates its znode and checks.
  expect(server.received.length).toBeLessThanOrEqual(20);
  await leaveAll(waiting);
});

it('waiters of one client take the free leases under one turn of the lock', async () => {
  const semaphore = new Semaphore(client, '/line', 40);
  const holds: Hold[] = [];
  const waiting = await standInLine(async (signal) => {
    const hold = await semaphore.acquire({ signal });
    holds.push(hold);
    return hold;
  });
  const tokens = holds.map(({ fencingToken }) => fencingToken);
  // No deletion of a place at the lock lies between the leases.
  expect([tokens.length, Math.max(...tokens) - Math.min(...tokens)]).toEqual([40, 39]);
  await leaveAll(waiting);
  expect([tree.childrenOf('/line/locks'), tree.childrenOf('/line/leases')]).toEqual([[], []]);
});

it('simultaneous tries get as many leases as are free', async () => {
  const semaphore = new Semaphore(client, '/line', 5);
  const tries = Promise.all(Array.from({ length: 8 }, () => semaphore.tryAcquire()));
  await world.advance(1_000);
  const holds = await tries;
  expect(holds.map(Boolean)).toEqual([true, true, true, true, true, false, false, false]);
  for (const hold of holds) await hold?.release();
  expect([tree.childrenOf('/line/locks'), tree.childrenOf('/line/leases')]).toEqual([[], []]);
});

it('a try does not wait behind a frozen caller, although leases are free', async () => {
  const frozen = new Lock(client, '/line/locks', { layout: 'curator' }).acquire();
  await world.advance(100);
  const outcomes: unknown[] = [];
  void new Semaphore(client, '/line', 5).tryAcquire().then((hold) => outcomes.push(hold));
  await world.advance(1_000);
  expect([outcomes, tree.childrenOf('/line/locks').length]).toEqual([[undefined], 1]);
  await (await frozen).release();
});

it('only the first consumer reads when an item is added', async () => {
  const queue = new Queue(client, '/queue');
  const controllers = Array.from({ length: WAITING }, () => new AbortController());
  const taking = controllers.map(({ signal }) => queue.take({ signal }));
  for (const take of taking) take.catch(() => undefined);
  await world.advance(1_000);
  server.received.length = 0;
  await queue.put('item');
  await world.advance(100);
  expect(server.received.length).toBeLessThanOrEqual(16);
  const lists = server.received.filter(({ opCode }) => opCode === OpCode.getChildren2);
  expect(lists.length).toBeLessThanOrEqual(6);
  for (const controller of controllers.toReversed()) controller.abort();
  const items = await Promise.allSettled(taking);
  const taken = items.filter((item) => item.status === 'fulfilled');
  expect(taken).toHaveLength(1);
  await taken[0]!.value.release();
  await world.advance(1_000);
});

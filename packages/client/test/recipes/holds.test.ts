import { ErrorCode, OpCode, writeMultiResponse, type JuteWriter } from '@bellwether/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { Client } from '../../src/client.ts';
import { nameOf } from '../../src/paths.ts';
import {
  Counter,
  LeaderElection,
  Lock,
  PersistentEphemeral,
  PriorityQueue,
  Queue,
  ServiceRegistry,
} from '../../src/recipes/index.ts';
import type { Received } from '../support/fake-server.ts';
import { client, loseAnswerOf, server, tree, useTree, world } from '../support/one-tree.ts';

useTree();

describe('an uncontended lock', () => {
  beforeEach(async () => {
    await client.create('/lock', '');
    server.received.length = 0;
  });

  it('lists the contenders without waiting for the reply to its create', async () => {
    tree.afterExecution = () => 'ignore';
    const acquiring = new Lock(client, '/lock').acquire();
    await world.advance(1);
    expect(server.opCodes).toEqual([OpCode.create2, OpCode.getChildren2]);
    tree.afterExecution = () => 'answer';
    server.disconnect();
    await world.advance(1_000);
    expect(tree.childrenOf('/lock')).toEqual([nameOf((await acquiring).path)]);
  });

  it('is held before its znode is watched, and lost if the znode was deleted meanwhile', async () => {
    const { react } = server;
    server.react = (received) => {
      if (received.opCode !== OpCode.exists) return react(received);
      server.react = react;
      tree.remove(`/lock/${tree.childrenOf('/lock')[0]}`);
      return react(received);
    };
    const hold = await new Lock(client, '/lock').acquire();
    await world.advance(1);
    expect(hold.loss?.message).toBe(`${hold.path}: its znode was deleted`);
  });

  it('is released with one request and leaves no watch', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    await world.advance(1);
    expect(tree.watched).toEqual([hold.path]);
    await hold.release();
    await world.advance(1);
    const { create2, getChildren2, exists } = OpCode;
    expect(server.opCodes).toEqual([create2, getChildren2, exists, OpCode.delete]);
    expect(tree.watched).toEqual([]);
  });
});

describe('a holder', () => {
  it('stops when its session may have expired, even if its server still responds', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    // A partitioned server: it answers reads, but not writes.
    const isWrite = ({ opCode }: Received): boolean => opCode === OpCode.multi;
    tree.afterExecution = (received) => (isWrite(received) ? 'ignore' : 'answer');
    await world.advance(8_000);
    expect(client.state).toBe('connected');
    expect(hold.isHeld).toBe(true);
    await world.advance(1_000);
    expect(client.state).toBe('connected');
    expect(hold.signal.aborted).toBe(true);
    expect(hold.isHeld).toBe(false);
  });

  it('is signalled before its session can expire, and no other client holds the lock until then', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    tree.afterExecution = ({ opCode }) => (opCode === OpCode.multi ? 'ignore' : 'answer');
    await world.advance(client.sessionSafeUntilMs - world.nowMs() - 900);
    expect(hold.signal.aborted).toBe(false);
    await world.advance(100);
    expect(hold.signal.aborted).toBe(true);
    // The quorum is back and the session survives, which must not shorten the time to stop.
    tree.afterExecution = () => 'answer';
    server.disconnect();
    await world.advance(700);
    expect(client.sessionSafeUntilMs).toBeGreaterThan(world.nowMs() + 5_000);
    expect(hold.isHeld).toBe(true);
    expect(tree.has(hold.path)).toBe(true);
    await world.advance(200);
    expect(hold.isHeld).toBe(false);
    expect(tree.has(hold.path)).toBe(false);
  });

  it('is valid until its session may expire, and for longer after each confirmation', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    await world.advance(30_000);
    const validForMs = client.sessionSafeUntilMs - world.nowMs();
    expect(hold.validForMs).toBe(validForMs);
    expect(validForMs).toBeGreaterThan(3_000);
    tree.afterExecution = ({ opCode }) => (opCode === OpCode.multi ? 'ignore' : 'answer');
    await world.advance(validForMs - 1);
    expect([hold.isHeld, hold.validForMs]).toEqual([true, 1]);
    await world.advance(1);
    expect([hold.isHeld, hold.validForMs]).toEqual([false, 0]);
  });

  it('is not valid for longer once it has been told to stop, even if the session survives', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    tree.afterExecution = ({ opCode }) => (opCode === OpCode.multi ? 'ignore' : 'answer');
    await world.advance(hold.validForMs - 800);
    expect(hold.signal.aborted).toBe(true);
    tree.afterExecution = () => 'answer';
    server.disconnect();
    await world.advance(700);
    expect(client.sessionSafeUntilMs).toBeGreaterThan(world.nowMs() + 5_000);
    expect(hold.validForMs).toBe(100);
  });

  it('is not valid from the start of its release', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    const released = hold.release();
    expect(hold.validForMs).toBe(0);
    await released;
  });

  it('gets an aborted signal with the first reason if it accesses the signal late', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    tree.afterExecution = ({ opCode }) => (opCode === OpCode.multi ? 'ignore' : 'answer');
    await world.advance(client.sessionSafeUntilMs - world.nowMs() + 1);
    expect(hold.loss?.message).toBe(`${hold.path}: the session may have expired`);
    const { signal } = hold;
    const message = `${hold.path}: the session may expire soon`;
    expect(signal.aborted).toBe(true);
    expect(signal.reason).toMatchObject({ code: 'lost', message });
    expect(hold.signal).toBe(signal);
  });

  it('has its signal aborted synchronously by release', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    const heard: boolean[] = [];
    hold.signal.addEventListener('abort', () => heard.push(hold.isHeld));
    const released = hold.release();
    expect(heard).toEqual([false]);
    await released;
  });

  it('keeps holding while a quorum responds, even when idle', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    await world.advance(100_000);
    expect(hold.isHeld).toBe(true);
    await hold.release();
  });

  it('has a confirmed session after a long wait', async () => {
    const first = await new Lock(client, '/lock').acquire();
    const second = new Lock(client, '/lock').acquire();
    await world.advance(30_000);
    await first.release();
    expect((await second).isHeld).toBe(true);
    await (await second).release();
  });

  it('can be released from its own abort listener, once, without affecting the next hold', async () => {
    const hold = await new Lock(client, '/lock').acquire();
    hold.signal.addEventListener('abort', () => void hold.release());
    await hold.release();
    expect(server.opCodes.filter((opCode) => opCode === OpCode.delete)).toHaveLength(1);
    const next = await new Lock(client, '/lock').acquire();
    await world.advance(30_000);
    expect(next.isHeld).toBe(true);
    await next.release();
  });

  it("does not delete the next holder's znode after its own is deleted, regardless of listeners", async () => {
    const hold = await new Lock(client, '/lock').acquire();
    hold.signal.addEventListener('abort', () => void hold.release());
    const { path } = hold;
    await world.advance(10);
    tree.remove(path);
    tree.put(path, 0x99);
    await world.advance(10);
    expect(hold.signal.aborted).toBe(true);
    expect(tree.has(path)).toBe(true);
  });

  it("of an item stops when its claim is deleted, and leaves the next consumer's claim alone", async () => {
    const queue = new Queue(client, '/queue');
    await queue.put('x');
    const item = (await queue.tryTake())!;
    await world.advance(10);
    const mark = `/queue/taken/${tree.childrenOf('/queue/taken')[0]}`;
    tree.remove(mark);
    tree.put(mark, 0x99);
    await world.advance(10);
    expect(item.signal.aborted).toBe(true);
    await item.release();
    expect(tree.has(mark)).toBe(true);
    await expect(item.complete()).rejects.toMatchObject({ code: 'lost' });
  });

  it('of an item does not complete it after its claim was deleted manually', async () => {
    const queue = new Queue(client, '/queue');
    await queue.put('x');
    const item = (await queue.tryTake())!;
    // The server's reply if the entry exists but the claim does not.
    const error = (code: number) => ({ opCode: OpCode.error, error: code }) as const;
    const results = [error(ErrorCode.ok), error(ErrorCode.noNode)];
    const body = (writer: JuteWriter): void => writeMultiResponse(writer, results);
    tree.afterExecution = ({ opCode }) =>
      opCode === OpCode.multi ? { error: ErrorCode.ok, body } : 'answer';
    await expect(item.complete()).rejects.toMatchObject({ code: 'lost', indeterminate: false });
    expect(item.isHeld).toBe(false);
  });

  it("of an item leaves the next consumer's claim alone if the reply to its release is lost", async () => {
    const queue = new Queue(client, '/queue');
    await queue.put('x');
    const item = (await queue.tryTake())!;
    await world.advance(10);
    const mark = `/queue/taken/${tree.childrenOf('/queue/taken')[0]}`;
    loseAnswerOf(OpCode.delete, () => tree.put(mark, 0x99));
    const releasing = item.release();
    await world.advance(1_000);
    await releasing;
    expect(tree.has(mark)).toBe(true);
  });
});

describe('a leader', () => {
  it('resigns, and cancels its pending campaigns', async () => {
    const election = new LeaderElection(client, '/leader', { id: 'one' });
    const leadership = await election.campaign();
    const second = election.campaign();
    second.catch(() => undefined);
    await world.advance(10);
    await election.resign();
    expect(leadership.signal.aborted).toBe(true);
    await expect(second).rejects.toMatchObject({ code: 'aborted' });
    await world.advance(100);
    expect(tree.childrenOf('/leader')).toEqual([]);
    await (await election.campaign()).release();
  });

  it('reports the error once if run() fails to resign on abort', async () => {
    const controller = new AbortController();
    const running = new LeaderElection(client, '/leader').run(async (leadership) => {
      tree.afterExecution = ({ opCode }) =>
        opCode === OpCode.delete ? { error: ErrorCode.noAuth } : 'answer';
      controller.abort();
      expect(leadership.signal.aborted).toBe(true);
      // The request is rejected before `run` checks it.
      await client.sync();
    }, controller.signal);
    await expect(running).rejects.toMatchObject({ code: 'noAuth' });
  });
});

describe('the outcome', () => {
  it('of an increment that times out is reported as indeterminate', async () => {
    const counter = new Counter(client, '/counter');
    expect(await counter.add(5)).toBe(5);
    tree.afterExecution = ({ opCode }) => (opCode === OpCode.setData ? 'ignore' : 'answer');
    const adding = counter.add(1, { timeoutMs: 100 });
    adding.catch(() => undefined);
    await world.advance(100);
    await expect(adding).rejects.toMatchObject({ code: 'operationTimeout', indeterminate: true });
  });

  it('of an increment that was never sent is reported as not applied', async () => {
    const counter = new Counter(client, '/counter');
    server.mode = 'refusing';
    server.disconnect();
    const controller = new AbortController();
    const adding = counter.add(1, { signal: controller.signal });
    adding.catch(() => undefined);
    await world.advance(100);
    controller.abort();
    await expect(adding).rejects.toMatchObject({ code: 'aborted', indeterminate: false });
    server.mode = 'up';
  });

  it('of completing an item is determined even if the reply is lost', async () => {
    const queue = new Queue(client, '/queue');
    await queue.put('x');
    const item = (await queue.tryTake())!;
    loseAnswerOf(OpCode.multi);
    const completing = item.complete();
    await world.advance(1_000);
    await completing;
    expect(item.loss).toBeUndefined();
    expect(tree.childrenOf('/queue/entries')).toEqual([]);
  });

  it('of an item released after its completion was lost in transit is not completed', async () => {
    const queue = new PriorityQueue(client, '/queue', { whenSuspended: 'stop' });
    await queue.put('x');
    const item = (await queue.tryTake())!;
    // The request never reaches the server. Then another consumer takes and completes the item.
    const react = server.react;
    server.react = (received) => (received.opCode === OpCode.multi ? 'close' : react(received));
    const [entry] = tree.childrenOf('/queue/entries');
    tree.afterExecution = ({ opCode }) => {
      if (opCode === OpCode.delete) tree.remove(`/queue/entries/${entry}`);
      return 'answer';
    };
    const completing = item.complete();
    completing.catch(() => undefined);
    await world.advance(1_000);
    await expect(completing).rejects.toMatchObject({ code: 'lost', indeterminate: false });
    expect(item.loss).toMatchObject({ code: 'lost' });
  });

  it('of an item that could not be completed in time is indeterminate', async () => {
    const queue = new Queue(client, '/queue');
    await queue.put('x');
    const item = (await queue.tryTake())!;
    // The server stops responding from this point.
    let isSilent = false;
    tree.afterExecution = ({ opCode }) => {
      isSilent ||= opCode === OpCode.multi;
      return isSilent ? 'ignore' : 'answer';
    };
    const completing = item.complete({ timeoutMs: 100 });
    completing.catch(() => undefined);
    await world.advance(100);
    await expect(completing).rejects.toMatchObject({
      code: 'operationTimeout',
      indeterminate: true,
    });
    tree.afterExecution = () => 'answer';
    server.disconnect();
    const releasing = item.release();
    await world.advance(1_000);
    await releasing;
  });
});

describe('a persistent ephemeral', () => {
  it('survives a read-only server', async () => {
    let isReadOnly = true;
    const react = server.react;
    server.react = (received) => {
      const isRefused = isReadOnly && received.opCode === OpCode.create2;
      return isRefused ? { error: ErrorCode.notReadOnly } : react(received);
    };
    await client.close();
    const patient = new Client('one', { runtime: world, readOnly: true });
    server.handshake = 'readOnly';
    server.disconnect();
    await world.advance(500);
    expect(patient.state).toBe('readOnly');
    patient.once('suspended', () => (isReadOnly = false));
    const node = new PersistentEphemeral(patient, '/node');
    await world.advance(200);
    expect(tree.has('/node')).toBe(false);
    server.handshake = 'accept';
    await world.advance(2_000);
    await node.ready;
    expect(tree.has('/node')).toBe(true);
    await node.close();
    const closing = patient.close();
    await world.advance(10);
    await closing;
  });

  it("reports a server's rejection to later setData calls too", async () => {
    tree.afterExecution = ({ opCode }) =>
      opCode === OpCode.create2 ? { error: ErrorCode.noAuth } : 'answer';
    const node = new PersistentEphemeral(client, '/node');
    await expect(node.ready).rejects.toMatchObject({ code: 'noAuth' });
    const setting = node.setData('x', { timeoutMs: 100 });
    setting.catch(() => undefined);
    await world.advance(100);
    await expect(setting).rejects.toMatchObject({ code: 'noAuth' });
    await node.close();
  });

  it('leaves no znode if it is closed before the reply to its create', async () => {
    loseAnswerOf(OpCode.create2);
    const node = new PersistentEphemeral(client, '/node');
    node.ready.catch(() => undefined);
    await world.advance(0);
    const closing = node.close();
    await world.advance(1_000);
    await closing;
    expect(tree.has('/node')).toBe(false);
  });
});

it("an instance's health check controls whether it receives calls", async () => {
  const registry = new ServiceRegistry(client, '/services');
  let isHealthy = true;
  const registering = registry.register('web', {
    address: 'here',
    health: { check: () => isHealthy, intervalMs: 1_000 },
  });
  await world.advance(10);
  const registration = await registering;
  const directory = await registry.discover('web');
  expect(directory.pick()?.address).toBe('here');
  isHealthy = false;
  await world.advance(1_100);
  expect(directory.instances[0]?.enabled).toBe(false);
  expect(directory.pick()).toBeUndefined();
  isHealthy = true;
  await world.advance(1_100);
  expect(directory.pick()?.address).toBe('here');
  await registration.close();
  directory.close();
});

it('shares one listener among the holds of a client, and loses them all with it', async () => {
  const listeners = client.listenerCount('state');
  const acquiring = Promise.all(['/a', '/b', '/c'].map((path) => new Lock(client, path).acquire()));
  await world.advance(100);
  const [first, ...others] = await acquiring;
  void first!.release();
  expect(client.listenerCount('state')).toBe(listeners + 1);
  void client.close();
  await world.advance(100);
  expect(others.map(({ signal }) => signal.aborted)).toEqual([true, true]);
  expect(client.listenerCount('state')).toBe(listeners);
});

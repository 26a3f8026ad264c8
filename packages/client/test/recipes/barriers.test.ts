import { ErrorCode, OpCode, WatchEventType, writeStat } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import { Barrier, DoubleBarrier } from '../../src/recipes/index.ts';
import { STAT, type BodyWriter } from '../support/fake-server.ts';
import { client, server, tree, useTree, world } from '../support/one-tree.ts';

useTree();

describe('a barrier', () => {
  it('releases waiters if it was removed and set again while they were disconnected', async () => {
    tree.put('/barrier');
    let hasPassed = false;
    const passing = new Barrier(client, '/barrier').wait().then(() => (hasPassed = true));
    await world.advance(10);
    server.disconnect();
    tree.remove('/barrier');
    tree.put('/barrier');
    await world.advance(1_000);
    expect(hasPassed).toBe(false);
    // This is the only event that a server sends when the watch is restored.
    server.sendEvent(WatchEventType.nodeDataChanged, '/barrier');
    await world.advance(100);
    expect(hasPassed).toBe(true);
    await passing;
  });

  it('is set even if a lagging server still shows a removed one', async () => {
    let isBehind = true;
    const { react } = server;
    const answer: BodyWriter = (writer) => writeStat(writer, STAT);
    server.react = (received) => {
      if (received.opCode === OpCode.sync) isBehind = false;
      const isStale = isBehind && received.opCode === OpCode.exists;
      return isStale ? { error: ErrorCode.ok, body: answer } : react(received);
    };
    await new Barrier(client, '/barrier').raise();
    expect(tree.has('/barrier')).toBe(true);
  });
});

describe('a double barrier', () => {
  it.each(['!', 'zzz'])(
    'stays ready until all have left, while %s, disconnected when it became ready, has yet to enter',
    async (cutOff) => {
      tree.put('/double');
      tree.put(`/double/${cutOff}`, 0x99);
      const barrier = new DoubleBarrier(client, '/double', 2);
      await barrier.enter();
      const leaving = barrier.leave();
      await world.advance(100);
      expect(tree.has('/double/ready')).toBe(true);
      tree.remove(`/double/${cutOff}`);
      await world.advance(100);
      await leaving;
      expect(tree.childrenOf('/double')).toEqual([]);
    },
  );

  it('stops being ready when the last member aborts leaving', async () => {
    tree.put('/double');
    tree.put('/double/zzz', 0x99);
    const barrier = new DoubleBarrier(client, '/double', 2);
    await barrier.enter();
    const leaving = barrier.leave({ timeoutMs: 50 });
    leaving.catch(() => undefined);
    await world.advance(200);
    await expect(leaving).rejects.toMatchObject({ code: 'operationTimeout' });
    expect(tree.childrenOf('/double')).toEqual(['zzz']);
  });

  it('does not block other members when one aborts just as it could enter', async () => {
    const controller = new AbortController();
    const { signal } = controller;
    tree.afterExecution = ({ opCode }) => {
      if (opCode === OpCode.create2 && tree.has('/double/ready')) controller.abort();
      return opCode === OpCode.delete ? { error: ErrorCode.noAuth } : 'answer';
    };
    const entering = new DoubleBarrier(client, '/double', 1).enter({ signal });
    entering.catch(() => undefined);
    await world.advance(100);
    await expect(entering).rejects.toMatchObject({ code: 'aborted' });
  });
});

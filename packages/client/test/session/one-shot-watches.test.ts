import { OpCode, WatchEventType } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import type { OneShotEvent } from '../../src/watches/events.ts';
import { settle } from '../support/fake-world.ts';
import { connect, failure, one, useTwoServers } from '../support/two-servers.ts';

useTwoServers();

describe('a one-shot watch', () => {
  it('is cancelled by its signal, also on the server unless another listener needs it', async () => {
    const client = await connect();
    const events: OneShotEvent[] = [];
    const onWatch = (event: OneShotEvent): void => void events.push(event);
    const [first, second] = [new AbortController(), new AbortController()];
    await client.getData('/a', { onWatch, watchSignal: first.signal });
    await client.getChildren('/a', { onWatch: () => undefined, watchSignal: second.signal });
    first.abort();
    await settle();
    expect(client.watchCount).toBe(1);
    expect(one.opCodes).not.toContain(OpCode.removeWatches);
    second.abort();
    await settle();
    expect(client.watchCount).toBe(0);
    expect(one.opCodes.at(-1)).toBe(OpCode.removeWatches);
    one.sendEvent(WatchEventType.nodeDataChanged, '/a');
    expect(events).toEqual([]);
  });

  it('can be cancelled before the reply that sets it arrives', async () => {
    const client = await connect();
    const controller = new AbortController();
    const options = { onWatch: () => undefined, watchSignal: controller.signal };
    const reading = client.getData('/a', options);
    controller.abort();
    await reading;
    await settle();
    expect(client.watchCount).toBe(0);
    expect(one.opCodes).toEqual([OpCode.getData, OpCode.removeWatches]);
  });

  it('is not set by an abandoned read', async () => {
    const client = await connect();
    const events: OneShotEvent[] = [];
    const controller = new AbortController();
    const { signal } = controller;
    const reading = failure(client.getData('/a', { onWatch: (e) => events.push(e), signal }));
    await Promise.resolve();
    controller.abort();
    expect((await reading).code).toBe('aborted');
    await settle();
    one.sendEvent(WatchEventType.nodeDataChanged, '/a');
    expect(events).toEqual([]);
    expect(client.watchCount).toBe(0);
    expect(one.opCodes).toEqual([OpCode.getData, OpCode.removeWatches]);
  });

  it('is not cancelled after it has fired, so its signal can outlive it', async () => {
    const client = await connect();
    const controller = new AbortController();
    for (let i = 0; i < 3; i++) {
      const options = { onWatch: () => undefined, watchSignal: controller.signal };
      await client.getData('/a', options);
      one.sendEvent(WatchEventType.nodeDataChanged, '/a');
    }
    controller.abort();
    await settle();
    expect(one.opCodes).not.toContain(OpCode.removeWatches);
  });
});

import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { followFakeTimers } from '@bellwether/testbed';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { realTime } from '../src/real-time.ts';
import { AddressBook, limitTime, lookupIn } from '../src/names.ts';

afterEach(() => void vi.useRealTimers());

/** A name server that answers when the test says so. */
class SlowNames {
  readonly asked: string[] = [];
  readonly #waiting: { resolve: (found: string[]) => void; reject: (error: Error) => void }[] = [];

  readonly lookup = (host: string): Promise<readonly string[]> => {
    this.asked.push(host);
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  };

  answer(...addresses: string[]): void {
    for (const { resolve } of this.#waiting.splice(0)) resolve(addresses);
  }

  fail(): void {
    for (const { reject } of this.#waiting.splice(0)) reject(new Error('EAI_AGAIN'));
  }
}

describe('the address cache', () => {
  it('waits for the first answer without a timeout, and shares one lookup among callers', async () => {
    const servers = new SlowNames();
    const book = new AddressBook(servers.lookup);
    const found = Promise.all([book.find('a'), book.find('a')]);
    expect(servers.asked).toEqual(['a']);
    servers.answer('10.0.0.1');
    expect(await found).toEqual([['10.0.0.1'], ['10.0.0.1']]);
    const missing = book.find('b');
    servers.fail();
    await expect(missing).rejects.toThrow('EAI_AGAIN');
  });

  it('looks up each time, and falls back to the last answer on failure or delay', async () => {
    onTestFinished(followFakeTimers(realTime));
    vi.useFakeTimers();
    const servers = new SlowNames();
    const book = new AddressBook(servers.lookup);
    const find = async (reply: () => void): Promise<readonly string[]> => {
      const found = book.find('a');
      reply();
      return found;
    };
    await find(() => servers.answer('10.0.0.1'));
    expect(await find(() => servers.answer('10.0.0.2'))).toEqual(['10.0.0.2']);
    expect(await find(() => servers.fail())).toEqual(['10.0.0.2']);
    expect(await find(() => vi.advanceTimersByTime(1_000))).toEqual(['10.0.0.2']);
    servers.answer('10.0.0.3');
    await vi.advanceTimersByTimeAsync(0);
    expect(await find(() => servers.fail())).toEqual(['10.0.0.3']);
  });

  it('does not look up an IP address', async () => {
    const servers = new SlowNames();
    expect(await new AddressBook(servers.lookup).find('::1')).toEqual(['::1']);
    expect(servers.asked).toEqual([]);
  });
});

describe('a connection timeout', () => {
  async function listen(answer: RequestListener): Promise<number> {
    const server = createServer(answer).listen(0, '127.0.0.1');
    onTestFinished(() => server.closeAllConnections());
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    return (server.address() as AddressInfo).port;
  }

  it('starts after the name lookup', async () => {
    const port = await listen(() => undefined);
    const servers = new SlowNames();
    const lookup = lookupIn(new AddressBook(servers.lookup));
    onTestFinished(followFakeTimers(realTime));
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const socket = connect({ host: 'a', port, lookup });
    onTestFinished(() => void socket.destroy());
    const onLate = vi.fn();
    const end = limitTime(socket, 'a', 1_000, onLate);
    vi.advanceTimersByTime(100_000);
    servers.answer('127.0.0.1');
    await once(socket, 'connect');
    vi.advanceTimersByTime(999);
    expect(onLate).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(onLate).toHaveBeenCalledOnce();
    end();
  });

  it('starts immediately for an IP address, and can be cancelled', async () => {
    const port = await listen(() => undefined);
    onTestFinished(followFakeTimers(realTime));
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const socket = connect({ host: '127.0.0.1', port });
    onTestFinished(() => void socket.destroy());
    const onLate = vi.fn();
    limitTime(socket, '127.0.0.1', 1_000, onLate)();
    vi.advanceTimersByTime(1_000);
    expect(onLate).not.toHaveBeenCalled();
    limitTime(socket, '127.0.0.1', 1_000, onLate);
    vi.advanceTimersByTime(1_000);
    expect(onLate).toHaveBeenCalledOnce();
  });
});

import { setTimeout as sleep } from 'node:timers/promises';
import type { Partner } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import type { Client } from '../../src/client.ts';
import { Barrier, DoubleBarrier, Lock, ReadWriteLock, Semaphore } from '../../src/recipes/index.ts';

/**
 * The recipes that our client shares with every partner.
 *
 * @param met the partner's answer when it has passed a double barrier
 * @param both called in each test, when the two are connected
 */
export function testSharedRecipes(
  { layout, met }: { readonly layout: 'curator' | 'kazoo'; readonly met: string },
  both: () => { readonly client: Client; readonly partner: Partner },
): void {
  it('its lock and ours exclude each other, both ways', async () => {
    const { client, partner } = both();
    const lock = new Lock(client, '/lock', { layout });
    expect(await partner.ask('lock /lock')).toBe('ACQUIRED');
    expect(await lock.tryAcquire()).toBeUndefined();
    const acquiring = lock.acquire();
    expect(await waits(acquiring)).toBe('waits');
    expect(await partner.ask('release /lock')).toBe('RELEASED');
    const hold = await acquiring;
    expect(await partner.ask('try /lock')).toBe('TRIED false');
    const locking = partner.ask('lock /lock');
    expect(await waits(locking)).toBe('waits');
    await hold.release();
    expect(await locking).toBe('ACQUIRED');
    expect(await partner.ask('release /lock')).toBe('RELEASED');
  });

  it('readers share, writers wait, both ways', async () => {
    const { client, partner } = both();
    const lock = new ReadWriteLock(client, '/rw', { layout });
    expect(await partner.ask('read /rw')).toBe('ACQUIRED');
    await (await lock.acquireRead()).release();
    const writing = lock.acquireWrite();
    expect(await waits(writing)).toBe('waits');
    expect(await partner.ask('release /rw')).toBe('RELEASED');
    const write = await writing;
    const reading = partner.ask('read /rw');
    expect(await waits(reading)).toBe('waits');
    await write.release();
    expect(await reading).toBe('ACQUIRED');
    expect(await partner.ask('release /rw')).toBe('RELEASED');
    const read = await lock.acquireRead();
    const theirs = partner.ask('write /rw');
    expect(await waits(theirs)).toBe('waits');
    await read.release();
    expect(await theirs).toBe('ACQUIRED');
    expect(await lock.tryAcquireRead()).toBeUndefined();
    expect(await partner.ask('release /rw')).toBe('RELEASED');
  });

  it('shares the leases of a semaphore, both ways', async () => {
    const { client, partner } = both();
    const semaphore = new Semaphore(client, '/semaphore', 2, { layout });
    expect(await partner.ask('lease /semaphore 2')).toBe('ACQUIRED');
    const lease = await semaphore.acquire();
    expect(await semaphore.tryAcquire()).toBeUndefined();
    const waiting = semaphore.acquire();
    expect(await waits(waiting)).toBe('waits');
    expect(await partner.ask('release /semaphore')).toBe('RELEASED');
    const second = await waiting;
    const theirs = partner.ask('lease /semaphore 2');
    expect(await waits(theirs)).toBe('waits');
    await lease.release();
    expect(await theirs).toBe('ACQUIRED');
    expect(await partner.ask('release /semaphore')).toBe('RELEASED');
    await second.release();
  });

  it('shares barriers both ways, and enters a double barrier together', async () => {
    const { client, partner } = both();
    const barrier = new Barrier(client, '/barrier');
    await barrier.raise();
    const theirs = partner.ask('wait /barrier');
    expect(await waits(theirs)).toBe('waits');
    await barrier.lift();
    expect(await theirs).toBe('WAITED true');
    expect(await partner.ask('raise /barrier')).toBe('RAISED');
    const ours = barrier.wait();
    expect(await waits(ours)).toBe('waits');
    expect(await partner.ask('lift /barrier')).toBe('LIFTED');
    await ours;
    const meeting = partner.ask('meet /double');
    expect(await waits(meeting)).toBe('waits');
    const double = new DoubleBarrier(client, '/double', 2);
    await double.enter();
    await double.leave();
    expect(await meeting).toBe(met);
  });
}

/** Resolves with 'waits' if the promise is still pending after 150 ms. */
export function waits(promise: Promise<unknown>): Promise<unknown> {
  return Promise.race([promise, sleep(150, 'waits')]);
}

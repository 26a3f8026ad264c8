import { once } from 'node:events';
import { expect, it } from 'vitest';
import type { App } from '../../../src/app/index.ts';
import { PATIENT } from '../queues/support.ts';
import { linkedHosts } from './linked-replicas.ts';

/** Each result is the number of calls that have taken effect. */
function writeAll(app: App): Promise<unknown[]> {
  const queue = app.queue('q');
  const limit = app.rateLimit('r', { limit: 9, windowMs: 1e12 });
  return Promise.all([
    queue.put(1).then(() => queue.size()),
    app.map<number>('m').update('k', (count = 0) => count + 1),
    app.counter('c').add(),
    limit.consume('k').then(({ hits }) => hits),
  ]);
}

it.for([
  ['connection', 2],
  ['session', 3],
] as const)(
  'writes in flight take effect once when a partition ends their %s',
  { timeout: 60_000 },
  async ([lost, count], test) => {
    const hosts = await linkedHosts(count, test);
    const options = { sessionTimeoutMs: 2_000, recoverAfterMs: 60_000 };
    const all = await Promise.all(
      Array.from({ length: count }, (_, at) => hosts.start(at, options)),
    );
    const { app } = all[0]!;
    expect(await writeAll(app)).toEqual([1, 1, 1, 1]);
    hosts.cutOff(0);
    const writing = writeAll(app);
    await once(app.client, 'suspended');
    if (lost === 'session')
      await expect.poll(() => all[1]!.app.members.get(app.replica.id), PATIENT).toBeUndefined();
    hosts.heal();
    expect(await writing).toEqual([2, 2, 2, 2]);
  },
);

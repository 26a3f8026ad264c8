import { expect, it } from 'vitest';
import type { ClientError } from '../../src/errors.ts';
import {
  Barrier,
  DoubleBarrier,
  GroupMembership,
  LeaderElection,
  Lock,
  Queue,
  ReadWriteLock,
  Semaphore,
  ServiceRegistry,
  type WaitOptions,
} from '../../src/recipes/index.ts';
import { client, server, tree, useTree, world } from '../support/one-tree.ts';

/*
 * A timeout error names what the call waited for and what blocked it. The fake server's znodes have
 * a ctime of 0.
 */

useTree();

const MADE = '1970-01-01T00:00:00.000Z';

/** Returns the error text after the timeout. */
async function hear(wait: (options: WaitOptions) => Promise<unknown>): Promise<string> {
  const waiting = wait({ timeoutMs: 700 }).then(
    () => 'it did not wait',
    ({ code, message }: ClientError) => `${code} ${message}`,
  );
  await world.advance(2_000);
  return waiting;
}

interface Case {
  /** Blocks the recipe, and returns a function that unblocks it. */
  readonly occupy: () => Promise<() => unknown>;
  readonly wait: (options: WaitOptions) => Promise<unknown>;
  readonly says: string;
}

const held = async (holding: Promise<{ release(): unknown }>): Promise<() => unknown> => {
  const hold = await holding;
  return () => hold.release();
};
const id = { id: 'worker 1' };
const byWorker = `held by "worker 1", requested at ${MADE}`;

const cases: Record<string, Case> = {
  Lock: {
    occupy: () => held(new Lock(client, '/a', id).acquire()),
    wait: (options) => new Lock(client, '/a').acquire(options),
    says: `/a: timed out after 700 ms: ${byWorker}`,
  },
  'Lock, of one who says nothing about itself': {
    occupy: () => held(new Lock(client, '/a').acquire()),
    wait: (options) => new Lock(client, '/a').use(() => undefined, options),
    says: `/a: timed out after 700 ms: held by session 0x42, requested at ${MADE}`,
  },
  ReadWriteLock: {
    occupy: () => held(new ReadWriteLock(client, '/a', id).acquireWrite()),
    wait: (options) => new ReadWriteLock(client, '/a').acquireRead(options),
    says: `/a: timed out after 700 ms: ${byWorker}`,
  },
  LeaderElection: {
    occupy: () => held(new LeaderElection(client, '/a', id).campaign()),
    wait: (options) => new LeaderElection(client, '/a').campaign(options),
    says: `/a: timed out after 700 ms: ${byWorker}`,
  },
  Semaphore: {
    occupy: () => held(new Semaphore(client, '/a', 1, id).acquire()),
    wait: (options) => new Semaphore(client, '/a', 1).acquire(options),
    says: `/a: timed out after 700 ms: all 1 leases are held, the first by "worker 1" since ${MADE}`,
  },
  Barrier: {
    occupy: async () => {
      await new Barrier(client, '/a').raise();
      return () => undefined;
    },
    wait: (options) => new Barrier(client, '/a').wait(options),
    says: `/a: timed out after 700 ms: the barrier has been raised since ${MADE}`,
  },
  DoubleBarrier: {
    occupy: () => Promise.resolve(() => undefined),
    wait: (options) => new DoubleBarrier(client, '/a', 3).enter(options),
    says: '/a: timed out after 700 ms: 0 of 2 other members have entered',
  },
  Queue: {
    occupy: async () => {
      const queue = new Queue(client, '/a');
      await queue.put('x');
      return held(queue.take());
    },
    wait: (options) => new Queue(client, '/a').take(options),
    says: '/a: timed out after 700 ms: all 1 items are taken',
  },
  GroupMembership: {
    occupy: async () => {
      await client.ensurePath('/a');
      tree.put('/a/ann', 0x99);
      return () => undefined;
    },
    wait: (options) => new GroupMembership(client, '/a').join('ann', '', options),
    says: `/a/ann: timed out after 700 ms: owned by session 0x99 since ${MADE}`,
  },
  ServiceRegistry: {
    occupy: () => Promise.resolve(() => undefined),
    wait: async (options) => {
      const web = await new ServiceRegistry(client, '/a').discover('web');
      return web.waitForInstance(options).finally(() => web.close());
    },
    says: '/a/web: timed out after 700 ms: none of the 0 instances of web is enabled',
  },
};

it.each(Object.entries(cases))('%s', async (_name, { occupy, wait, says }) => {
  const leave = await occupy();
  expect(await hear(wait)).toBe(`operationTimeout ${says}`);
  await leave();
});

it('the timeout reports the connection state if there is no connection', async () => {
  server.mode = 'refusing';
  server.disconnect();
  const said = await hear((options) => new Lock(client, '/a').acquire(options));
  expect(said).toBe('operationTimeout /a: timed out after 700 ms: the client is suspended');
  server.mode = 'up';
});

it('a timeout of 0 names the calls that do not wait', async () => {
  tree.afterExecution = () => 'ignore';
  const waiting = new Lock(client, '/a').acquire({ timeoutMs: 0 });
  waiting.catch(() => undefined);
  await world.advance(10);
  await expect(waiting).rejects.toThrow(/after 0 ms: no server answers .* use tryAcquire/);
  tree.afterExecution = () => 'answer';
  server.disconnect();
});

it('ends on time when the server does not respond', async () => {
  const hold = await new Lock(client, '/a').acquire();
  const waiting = new Lock(client, '/a').acquire({ timeoutMs: 700 });
  waiting.catch(() => undefined);
  await world.advance(600);
  tree.afterExecution = () => 'ignore';
  await world.advance(400);
  await expect(waiting).rejects.toMatchObject({ message: '/a: timed out after 700 ms' });
  tree.afterExecution = () => 'answer';
  server.disconnect();
  await world.advance(1_000);
  await hold.release();
});

import { OpCode } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import type { ClientError } from '../../src/errors.ts';
import {
  LeaderElection,
  Lock,
  PriorityQueue,
  Queue,
  ReadWriteLock,
  Semaphore,
  type WaitOptions,
} from '../../src/recipes/index.ts';
import { settle } from '../support/fake-world.ts';
import { client, expireSession, server, tree, useTree, world } from '../support/one-tree.ts';

useTree();

interface Held {
  readonly signal: AbortSignal;
  readonly isHeld: boolean;
  release(): Promise<void>;
}
type Use = <T>(work: (held: Held) => Promise<T> | T, options?: WaitOptions) => Promise<T>;

const uses = {
  Lock: () => (work, options) => new Lock(client, '/lock').use(work, options),
  'ReadWriteLock, reading': () => (work) => new ReadWriteLock(client, '/lock').useRead(work),
  'ReadWriteLock, writing': () => (work) => new ReadWriteLock(client, '/lock').useWrite(work),
  Semaphore: () => (work) => new Semaphore(client, '/lock', 2).use(work),
  Queue: () => async (work) => {
    const queue = new Queue(client, '/queue');
    await queue.put('item');
    return queue.use(work);
  },
} satisfies Record<string, () => Use>;

/** Returns the error's code and cause. */
function failureOf(promise: Promise<unknown>): Promise<readonly unknown[]> {
  return promise.then(
    () => [],
    ({ code, cause }: ClientError) => [code, cause],
  );
}

describe.each(Object.entries(uses))('use() on a %s', (_name, makeUse) => {
  const use: Use = (work, options) => makeUse()(work, options);

  it('refuses a function that destructures isHeld, which would stay true', async () => {
    await expect(use(({ isHeld }) => isHeld)).rejects.toThrow('read hold.isHeld each time');
  });

  it('resolves with the result of the work, and releases', async () => {
    const result = await use((hold) => ({ isHeld: hold.isHeld }));
    expect(result).toEqual({ isHeld: true });
    await settle();
    expect(client.watchCount).toBe(0);
  });

  it('rejects with `lost` if the hold was lost before the work ended, whatever it returned', async () => {
    const working = use(async ({ signal }) => {
      expireSession();
      await world.advance(100);
      expect(signal.aborted).toBe(true);
      return 'as if nothing had been';
    });
    expect(await failureOf(working)).toEqual(['lost', undefined]);
  });

  it('rejects with `lost` if the work has stopped at the notice, while the hold still lasts', async () => {
    const working = use(async (held) => {
      tree.afterExecution = ({ opCode }) => (opCode === OpCode.multi ? 'ignore' : 'answer');
      while (!held.signal.aborted) await world.advance(50);
      expect(held.isHeld).toBe(true);
      tree.afterExecution = () => 'answer';
      server.disconnect();
    });
    expect(await failureOf(working)).toEqual(['lost', undefined]);
    await world.advance(1_000);
  });

  it("passes on the work's error, as the cause if the hold was lost by then", async () => {
    const broken = new Error('broken');
    const outcome = (isLost: boolean): Promise<unknown> =>
      use(async () => {
        if (isLost) expireSession();
        await world.advance(100);
        throw broken;
      });
    await expect(outcome(false)).rejects.toBe(broken);
    expect(await failureOf(outcome(true))).toEqual(['lost', broken]);
  });

  it('rejects with `lost` and no cause if the work ended because of the signal', async () => {
    const working = use(async ({ signal }) => {
      expireSession();
      await world.advance(100);
      signal.throwIfAborted();
    });
    expect(await failureOf(working)).toEqual(['lost', undefined]);
  });

  it('allows the work to release the hold itself', async () => {
    expect(await use((held) => held.release().then(() => 'done'))).toBe('done');
  });
});

it('an item is requeued if its work rejects, and removed if its work succeeds', async () => {
  const queue = new PriorityQueue(client, '/queue');
  await queue.put('later', { priority: 200 });
  await queue.put('now', { priority: 1 });
  // The deprecated positional form.
  await queue.put('last', 300);
  const broken = new Error('broken');
  await expect(queue.use(() => Promise.reject(broken))).rejects.toBe(broken);
  const seen: string[] = [];
  for (let i = 0; i < 3; i++) await queue.use(({ data }) => void seen.push(data.toString()));
  expect(seen).toEqual(['now', 'later', 'last']);
  expect(await queue.size()).toBe(0);
});

describe('LeaderElection.run', () => {
  it("leads again after losing leadership, and reports the work's error", async () => {
    const problems: ClientError[] = [];
    client.on('problem', (problem) => problems.push(problem as ClientError));
    const controller = new AbortController();
    const broken = new Error('broken');
    let terms = 0;
    const running = new LeaderElection(client, '/leader').run(
      async ({ path, signal }) => {
        terms++;
        if (terms === 3) return controller.abort();
        tree.remove(path);
        await world.advance(10);
        expect(signal.aborted).toBe(true);
        if (terms === 2) throw broken;
      },
      { signal: controller.signal },
    );
    await running;
    expect(terms).toBe(3);
    const losses = problems.filter(({ code }) => code === 'lost');
    expect(losses.map(({ cause }) => cause)).toEqual([undefined, broken]);
  });

  it("rejects with the work's error while it leads", async () => {
    const broken = new Error('broken');
    const running = new LeaderElection(client, '/leader').run(() => Promise.reject(broken));
    await expect(running).rejects.toBe(broken);
    expect(tree.childrenOf('/leader')).toEqual([]);
  });

  it('resolves on abort, even if the work rejects because of its signal', async () => {
    const controller = new AbortController();
    // The deprecated positional form.
    await new LeaderElection(client, '/leader').run(({ signal }) => {
      controller.abort();
      signal.throwIfAborted();
    }, controller.signal);
    expect(tree.childrenOf('/leader')).toEqual([]);
  });
});

it('use() resolves after a session timeout if its release gets no answer', async () => {
  const working = new Lock(client, '/lock').use(() => {
    tree.afterExecution = () => 'ignore';
    return 'done';
  });
  await world.advance(client.sessionTimeoutMs + 100);
  expect(await working).toBe('done');
  tree.afterExecution = () => 'answer';
  server.disconnect();
  await world.advance(5_000);
});

it('a queue creates its paths again after they were deleted', async () => {
  const queue = new Queue(client, '/queue');
  const taking = queue.use(({ data }) => data.toString());
  await world.advance(100);
  await client.delete('/queue/entries');
  await world.advance(100);
  await queue.put('first');
  expect(await taking).toBe('first');
  await client.deleteTree('/queue');
  await queue.put('second');
  expect(await queue.size()).toBe(1);
});

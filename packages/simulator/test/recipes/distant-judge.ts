import type { Judge } from '@bellwether/client/testing';
import type { RandomSource } from '../../src/random.ts';
import type { SimulatedThread } from '../../src/thread.ts';
import type { World } from '../../src/world.ts';

const WAY_MS_MAX = 3;

/**
 * The judge as seen from a client: calls are delayed, and replies wait while the client is paused.
 * Anything can happen between checking a hold and claiming it.
 */
export function distantJudge(
  judge: Judge,
  world: World,
  thread: SimulatedThread,
  random: RandomSource,
): Judge {
  const ask = <Answer>(question: () => Promise<Answer>): Promise<Answer> =>
    new Promise((resolve) => {
      world.after(random.range(0, WAY_MS_MAX), () => {
        const answer = question();
        world.after(random.range(0, WAY_MS_MAX), () => thread.run(() => resolve(answer)));
      });
    });
  return {
    now: () => ask(() => judge.now()),
    claim: (claim) => ask(() => judge.claim(claim)),
    leave: (resource, token) => ask(() => judge.leave(resource, token)),
    count: (counter, outcome) => ask(() => judge.count(counter, outcome)),
    put: (item, outcome) => ask(() => judge.put(item, outcome)),
    complete: (item, outcome) => ask(() => judge.complete(item, outcome)),
    barrier: (what) => ask(() => judge.barrier(what)),
    passed: (lookedAt) => ask(() => judge.passed(lookedAt)),
  };
}

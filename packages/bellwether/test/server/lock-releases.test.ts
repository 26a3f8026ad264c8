import { Client } from '@bellwether/client';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { LocksReport } from '../../src/zookeeper/recipes/locks.ts';
import { recipeReport } from '../../src/zookeeper/recipes/recipe-reports.ts';
import { TestServer } from './support/test-server.ts';

interface Contender {
  readonly path: string;
  readonly isReader: boolean;
  heldSinceMs?: number;
}

/** A new reader or writer, or the position of the contender that leaves. */
const step = fc.oneof(fc.constantFrom('__READ__', '__WRIT__'), fc.nat({ max: 3 }));

const holdersIn = (queue: readonly Contender[]): readonly Contender[] =>
  queue.filter((_, at) => at === 0 || queue.slice(0, at + 1).every(({ isReader }) => isReader));

it('reports since when each holder has its lock, whoever came and left', async () => {
  const server = await TestServer.start();
  const client = await Client.connect(`127.0.0.1:${server.port}`);
  let runs = 0;
  const check = async (steps: readonly (string | number)[]): Promise<void> => {
    const path = `/lock${runs++}`;
    await client.create(path);
    const queue: Contender[] = [];
    for (const one of steps) {
      const nowMs = ++server.consensus.timeMs;
      if (typeof one === 'string') {
        const kind = { kind: 'ephemeral', sequential: true } as const;
        const created = await client.create(`${path}/${one}`, '', kind);
        queue.push({ path: created.path, isReader: one === '__READ__' });
      } else for (const left of queue.splice(one, 1)) await client.delete(left.path);
      for (const holder of holdersIn(queue)) holder.heldSinceMs ??= nowMs;
    }
    const query = new URLSearchParams({ path });
    const question = { report: 'locks', identities: [], query, isPolled: false } as const;
    const { locks } = (await recipeReport(server.server, question)) as LocksReport;
    expect(locks.flatMap(({ holders }) => holders.map(({ heldSinceMs }) => heldSinceMs))).toEqual(
      holdersIn(queue).map(({ heldSinceMs }) => heldSinceMs),
    );
  };
  try {
    const steps = fc.array(step, { maxLength: 120, size: 'max' });
    await fc.assert(fc.property(steps, check), { seed: 1, numRuns: 40 });
  } finally {
    await client.close();
    await server.stop();
  }
});

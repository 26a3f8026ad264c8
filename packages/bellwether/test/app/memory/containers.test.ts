import { fileURLToPath } from 'node:url';
import { MemoryCap, Replica, titled, whyNoMemoryCaps } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { JoinOptions } from '../../../src/app/index.ts';
import { findFreePortPairs } from '../../../src/testing/ports.ts';
import { scratchDirectory } from '../../support/scratch.ts';

const PROGRAM = fileURLToPath(new URL('replica.mjs', import.meta.url));
const MIB = 2 ** 20;
const MAP = { kind: 'map', name: 'm', bytes: 1_000 };
const QUEUE = { kind: 'queue', name: 'q', bytes: 100_000 };
const ALL = 1e9;

interface Tasks {
  fill(load: typeof MAP & { count: number; round?: number }): number;
  count(object: typeof MAP): number;
}

function start(options: JoinOptions, flags: string[], cap?: MemoryCap): Replica<Tasks> {
  const command = [process.execPath, ...flags, PROGRAM, JSON.stringify(options)] as const;
  const replica = new Replica<Tasks>(cap?.commandIn(command) ?? command, { name: 'replica' });
  replica.start();
  onTestFinished(() => replica.kill().then(() => cap?.remove()));
  return replica;
}

it('a heap of 512 MB holds 30,000 values of 1 KB, and 400 jobs of 100 KB', async () => {
  const replica = start({}, ['--max-old-space-size=512']);
  expect(await replica.ask('fill', { ...MAP, count: 30_000 })).toBe(30_000);
  expect(await replica.ask('fill', { ...QUEUE, count: 400 })).toBe(400);
}, 120_000);

const whyNot = whyNoMemoryCaps();

describe.skipIf(whyNot)(titled('a container of 512 MiB', whyNot), { timeout: 600_000 }, () => {
  it('holds 40 MB whatever its soft limit', async () => {
    const replica = start({}, ['--max-old-space-size=256'], new MemoryCap(512 * MIB, 128 * MIB));
    expect(await replica.ask('fill', { ...QUEUE, count: 400 })).toBe(400);
  });

  it.each(['memory', 'disk'])(
    'survives a full quota, snapshots and a catch-up: %s',
    async (storage) => {
      const ports = await findFreePortPairs(3);
      const shared = {
        discovery: ports.map((port) => `localhost:${port}`),
        secret: 'x'.repeat(32),
      };
      const replicas = ports.map((port) => {
        const dataDir = storage === 'disk' ? scratchDirectory() : undefined;
        // Reading all values blocks a busy machine's event loop for seconds.
        const options = {
          ...shared,
          port,
          dataDir,
          expectedReplicas: 3,
          probationMs: 0,
          sessionTimeoutMs: 30_000,
        };
        return start(options, [], new MemoryCap(512 * MIB));
      });
      const [writer, paused, restarted] = [replicas[0]!, replicas[1]!, replicas[2]!];
      const counts = () => Promise.all(replicas.map((replica) => replica.ask('count', MAP)));
      await counts();
      const count = await writer.ask('fill', { ...MAP, count: ALL });
      expect(count).toBeGreaterThanOrEqual(40_000);
      expect(await writer.ask('fill', { ...QUEUE, count: ALL })).toBeGreaterThan(50);
      const overwrite = async (round: number): Promise<void> =>
        expect(await writer.ask('fill', { ...MAP, count: 40_000, round })).toBe(40_000);
      expect(await counts()).toEqual([count, count, count]);

      paused.signal('SIGSTOP');
      for (const round of [1, 2]) await overwrite(round);
      paused.signal('SIGCONT');
      await counts();
      await restarted.kill();
      restarted.start();
      await overwrite(3);
      expect(await counts()).toEqual([count, count, count]);
    },
  );
});

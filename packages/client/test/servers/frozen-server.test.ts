import { isFrozen } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Client } from '../../src/client.ts';
import { isClientError } from '../../src/errors.ts';
import { Lock } from '../../src/recipes/index.ts';
import { Ensemble, type TestServer } from './ensemble.ts';
import { TESTED, titleOf } from './systems.ts';

/** The goal is 1,000, with room for a busy machine. The session timeout alone takes 6,667. */
const PAUSE_MS_MAX = 2_000;

describe.each(TESTED.map((system) => [titleOf(system), system] as const))(
  '%s',
  (_title, system) => {
    describe.skipIf(system.missing !== undefined)('a frozen server', { timeout: 60_000 }, () => {
      let ensemble: Ensemble;
      beforeAll(async () => void (ensemble = await Ensemble.start(system, 3)), 120_000);
      afterAll(() => ensemble.stop());

      async function connectTo({ port }: TestServer): Promise<Client> {
        for (;;) {
          const client = await Client.connect(ensemble.connectString);
          if (client.server?.port === port) return client;
          await client.close();
        }
      }

      // ZooKeeper takes `syncLimit` to replace a frozen leader.
      it.each(system.name === 'Bellwether' ? ['follower', 'leader'] : ['follower'])(
        'is replaced with session, watch and lock, and reorders no write when it resumes: %s',
        async (role) => {
          const leader = await ensemble.leader();
          const frozen = ensemble.servers.find((one) => (one === leader) === (role === 'leader'))!;
          const [writer, waiter] = [await connectTo(frozen), await connectTo(frozen)];
          const path = `/${role}`;
          await writer.create(path, 'first');
          const hold = await new Lock(writer, `${path}-lock`).acquire();
          await waiter.sync();
          let onWatch = (): void => undefined;
          const event = new Promise<void>((resolve) => (onWatch = resolve));
          await waiter.getData(path, { onWatch });

          frozen.signal('SIGSTOP');
          const startMs = performance.now();
          await expect.poll(() => isFrozen(frozen.pid!), { interval: 5 }).toBe(true);
          const stale: unknown = await writer.setData(path, 'stale').catch((error) => error);
          await writer.setData(path, 'last');
          await event;
          const pauseMs = performance.now() - startMs;
          frozen.signal('SIGCONT');

          console.log(`${system.name}, frozen ${role}: served again after ${pauseMs.toFixed()} ms`);
          expect(pauseMs).toBeLessThan(PAUSE_MS_MAX);
          expect(isClientError(stale, 'connectionLoss') && stale.indeterminate).toBe(true);
          // The resumed server has passed on the stale write by the time it commits a new one.
          const witness = await Client.connect(frozen.address);
          await witness.confirmSession();
          const { data, stat } = await witness.getData(path);
          expect([data.toString(), stat.version]).toEqual(['last', 1]);
          expect([hold.isHeld, writer.sessionNumber, waiter.sessionNumber]).toEqual([true, 1, 1]);
          await Promise.all([writer, waiter, witness].map((client) => client.close()));
        },
      );
    });
  },
);

import { describe, expect, it } from 'vitest';
import { SERVICE, useNameServer } from '../discovery/records.ts';
import { outcomeOf } from '../support/outcome.ts';
import { SERVER } from './server-command.ts';
import { ALL, followCommands, PATIENTLY, SUPER, ThreeMachines } from './single-server.ts';

useNameServer();

const WAITS = 'waits to be added';
// Other systems have one address on loopback.
const canRun = process.platform === 'linux' && SERVER === 'bellwether';

const healthAt = async (server: string): Promise<string> =>
  (await outcomeOf('health', '--server', server)).out;

/** A cluster that has grown from `id` is down, and that node has started alone on an empty disk. */
async function aloneAgain(id: number) {
  const machines = await ThreeMachines.create('yaml');
  const others = ALL.filter((other) => other !== id);
  const first = await machines.startWithData(id, [id]);
  for (const other of others) {
    await machines.start(other, ALL);
    await machines.expectWaiting(other, WAITS);
    await followCommands(machines.node(other).output);
  }
  await expect.poll(() => healthAt(first.address), PATIENTLY).toContain('3 of 3 voters up');
  await expect.poll(() => healthAt(first.address), PATIENTLY).toContain('could start a second');
  await expect.poll(() => first.output, PATIENTLY).toContain('event=mayStartAlone');

  for (const other of others) await machines.node(other).kill();
  await machines.erase(id);
  await (await machines.start(id, [id])).waitUntilServing();
  return { machines, first, others };
}

describe.runIf(canRun)(
  'a single server that is listed with two empty nodes',
  { timeout: 180_000 },
  () => {
    it('keeps them from bootstrapping although it has the highest id, and grows as health says', async () => {
      const machines = await ThreeMachines.create('yaml');
      await machines.startWithData(3, [3]);
      const first = await machines.start(3, ALL);
      await first.waitUntilServing();
      for (const id of [1, 2]) await machines.start(id, ALL);
      for (const id of [1, 2]) await machines.expectWaiting(id, WAITS);
      await expect
        .poll(() => healthAt(machines.node(1).address), PATIENTLY)
        .toContain(`node 1 has no data, and ${WAITS}`);
      const health = await healthAt(machines.node(1).address);
      expect(health).toContain('1 of 1 voters up');
      await followCommands(health);
      await machines.expectGrown(3);
    });

    it('does so while it still runs without a peer port, and grows as their logs say', async () => {
      const machines = await ThreeMachines.create('cfg');
      const first = await machines.startWithData(1, []);
      expect(await outcomeOf('members', '--server', first.address)).toMatchObject({
        code: 0,
        out: expect.stringMatching(/^1 .* voter +serving\n.* 1 of 1 voters up/m),
      });
      for (const id of [2, 3]) await machines.start(id, ALL);
      for (const id of [2, 3])
        await machines.expectWaiting(id, 'the first election waits for node 1');
      expect(machines.node(2).output).toMatch(/runs as a single server.*restart it/);
      const add = ['add', '2', 'db2.test:1', '--client', '2', '--server', first.address, ...SUPER];
      expect((await outcomeOf('members', ...add)).err).toMatch(/server\.N lines.*restart it/);

      await (await machines.start(1, ALL)).waitUntilServing();
      for (const id of [2, 3]) {
        await machines.expectWaiting(id, WAITS);
        await followCommands(machines.node(id).output);
        await machines.node(id).waitUntilServing();
      }
      await machines.expectGrown(1);
    });

    it.each([1, 3])('does so while it is down, as node %i', async (late) => {
      const machines = await ThreeMachines.create('yaml');
      const others = ALL.filter((id) => id !== late);
      const first = await machines.startWithData(late, []);
      await first.kill();
      for (const id of others) await machines.start(id, ALL);
      for (const id of others) await machines.expectWaiting(id, `waits for node ${late}`);
      await (await machines.start(late, ALL)).waitUntilServing();
      for (const id of others) await machines.expectWaiting(id, WAITS);
      await followCommands(first.output);
      await machines.expectGrown(late);
    });

    it.each([1, 3])('rejoins after it has grown and lost its disk, as node %i', async (id) => {
      const { machines, first, others } = await aloneAgain(id);
      const { pid } = first;
      for (const other of others) await machines.start(other, ALL);
      await expect.poll(() => first.output, PATIENTLY).toContain('event=rejoining');
      await expect.poll(() => first.output, PATIENTLY).toContain('event=repairDone');
      expect(first.pid).toBe(pid);
      await machines.expectGrown(id);
    });

    it('stops serving instead, and keeps its data, if a client has written to it', async () => {
      const { machines, first, others } = await aloneAgain(1);
      expect((await outcomeOf('create', '/alone', '--server', first.address)).code).toBe(0);
      for (const other of others) await machines.start(other, ALL);
      await expect.poll(() => first.output, PATIENTLY).toContain('stay in that directory');
      await expect.poll(() => first.mode(), PATIENTLY).toBeUndefined();
      await machines.node(2).waitUntilServing();

      await machines.erase(1);
      await machines.start(1, ALL);
      await machines.expectGrown(1);
    });

    it('grows with DNS discovery', async () => {
      const machines = await ThreeMachines.create('yaml');
      const first = await machines.startWithData(2, []);
      await first.kill();
      for (const id of ALL) await machines.start(id, 'discovery');
      await first.waitUntilServing();
      await expect.poll(() => healthAt(SERVICE), PATIENTLY).toContain('are not members');
      await followCommands(await healthAt(first.address));
      await machines.expectGrown(2);
    });
  },
);

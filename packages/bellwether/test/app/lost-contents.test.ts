import { ServiceRegistry } from '@bellwether/client/recipes';
import { expect, it, onTestFinished } from 'vitest';
import { joinCluster } from '../../src/app/index.ts';

async function start(metadata?: unknown) {
  const app = await joinCluster({
    dataDir: ':memory:',
    metadata,
    log: false,
    closeOnSignals: false,
  });
  onTestFinished(() => app.close());
  return app;
}

it('refuses an item or an entry that would lose its contents, and stores none', async () => {
  const app = await start();
  const queue = app.queue('mail');
  await expect(queue.put(new Set(['ann']))).rejects.toThrow('"mail": value is an instance of Set');
  const items = [{ value: 1 }, { value: { causes: [new Error('late')] } }];
  await expect(queue.putMany(items)).rejects.toThrow(
    'at index 1: value.causes[0] is an instance of Error',
  );
  expect(await queue.size()).toBe(0);
  await queue.put({ at: new Date(0), note: undefined });
  expect(await queue.use(({ value }) => value)).toEqual({ at: '1970-01-01T00:00:00.000Z' });
  await expect(app.map('a').set('b', [new Set([1])])).rejects.toThrow('an instance of Set');
});

it("refuses such metadata of a member, and such a service's payload", async () => {
  await expect(start({ roles: new Set(['web']) })).rejects.toThrow('roles is an instance of Set');
  const app = await start();
  await expect(app.members.setMetadata({ load: NaN })).rejects.toThrow('value.load is NaN');
  const registry = new ServiceRegistry(app.client, '/services');
  await expect(registry.register('web', { address: 'a', payload: [/x/] })).rejects.toThrow(
    'value[0] is an instance of RegExp',
  );
});

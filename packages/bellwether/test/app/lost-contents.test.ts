import { ServiceRegistry } from '@bellwether/client/recipes';
import { expect, it, onTestFinished, vi } from 'vitest';
import { joinCluster } from '../../src/app/index.ts';

async function start(metadata?: unknown) {
  const lines: string[] = [];
  const log = { info() {}, error() {}, warn: (text: string) => void lines.push(text) };
  const app = await joinCluster({ metadata, log, closeOnSignals: false });
  onTestFinished(() => app.close());
  return { app, warnings: () => lines.filter((it) => it.includes('JSON')) };
}

it('warns once for each queue of a value that loses its contents, and stores it', async () => {
  const { app, warnings } = await start();
  await app.queue('dates').put({ at: new Date(), note: undefined });
  await app.queue('mail').put(new Set(['ann']));
  await app.queue('mail').put(new Map([[1, 2]]));
  await app.queue('bills').putMany([{ value: 1 }, { value: { causes: [new Error('late')] } }]);
  expect(warnings()).toEqual([
    expect.stringContaining('queue "mail": value is an instance of Set'),
    expect.stringContaining('queue "bills", at index 1: value.causes[0] is an instance of Error'),
  ]);
  expect(await app.queue('mail').use(({ value }) => value)).toEqual({});
  await expect(app.map('a').set('b', [new Set([1])])).rejects.toThrow('an instance of Set');
});

it("warns once of a member's metadata, and of a service's payload", async () => {
  const { app, warnings } = await start({ roles: new Set(['web']) });
  await app.members.setMetadata({ load: NaN });
  expect(warnings()).toEqual([expect.stringContaining('metadata.roles is an instance of Set')]);

  const emitted = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => emitted.mockRestore());
  const registry = new ServiceRegistry(app.client, '/services');
  for (const address of ['a', 'b']) await registry.register('web', { address, payload: [/x/] });
  expect(emitted.mock.calls).toEqual([
    [expect.stringContaining('payload[0] is an instance of RegExp'), 'JsonWarning'],
  ]);
});

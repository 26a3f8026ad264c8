import dns from 'node:dns/promises';
import { getSystemErrorMap } from 'node:util';
import { lookUpAddresses } from '@bellwether/basics';
import { NameServer } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';

/** Starts a name server that fails its first queries. A lookup sends two, for A and AAAA. */
async function failingFor(questions: number): Promise<void> {
  const server = await NameServer.start();
  server.addresses.set('db.test', ['127.0.0.1']);
  let asked = 0;
  const get = (): NameServer['unreliability'] => {
    return { delayMsMin: 0, delayMsMax: 0, failureShare: ++asked <= questions ? 1 : 0 };
  };
  Object.defineProperty(server, 'unreliability', { get });
  vi.stubEnv('BELLWETHER_DNS', server.place);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    server.close();
  });
}

it('a lookup is retried after SERVFAIL', async () => {
  await failingFor(2);
  expect(await lookUpAddresses('db.test')).toEqual(['127.0.0.1']);
});

it.each([
  ['EAI_NODATA', ['127.0.0.1']],
  ['EAI_NONAME', 'unknown'],
])('a lookup by the system that first fails with %s gives %j', async (name, result) => {
  const [errno] = [...getSystemErrorMap()].find(([, [code]]) => code === name)!;
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockRejectedValueOnce(Object.assign(new Error(name), { code: 'ENOTFOUND', errno }))
    .mockResolvedValue([{ address: '127.0.0.1', family: 4 }] as never);
  onTestFinished(() => lookup.mockRestore());
  expect(await lookUpAddresses('localhost').catch(() => 'unknown')).toEqual(result);
});

it('a lookup fails when the name server keeps failing', async () => {
  await failingFor(Infinity);
  await expect(lookUpAddresses('db.test')).rejects.toMatchObject({ code: 'ESERVFAIL' });
});

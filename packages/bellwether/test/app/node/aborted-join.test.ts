import { expect, it, vi } from 'vitest';
import { openApp } from '../../../src/app/app.ts';
import { loggerFor } from '../../../src/app/log.ts';
import { startTestServer, type TestServer } from '../../../src/testing.ts';

/** More than opening an application takes. */
const REQUESTS_MAX = 80;

/** Opens an application whose client is cut off after so many requests, and then aborts. */
async function outcomeAfter(server: TestServer, requests: number): Promise<unknown> {
  await using client = await server.connect();
  const stop = new AbortController();
  // Every operation goes through this protected method.
  const sender = client as unknown as { request(...values: unknown[]): Promise<unknown> };
  const request = sender.request.bind(client);
  let left = requests;
  const spy = vi.spyOn(sender, 'request').mockImplementation(async (...values) => {
    if (left-- === 0) {
      await server.partition(client);
      setImmediate(() => stop.abort());
    }
    return request(...values);
  });
  const name = `app-${requests}`;
  const close = (): Promise<void> => client.close();
  const replica = { id: name, name };
  const backend = { client, close, replica, problem: undefined, onError: undefined };
  try {
    await using _app = await openApp(backend, { name, log: loggerFor(false), signal: stop.signal });
    spy.mockRestore();
    return 'opened';
  } catch (error) {
    return (error as { readonly code?: string }).code;
  }
}

it('an abort ends the opening of an application, at whichever request the cluster is lost', async () => {
  await using server = await startTestServer();
  const outcomes = await Promise.all(
    Array.from({ length: REQUESTS_MAX }, (_, requests) => outcomeAfter(server, requests)),
  );
  expect([...new Set(outcomes)]).toEqual(['ABORTED', 'opened']);
});

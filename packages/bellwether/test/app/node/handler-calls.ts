import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';

export const SLOW = { timeout: 30_000, interval: 100 };

async function call<T>(
  handler: RequestListener,
  path: string,
  read: (response: Response) => Promise<T>,
): Promise<T> {
  const server = createServer(handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    return await read(
      await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/${path}`),
    );
  } finally {
    server.close().closeAllConnections();
  }
}

/** The status and the body. */
export const get = (handler: RequestListener, path: string): Promise<string> =>
  call(handler, path, async (response) => `${response.status} ${await response.text()}`);

export const api = (handler: RequestListener, name: string): Promise<unknown> =>
  call(handler, `dashboard/api/${name}`, (response) => response.json());

/** The first result of the cluster check in the dashboard's stream of events. */
export const clusterSeenBy = (handler: RequestListener): Promise<unknown> =>
  call(handler, 'dashboard/api/live', async ({ body }) => {
    let text = '';
    for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
      const data = /^event: cluster\ndata: (.*)\n/m.exec((text += chunk))?.[1];
      if (data !== undefined) return JSON.parse(data) as unknown;
    }
    return undefined;
  });

/** The values by series, without the prefix `bellwether_`. */
export async function metricsOf(handler: RequestListener): Promise<Record<string, number>> {
  const lines = (await get(handler, 'metrics')).matchAll(/^bellwether_(.*) (\S+)$/gm);
  return Object.fromEntries(Array.from(lines, ([, series, value]) => [series!, Number(value)]));
}

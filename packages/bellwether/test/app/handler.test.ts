import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { findFreePortBlock } from '@bellwether/testbed';
import express from 'express';
import fastify from 'fastify';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { App } from '../../src/app/app.ts';
import { targetAtEnd } from '../../src/node/handler/target.ts';
import { joinCluster } from '../../src/app/join-cluster.ts';
import type { JoinOptions } from '../../src/app/options.ts';
import type { ClusterSeen } from '../../src/node/dashboard/cluster-watch.ts';
import { useReplicas } from './replicas.ts';

const OPEN = { authorize: () => true };
const CREATE = {
  method: 'POST',
  headers: { 'Content-Type': 'application/json', 'X-Bellwether-Change': 'yes' },
  body: JSON.stringify({ edit: 'create', path: '/made', data: null }),
};

async function join(options: JoinOptions = {}): Promise<App> {
  const app = await joinCluster({
    dataDir: ':memory:',
    log: false,
    closeOnSignals: false,
    ...options,
  });
  onTestFinished(() => app.close());
  return app;
}

function baseOf(server: Server): string {
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/ops`;
}

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return baseOf(server);
}

const MOUNTS: Readonly<Record<string, (app: App) => Promise<string>>> = {
  'node:http': (app) => listen(app.handler),
  Express: (app) => listen(express().use(express.json()).use('/ops', app.handler)),
  Fastify: async (app) => {
    const server = fastify().all('/ops/*', app.handler);
    await server.listen({ port: 0, host: '127.0.0.1' });
    return baseOf(server.server);
  },
};

async function get(url: string, init?: RequestInit): Promise<string> {
  const response = await fetch(url, init);
  return `${response.status} ${await response.text()}`;
}

/** The first `cluster` event of the live stream that `isWanted` accepts. */
async function clusterAt(base: string, isWanted: (seen: ClusterSeen) => boolean) {
  const { body } = await fetch(`${base}/dashboard/api/live`);
  let text = '';
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    const events = [...text.matchAll(/event: cluster\ndata: (.*)\n\n/g)];
    const found = events.map(([, data]) => JSON.parse(data!) as ClusterSeen).find(isWanted);
    if (found !== undefined) return found;
  }
  throw new Error('the stream has ended');
}

it.each(Object.keys(MOUNTS))('serves probes, metrics and the dashboard in %s', async (name) => {
  const app = await join({ dashboard: { ...OPEN, allowChanges: true } });
  const base = await MOUNTS[name]!(app);
  expect(await get(`${base}/live`)).toBe('200 yes: this replica is running\n');
  expect(await get(`${base}/ready?verbose`)).toBe('200 yes: this replica is ready\n');
  expect(await get(`${base}/metrics`)).toMatch(
    /^bellwether_app_members 1$[^]*^bellwether_server_znode_count \d+/m,
  );
  expect(await get(`${base}/other`)).toMatch(/^404/);

  const page = await fetch(`${base}/dashboard`);
  expect(page.url).toBe(`${base}/dashboard/`);
  const [, script = ''] = /src="([^"]+)"/.exec(await page.text()) ?? [];
  expect((await fetch(new URL(script, page.url))).status).toBe(200);
  expect(await get(`${base}/dashboard/api/edit`, CREATE)).toMatch(/^200/);
  expect(await app.client.exists('/made')).toBeTruthy();

  await app.close();
  expect(await get(`${base}/ready`)).toBe('503 no: this replica is leaving\n');
  expect(await get(`${base}/live`)).toMatch(/^200/);
});

it('passes on the other paths of an Express application', async () => {
  const { handler } = await join();
  const server = express()
    .use(handler)
    .get('/ops/live', (_, response) => void response.send('own'));
  expect(await get(`${await listen(server)}/live`)).toBe('200 own');
});

it.each([
  ['/dashboard/ready', { route: 'ready' }],
  ['/dashboard/dashboard/api/live', { route: 'dashboard', path: '/api/live' }],
  ['/live/dashboard/', { route: 'dashboard', path: '/' }],
  ['/dashboards', undefined],
])('finds the route at the end of %s', (path, target) => {
  expect(targetAtEnd(path)).toEqual(target);
});

describe('the dashboard', () => {
  it('does not exist unless it is enabled, with a function that authorizes', async () => {
    const base = await listen((await join()).handler);
    expect(await get(`${base}/dashboard/api/children?path=/`)).toMatch(
      /^404 .*dashboard is disabled/s,
    );
    const wrong = joinCluster({ dashboard: true as never });
    await expect(wrong).rejects.toThrow('dashboard: must be an object with authorize(request)');
  });

  it('is read-only, and only for authorized requests from its own site', async () => {
    const app = await join({
      dashboard: {
        authorize({ headers }, response) {
          if (headers.authorization === 'Basic broken') throw new Error('no user database');
          response.setHeader('WWW-Authenticate', 'Basic');
          return headers.authorization === 'Basic YTpi';
        },
      },
    });
    const api = `${await listen(app.handler)}/dashboard/api`;
    const as = (authorization: string, more = {}) => ({ headers: { authorization, ...more } });
    expect(await get(`${api}/children?path=/`)).toMatch(/^401/);
    expect(await get(`${api}/children?path=/`, as('Basic broken'))).toMatch(/^500 .*internal/s);
    expect(await get(`${api}/children?path=/`, as('Basic YTpi'))).toMatch(/^200 .*"apps"/s);
    const foreign = as('Basic YTpi', { 'Sec-Fetch-Site': 'cross-site' });
    expect(await get(`${api}/children?path=/`, foreign)).toMatch(/^403/);
    for (const change of ['edit', 'session', 'transfer', 'members']) {
      const init = { ...CREATE, ...as('Basic YTpi', CREATE.headers) };
      expect(await get(`${api}/${change}`, init)).toMatch(/^403/);
    }
  });

  it('shows all replicas, which have no client ports', async () => {
    const first = await findFreePortBlock(6);
    const ports = [first, first + 2, first + 4];
    const discovery = ports.map((port) => `127.0.0.1:${port}`);
    const apps = await Promise.all(ports.map((port) => join({ discovery, port, dashboard: OPEN })));
    const base = await listen(apps[0]!.handler);
    // Two newcomers can vote before they have connected to each other.
    const { nodes } = await clusterAt(
      base,
      ({ health }) => health.votersAlive === 3 && health.problems.length === 0,
    );
    expect(nodes).toHaveLength(3);
  });
});

describe('with external servers', () => {
  const replicas = useReplicas();

  it("has only the probes and the application's own metrics", async () => {
    const app = await join({ servers: replicas.server.connectString, dashboard: OPEN });
    const base = await listen(app.handler);
    expect(await get(`${base}/ready`)).toMatch(/^200/);
    expect((await get(`${base}/metrics`)).match(/^[a-z].*/gm)).toEqual([
      'bellwether_app_ready 1',
      'bellwether_app_members 1',
      'bellwether_app_errors_total 0',
      'bellwether_app_work_readable 1',
      ...['queue', 'cron', 'singleton'].map(
        (kind) => `bellwether_app_work_omitted{kind="${kind}"} 0`,
      ),
    ]);
    expect(await get(`${base}/dashboard/`)).toMatch(/^404 .*external servers/s);
  });
});

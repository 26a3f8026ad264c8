// One replica of an application, which serves the benchmark's requests over HTTP. Arguments: the
// library's entry point, and a file with its `ServerPlan` as JSON.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { askMode } from '@bellwether/testbed';
import type * as Library from 'bellwether';
import type { Content } from '../failover/register.ts';
import { failoversAt } from '../failover/timeline.ts';
import type { ServerPlan } from '../zoo-config.ts';

const { joinCluster } = (await import(pathToFileURL(process.argv[2]!).href)) as typeof Library;
const plan = JSON.parse(readFileSync(process.argv[3]!, 'utf8')) as ServerPlan;

/** Each replica has a network namespace, in which all ports are free. */
const [PORT, CLIENT_PORT] = [7_400, 7_410];
const SERVER = `127.0.0.1:${CLIENT_PORT}`;

const app = await joinCluster({
  discovery: plan.peers.map(({ address }) => `${address}:${PORT}`),
  port: PORT,
  clientPort: CLIENT_PORT,
  secret: 'the secret of this benchmark, which guards nothing',
  dataDir: join(plan.dataDirectory, 'data'),
});
const registers = app.map<Content>('registers');

const ROUTES: Readonly<Record<string, (body: { key: string; value: string }) => Promise<unknown>>> =
  {
    '/role': () => askMode(SERVER),
    '/terms': async () => (await failoversAt(SERVER)).map(({ newTerm }) => newTerm),
    '/read': ({ key }) => registers.read(key),
    // A lock needs the replica's lease too.
    '/write': ({ key, value }) =>
      app
        .lock(key)
        .use(() => registers.update(key, (old) => ({ version: (old?.version ?? 0) + 1, value }))),
  };

createServer((request, response) => {
  json(request)
    .then((body) => ROUTES[request.url!]!(body as never))
    .then((result) => response.end(JSON.stringify(result ?? null)))
    .catch((error: unknown) => response.writeHead(500).end(String(error)));
}).listen(plan.clientPort);

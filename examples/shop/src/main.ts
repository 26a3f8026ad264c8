/* One replica. BELLWETHER_* variables name its directory, the other replicas and their secret. */
import { hostname } from 'node:os';
import { joinCluster } from 'bellwether';
import Fastify from 'fastify';
import { addShop } from './shop.ts';

const { HOST = '127.0.0.1', PORT = '3000', LOG_LEVEL = 'info', OPEN_DASHBOARD } = process.env;
const isDashboardOpen = OPEN_DASHBOARD === 'true';

const server = Fastify({ logger: { level: LOG_LEVEL }, return503OnClosing: false });
const app = await joinCluster({
  name: 'shop',
  replicaName: `${hostname()}, pid ${process.pid}`,
  log: server.log,
  // It listens even if the other replicas are missing.
  startWaitMs: 5_000,
  closeOnSignals: false,
  // A real shop checks its operators' login here.
  dashboard: { authorize: () => isDashboardOpen },
});
server.all('/ops/*', app.handler);
// The link opens the view of the shop's database, whose leader the page marks.
await addShop(server, app, isDashboardOpen ? '/ops/dashboard/#/cluster?group=shop' : undefined);

/** Requests in flight still need the cluster, so the server closes first. */
async function stop(): Promise<void> {
  setTimeout(() => server.server.closeAllConnections(), 5_000);
  await server.close();
  await app.close();
  process.exit();
}
for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => void stop());

await server.listen({ host: HOST, port: Number(PORT) });
// A wrong secret or a failed migration ends the process.
await app.ready();

// The application of `npm run proof -- replicas`. It runs next to the installed package, and gets
// its cluster settings from BELLWETHER_* variables. src/replicas/events.ts describes its records.
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { joinCluster } from 'bellwether';
import Fastify from 'fastify';

const { POD_NAME, EVENTS_FILE } = process.env;
/** One clock for all processes of a machine. */
const nowMs = () => Number(process.hrtime.bigint() / 1000n) / 1000;
/** Synchronous, so that a kill loses no record. */
const record = (event) =>
  appendFileSync(EVENTS_FILE, `${JSON.stringify({ pod: POD_NAME, atMs: nowMs(), ...event })}\n`);

/** The clock is read first: the hold was then valid at that time. */
function recordToken(resource, token, isHeld) {
  const atMs = nowMs();
  if (isHeld()) record({ kind: 'token', resource, token, atMs });
}

const app = await joinCluster({ name: 'shop', replicaName: POD_NAME, log: 'info' });
app.on('error', (error, source) => record({ kind: 'error', text: `${source}: ${error.message}` }));

for (const name of ['mailer', 'indexer', 'billing']) {
  app.singleton(name, async ({ signal, fencingToken, isHeld }) => {
    while (!signal.aborted) {
      recordToken(`singleton ${name}`, fencingToken, isHeld);
      await sleep(100, undefined, { signal }).catch(() => {});
    }
  });
}
app.cron('report', '* * * * * *', ({ scheduledAt, fencingToken, isHeld }) => {
  record({ kind: 'tick', scheduledMs: scheduledAt.getTime() });
  recordToken('cron', fencingToken, isHeld);
});

const orders = app.map('orders');
const visits = app.counter('visits');

const server = Fastify({ forceCloseConnections: 'idle' });
server.all('/ops/*', app.handler);
server.post('/orders/:key', async ({ params }) => {
  await orders.set(params.key, POD_NAME);
  return { own: orders.get(params.key) === POD_NAME };
});
server.post('/visits', async () => ({ count: await visits.add() }));
server.post('/invoices/:id', ({ params }) =>
  app.lock(`invoice:${params.id}`).use(async (hold) => {
    const note = () => recordToken(`lock ${params.id}`, hold.fencingToken, () => hold.isHeld);
    note();
    await sleep(5);
    note();
    return {};
  }),
);
server.get('/state', async () => {
  await orders.sync();
  return { orders: [...orders.keys()], visits: await visits.read() };
});
await server.listen({ host: '0.0.0.0', port: 8080 });

process.once('SIGTERM', () => void server.close().then(() => app.close()));

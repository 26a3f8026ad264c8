import { setTimeout as sleep } from 'node:timers/promises';
import { joinCluster } from 'bellwether';
import Fastify from 'fastify';

const server = Fastify({ logger: true });
const app = await joinCluster({ name: 'shop', log: server.log });
const flags = app.map<boolean>('flags');

const mailer = app.singleton('mailer', async ({ signal, fencingToken }) => {
  server.log.info({ fencingToken }, 'the mailer runs here');
  while (!signal.aborted) {
    await app
      .queue<{ invoice: string }>('mail')
      .use(({ value }) => server.log.info(value, 'mail sent'), { signal });
  }
});

const report = app.cron('report', '* * * * *', async ({ scheduledAt }) => {
  server.log.info({ scheduledAt, invoices: await app.counter('invoices').read() }, 'report');
});

server.all('/ops/*', app.handler);

server.get('/', async () => ({
  replicas: app.members.list().map(({ name }) => name),
  mailer: mailer.runsOn?.name,
  report: await report.status(),
  flags: Object.fromEntries(flags.entries()),
}));

server.put<{ Params: { name: string }; Body: boolean }>(
  '/flags/:name',
  { schema: { body: { type: 'boolean' } } },
  async ({ params, body }) => {
    await flags.set(params.name, body);
    return { [params.name]: body };
  },
);

server.post<{ Params: { id: string } }>('/invoices/:id', ({ params: { id } }) =>
  app.lock(`invoice:${id}`).use(async ({ signal }) => {
    // Stands for work that two requests must not do for one invoice at the same time.
    await sleep(50, undefined, { signal });
    await app.queue('mail').put({ invoice: id });
    return { number: await app.counter('invoices').add() };
  }),
);

/** Requests in flight still need the cluster, so the server closes first. */
async function stop(): Promise<void> {
  await server.close();
  await app.close();
}
for (const signal of ['SIGTERM', 'SIGINT']) process.once(signal, () => void stop());

const { HOST = '127.0.0.1', PORT = '3000' } = process.env;
await server.listen({ host: HOST, port: Number(PORT) });

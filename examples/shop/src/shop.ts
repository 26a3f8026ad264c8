import type { ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { type App, type AppQueue, isClusterError } from 'bellwether';
import { isClientError } from 'bellwether/client';
import type { Database } from 'bellwether/sqlite';
import type { FastifyInstance } from 'fastify';
import { type Booking, openShop, type Order, type Show } from './database.ts';
import { renderLists, renderPage, type Ticket } from './page.ts';

const HTML = 'text/html; charset=utf-8';
const TEXT = { type: 'string', minLength: 1, maxLength: 80, pattern: '^[^\\x00]*$' };
const DAY_MS = 86_400_000;
const ORDER = {
  type: 'object',
  required: ['id', 'show', 'name', 'seats'],
  additionalProperties: false,
  properties: {
    id: TEXT,
    show: { type: 'integer' },
    name: TEXT,
    seats: { type: 'integer', minimum: 1 },
  },
};

/** Opens the shop's database, and adds its jobs and its routes. */
export async function addShop(
  server: FastifyInstance,
  app: App,
  dashboardUrl?: string,
): Promise<Database> {
  const db = await openShop(app);

  // Each tick runs on one replica.
  app.cron('expire bookings', '*/5 * * * * *', () =>
    db.run('DELETE FROM bookings WHERE NOT paid AND expires < unixepoch()'),
  );

  // A ticket whose function throws is tried again.
  const tickets = app.queue<{ id: string }>('tickets');
  tickets.work(({ value, signal }) => sendTicket(app, value.id, signal), { concurrency: 50 });

  server.setErrorHandler((error, _request, reply) =>
    (isClusterError(error) || isClientError(error) ? reply.code(503) : reply).send(error),
  );
  server.post<{ Body: Order }>('/bookings', { schema: { body: ORDER } }, async ({ body }) => ({
    outcome: await db.transaction('book', body),
  }));
  server.post<{ Params: { id: string } }>('/bookings/:id/payment', async ({ params: { id } }) => {
    const outcome = await app
      .lock(`booking:${id}`)
      .use(({ signal }) => pay(db, tickets, id, signal));
    return { outcome };
  });
  addPages(server, app, db, dashboardUrl);
  return db;
}

/** No transaction can span a call to another system. The lock keeps two such calls apart. */
async function pay(
  db: Database,
  tickets: AppQueue<{ id: string }>,
  id: string,
  signal: AbortSignal,
): Promise<'paid' | 'expired'> {
  const booking = await db.get<Pick<Booking, 'paid'>>(
    'UPDATE bookings SET expires = unixepoch() + 120 WHERE id = ? RETURNING paid',
    id,
  );
  if (booking === undefined) return 'expired';
  if (booking.paid) return 'paid';
  // Stands for a payment provider. A crash can repeat the call, so pass `id` as its idempotency key.
  await sleep(20, undefined, { signal });
  return db.transaction(async (tx) => {
    const { changes } = await tx.run('UPDATE bookings SET paid = 1 WHERE id = ?', id);
    if (changes === 0) return 'expired';
    // The ticket commits with the payment, so no crash can separate them. The key covers a
    // request that has lost its lock, and arrives here after its own repetition.
    await tickets.put({ id }, { transaction: tx, key: id });
    return 'paid';
  });
}

/** The map lets every replica's page show the progress. */
async function sendTicket(app: App, id: string, signal: AbortSignal): Promise<void> {
  const show = (state: Ticket['state']) =>
    app
      .map<Ticket>('tickets')
      .set(id, { state, replica: app.replica.name }, { ttlMs: DAY_MS, signal });
  await show('being sent');
  // Stands for a mail service. If this replica crashes meanwhile, another sends the ticket.
  await sleep(1_000, undefined, { signal });
  await show('sent');
}

function addPages(server: FastifyInstance, app: App, db: Database, dashboardUrl?: string): void {
  const tickets = app.map<Ticket>('tickets');
  // These reads are linearizable: they show a booking that was just made through another replica.
  const shows = () => db.all<Show>('SELECT id, title, free FROM shows ORDER BY id');
  const bookings = () =>
    db.all<Booking>(
      `SELECT bookings.id, name, title, seats, paid
       FROM bookings JOIN shows ON shows.id = show ORDER BY bookings.rowid DESC LIMIT 20`,
    );
  server.get('/', async (_request, reply) =>
    reply.type(HTML).send(renderPage(await shows(), dashboardUrl)),
  );
  server.get('/lists', async (_request, reply) => {
    const latest = (await bookings()).map((row) => ({ ...row, ticket: tickets.get(row.id) }));
    const { leaderId } = db.cluster.leadership;
    const replicas = app.members
      .list()
      .map(({ name, metadata }) => ({ name, isLeader: metadata === leaderId }));
    return reply.type(HTML).send(renderLists(await shows(), latest, replicas));
  });

  const browsers = new Set<ServerResponse>();
  const notify = (): void => {
    for (const response of browsers) if (!response.writableNeedDrain) response.write('data:\n\n');
  };
  db.on('change', notify);
  tickets.on('change', notify);
  app.members.on('change', notify);
  // The database knows its leader by node ID, so each replica publishes its own.
  app
    .ready()
    .then(() => {
      db.cluster.on('leadership', notify);
      return app.members.setMetadata(db.cluster.id);
    })
    .catch((error: unknown) => server.log.warn(error, 'cannot publish the node ID'));
  server.get('/changes', (_request, reply) => {
    const response = reply.hijack().raw;
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write('retry: 200\n\n');
    browsers.add(response.once('close', () => browsers.delete(response)));
  });
  server.addHook('preClose', async () => browsers.forEach((response) => response.destroy()));
}

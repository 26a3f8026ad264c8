import type { ServerResponse } from 'node:http';
import { isClusterError } from 'bellwether';
import type { Queries } from 'bellwether/sqlite';
import Fastify from 'fastify';
import { type Booking, openShop, type Order, type Show } from './database.ts';
import { renderLists, renderPage } from './page.ts';

const { HOST = '127.0.0.1', PORT = '3000', DATA_DIR = `.bellwether/tickets-${PORT}` } = process.env;
const HTML = 'text/html; charset=utf-8';

const db = await openShop(DATA_DIR);
const server = Fastify({ logger: true });

server.addContentTypeParser(
  'application/x-www-form-urlencoded',
  { parseAs: 'string' },
  (_request, body, done) => done(null, Object.fromEntries(new URLSearchParams(String(body)))),
);

server.setErrorHandler((error, _request, reply) =>
  (isClusterError(error) ? reply.code(503) : reply).send(error),
);

function readLists(from: Pick<Queries, 'all'>): Promise<[Show[], Booking[]]> {
  return Promise.all([
    from.all<Show>('SELECT id, title, free FROM shows ORDER BY id'),
    from.all<Booking>(
      `SELECT name, title, seats, booked_at AS bookedAt
       FROM bookings JOIN shows ON shows.id = show ORDER BY bookings.rowid DESC LIMIT 20`,
    ),
  ]);
}

// Linearizable, so that the page shows a booking that was just made through another replica.
server.get('/', async (_request, reply) =>
  reply.type(HTML).send(renderPage(...(await readLists(db)))),
);

// A stale read contacts no other replica, and sees every change that this one has announced.
server.get('/lists', async (_request, reply) =>
  reply.type(HTML).send(renderLists(...(await readLists(db.stale)))),
);

const TEXT = { type: 'string', minLength: 1, maxLength: 80, pattern: '^[^\\x00]*$' };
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

server.post<{ Body: Order }>('/bookings', { schema: { body: ORDER } }, async ({ body }, reply) => {
  const outcome = await db.transaction('book', body);
  return outcome === 'booked' ? reply.redirect('/', 303) : reply.code(409).send(outcome);
});

const browsers = new Set<ServerResponse>();

server.get('/changes', (_request, reply) => {
  const response = reply.hijack().raw;
  response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
  browsers.add(response.once('close', () => browsers.delete(response)));
});

db.on('change', ({ tables }) => {
  for (const response of browsers) {
    if (!response.writableNeedDrain) response.write(`data: ${JSON.stringify(tables)}\n\n`);
  }
});

// A linearizable read succeeds only while this replica is in touch with a majority.
server.get('/ready', async () => {
  await db.with({ timeoutMs: 1000 }).get('SELECT 1');
  return 'ready';
});

/** Requests in flight still need the database, so the server closes first. */
async function stop(): Promise<void> {
  for (const response of browsers) response.destroy();
  await server.close();
  await db.close();
}
for (const signal of ['SIGTERM', 'SIGINT']) process.once(signal, () => void stop());

await server.listen({ host: HOST, port: Number(PORT) });

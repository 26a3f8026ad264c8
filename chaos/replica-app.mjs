// The application of `npm run proof -- replicas`. It runs next to the installed package, and gets
// its cluster settings from BELLWETHER_* variables. src/replicas/events.ts describes its records.
import { spawnSync } from 'node:child_process';
import { randomBytes, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { joinCluster } from 'bellwether';
import Fastify from 'fastify';

const { SERVICE_NAME, EVENTS_FILE, JOIN_OPTIONS, THROW_AFTER_MS } = process.env;
const SAMPLE_MS = 40;
const replica = `${SERVICE_NAME}.${process.pid}`;
const release = basename(import.meta.dirname);
/** One clock for all processes of a machine. */
const nowMs = () => Number(process.hrtime.bigint() / 1000n) / 1000;
/** Synchronous, so that a kill loses no record. */
const record = (event) =>
  appendFileSync(EVENTS_FILE, `${JSON.stringify({ replica, atMs: nowMs(), ...event })}\n`);
const recordError = ({ code, message }, source) =>
  record({ kind: 'error', code, text: `${source}: ${message}` });
const untilAborted = async (signal) => signal.aborted || once(signal, 'abort');

/** A hold is sampled for as long as it claims to be held, even after its function has returned. */
const holds = new Set();

function sample(hold) {
  // The clock is read first: the hold was then valid at that time.
  const atMs = nowMs();
  if (hold.isHeld()) record({ kind: 'token', resource: hold.resource, token: hold.token, atMs });
  else if (hold.hasReturned) holds.delete(hold);
}

/** In 0.5.0, that of a job is a function. */
const isHeldOf = (hold) => () => (typeof hold.isHeld === 'function' ? hold.isHeld() : hold.isHeld);

async function sampleDuring(work, resource, token, isHeld) {
  const hold = { resource, token, isHeld, hasReturned: false };
  holds.add(hold);
  sample(hold);
  await work;
  hold.hasReturned = true;
  sample(hold);
}

function block(ms) {
  for (const endMs = nowMs() + ms; nowMs() < endMs; holds.forEach(sample)) {
    spawnSync('sleep', [String(SAMPLE_MS / 1000)]);
  }
}

/** A singleton that is killed takes two replicas before it is held back. */
function crash(kind) {
  const isSilent = kind !== 'singleton' && Math.random() < 0.5;
  record({ kind: 'crashing', isSilent });
  if (!isSilent) process.exit(1);
  process.kill(process.pid, 'SIGKILL');
}

const crashIfBad = (kind) => existsSync(`${EVENTS_FILE}.crashing-${kind}`) && crash(kind);

setInterval(() => holds.forEach(sample), SAMPLE_MS).unref();
record({ kind: 'started', service: SERVICE_NAME, pid: process.pid, release });
process.on('exit', (code) => record({ kind: 'exit', code }));

const options = JSON.parse(JOIN_OPTIONS);
// An earlier release may not know these options.
if (release === 'earlier') for (const name of ['restartTimeoutMs', 'history']) delete options[name];
if (release !== 'earlier' && !process.env.BELLWETHER_DATA_DIR) options.dataDir = ':memory:';
const app = await joinCluster({ name: 'shop', log: 'info', ...options });
app.on('error', recordError);
record({ kind: 'joined' });
setInterval(() => app.hasNoMajority && record({ kind: 'noMajority' }), SAMPLE_MS).unref();

const startSingleton = (name) =>
  app.singleton(name, (hold) =>
    sampleDuring(untilAborted(hold.signal), `singleton ${name}`, hold.fencingToken, isHeldOf(hold)),
  );
for (const name of ['mailer', release]) startSingleton(name);
app.singleton('indexer', async (hold) => {
  const timer = setInterval(crashIfBad, SAMPLE_MS, 'singleton');
  await sampleDuring(
    untilAborted(hold.signal),
    'singleton indexer',
    hold.fencingToken,
    isHeldOf(hold),
  );
  clearInterval(timer);
});
app.cron('report', '* * * * * *', (run) => {
  const { scheduledAt, attempt, fencingToken } = run;
  record({ kind: 'tick', scheduledMs: scheduledAt.getTime(), attempt });
  sample({ resource: 'cron', token: fencingToken, isHeld: isHeldOf(run) });
  crashIfBad('cron');
});

const server = Fastify({ forceCloseConnections: true });
// A release with disks contains examples/shop, and gets a show that does not sell out.
const shop = new URL('shop/shop.js', import.meta.url);
const db = existsSync(shop) ? await (await import(shop)).addShop(server, app) : undefined;
const SEATS = 1e9;
if (db && !(await db.stale.get('SELECT 1 FROM shows WHERE id = 3'))) {
  await db.run('CREATE TABLE IF NOT EXISTS uploads (slot INTEGER PRIMARY KEY, text)');
  // In a deploy that adds the database, this write waits for the next replica.
  const seeded = db.run("INSERT OR IGNORE INTO shows VALUES (3, 'Proof', ?)", SEATS);
  seeded.catch(() => undefined);
  server.addHook('onRequest', async ({ url }) => {
    if (url === '/bookings' || url === '/state') await seeded;
  });
}

async function readBookings() {
  const paid = await db.all('SELECT id FROM bookings WHERE paid');
  const { seats } = await db.get(
    'SELECT free + (SELECT total(seats) FROM bookings) AS seats FROM shows WHERE id = 3',
  );
  return { paid: paid.map(({ id }) => id), lostSeats: SEATS - seats };
}

if (THROW_AFTER_MS !== undefined) {
  await sleep(Number(THROW_AFTER_MS));
  setImmediate(() => {
    throw new Error('this release is broken');
  });
  await once(process, 'exit');
}

const closing = new AbortController();
const closed = untilAborted(closing.signal);

/** No other replica wants this lock, so only the end of a lease or a session takes it away. */
async function holdOwnLock() {
  const keep = async ({ signal }) => {
    await Promise.race([untilAborted(signal), closed]);
    if (signal.aborted) record({ kind: 'lost', text: String(signal.reason) });
  };
  while (!closing.signal.aborted) {
    await app
      .lock(replica)
      .use(keep)
      .catch(() => sleep(100));
  }
}

const queues = { mixed: app.queue('mixed'), limited: app.queue('limited') };
/** An earlier release puts into both queues, but leaves the items of `limited` stored. */
const hasWorkers = 'work' in queues.mixed;

/** A worker stores a failure after 50 ms, so it precedes this write. */
async function recordThrow(id) {
  await sleep(80);
  await app.client.confirmSession().then(
    () => record({ kind: 'threw', id }),
    () => {},
  );
}

async function runItem({ value: item, attempt, signal, fencingToken }, isHeld) {
  const { id, queue, behaviour } = item;
  record({ kind: 'run', item, attempt });
  const work = async () => {
    await sleep(Math.random() * 150);
    if (behaviour === 'crashes') crash('item');
    // Longer than a silent replica stays a member.
    else if (behaviour === 'blocks') block(7_000);
    // Longer than the worker's timeout and the time to stop.
    else if (behaviour === 'hangs') await sleep(5_500);
  };
  await sampleDuring(work(), `${queue} ${id}`, fencingToken, isHeld);
  if (behaviour === 'throws' && isHeld() && !signal.aborted) void recordThrow(id);
  if (behaviour !== 'succeeds') throw new Error('a bad item');
  signal.throwIfAborted();
  record({ kind: 'done', id });
}

async function consume() {
  if (hasWorkers) {
    const options = { concurrency: 2, backoffMs: 100, timeoutMs: 3_000 };
    const run = (job) => runItem(job, isHeldOf(job));
    queues.mixed.work(run, options);
    queues.limited.work(run, { ...options, clusterConcurrency: 2 });
  }
  while (!closing.signal.aborted) {
    await queues.mixed
      .use((item) => runItem(item, () => item.isHeld), { signal: closing.signal })
      .catch(() => sleep(100));
  }
}

const orders = app.map('orders');
const visits = app.counter('visits');
let extraSingleton;

server.all('/ops/*', app.handler);
server.post('/orders/:key', async ({ params }) => {
  await orders.set(params.key, replica);
  return { own: orders.get(params.key) === replica };
});
server.post('/visits', async () => ({ count: await visits.add() }));
server.post('/invoices/:id', ({ params }) =>
  app.lock(`invoice:${params.id}`).use(async (hold) => {
    await sampleDuring(sleep(5), `lock ${params.id}`, hold.fencingToken, () => hold.isHeld);
    return {};
  }),
);
server.post('/items', async ({ body: item }) => {
  const { id, queue, attempts, delayMs, hasKey } = item;
  const options = hasWorkers ? { attempts, delayMs, key: hasKey ? id : undefined } : {};
  await queues[queue].put(item, options);
  if (options.key) await queues[queue].put({ ...item, isDuplicate: true }, options);
  return {};
});
server.post('/uploads', async () => {
  const [slot, text] = [randomInt(8), randomBytes(125_000).toString('hex')];
  await app.map('uploads').set(String(slot), text);
  await db?.run('REPLACE INTO uploads VALUES (?, ?)', slot, text);
  return {};
});
server.post('/prune', async ({ body }) => {
  await Promise.all(body.orders.map((key) => orders.delete(key)));
  await Promise.all(body.bookings.map((id) => app.map('tickets').delete(id)));
  const ids = JSON.stringify(body.bookings);
  await db?.run('DELETE FROM bookings WHERE id IN (SELECT value FROM json_each(?))', ids);
  return {};
});
server.get('/failed', async () => {
  const lists = Object.values(queues).map((queue) => queue.failed?.({ limit: 1_000 }) ?? []);
  return (await Promise.all(lists)).flat().map(({ value }) => value.id);
});
server.get('/state', async () => {
  await orders.sync();
  return {
    orders: [...orders.keys()],
    visits: await visits.read(),
    shop: db && (await readBookings()),
  };
});
server.post('/singletons/:name', async ({ params }) => {
  await extraSingleton?.stop();
  extraSingleton = startSingleton(params.name);
  return {};
});
server.post('/block/:ms', ({ params }) => {
  block(Number(params.ms));
  return {};
});
// The load balancer calls this when it has drained a replica that is stopping.
server.post('/close', () => {
  closing.abort();
  return {};
});
// Each worker of pm2 gets a port of its own.
await server.listen({ host: '0.0.0.0', port: 0, exclusive: true });
for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => record({ kind: 'stopping' }));
record({ kind: 'listening', port: server.server.address().port, hasShop: db !== undefined });
process.send?.('ready');
// Without `wait_ready`, pm2 waits for a port that the workers share.
if (process.connected) createServer().listen(0, '127.0.0.1').unref();
// Not earlier: on a busy machine, Fastify's start blocks the event loop for seconds.
void holdOwnLock();
void consume();

await closed;
await app.close();
await server.close();
// The channel to pm2 would keep the process alive.
if (process.connected) process.exit(0);

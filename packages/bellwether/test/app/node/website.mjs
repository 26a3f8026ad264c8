// A replica with a page that needs no cluster, and routes and jobs that do. See websites.ts.
import { createServer } from 'node:http';
import { joinCluster } from 'bellwether';
import { openDatabase } from 'bellwether/sqlite';

const { httpPort, migration = 'CREATE TABLE t (n)', ...options } = JSON.parse(process.argv[2]);
const app = await joinCluster({ dataDir: ':memory:', log: false, ...options });
const db = options.dataDir && (await openDatabase({ app, name: 'db', migrations: [migration] }));

const errors = [];
app.on('error', (error, source) => errors.push(`${source}: ${error.code}`));
const jobs = new Set();
const job = (name) => async () => {
  app.map('m').get('k');
  await db?.get('SELECT * FROM t');
  jobs.add(name);
};
app.singleton('s', job('singleton'));
app.cron('c', '* * * * * *', job('cron'));
app.queue('q').work(job('worker'));
app.map('m').on('change', () => app.map('m').size);

const routes = {
  page: () => 'hello',
  jobs: () => [...jobs],
  errors: () => errors,
  started: () => app.ready(),
  get: () => app.map('m').get('k'),
  set: () => app.map('m').set('k', 1),
  put: async () => void (await app.queue('q').put(1)),
  hold: async () => void (await app.lock('l').acquire()),
  free: () => app.lock('l').use(() => true),
  insert: async () => void (await db.run('INSERT INTO t VALUES (1)')),
  transaction: () => db.transaction((tx) => tx.get('SELECT 1')),
  rows: async () => (await db.all('SELECT * FROM t')).length,
  exit: () => process.exit(),
  crash: () => void setImmediate(() => JSON.parse('{')),
  likeNext: () => void process.on('SIGTERM', () => process.exit(143)),
  likeNest: () => void process.once('SIGTERM', () => process.kill(process.pid, 'SIGTERM')),
};

async function serve(request, response) {
  try {
    response.end(JSON.stringify((await routes[request.url.slice(1)]()) ?? 'ok'));
  } catch (error) {
    response.end(JSON.stringify(error.code ?? error.message));
  }
}

createServer((request, response) =>
  app.handler(request, response, () => void serve(request, response)),
).listen(httpPort, '127.0.0.1', () => console.log('listening'));

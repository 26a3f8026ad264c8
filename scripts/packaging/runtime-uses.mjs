// One use of each entry point, for other-runtimes.test.ts: `runtime-uses.mjs USE PORT`.
// It prints the result, or the code and message of the error.
import { mkdtempSync } from 'node:fs';

const [use, first] = process.argv.slice(2);
const port = Number(first);
const servers = `localhost:${port}`;
const secret = 'the secret of this test';
const newDirectory = () => mkdtempSync('data-');

async function useObjects(app) {
  await new Promise((resolve) => app.singleton('s', resolve));
  await new Promise((resolve) => app.cron('c', '* * * * * *', resolve));
  await app.queue('q').put(42);
  const { value } = await new Promise((resolve) => app.queue('q').work(resolve));
  await app.lock('l').use(() => app.map('m').set('k', value));
  await app.close();
  return app.map('m').get('k');
}

const uses = {
  async imports() {
    const orms = ['kysely', 'drizzle', 'knex', 'prisma'].map((name) => `/sqlite/${name}`);
    const entries = ['', '/client', '/recipes', '/testing', '/sqlite', ...orms];
    for (const entry of entries) await import(`bellwether${entry}`);
    return 42;
  },
  async client() {
    const { Client } = await import('bellwether/client');
    const { Lock } = await import('bellwether/recipes');
    const client = await Client.connect(servers);
    const result = await new Lock(client, '/lock').use(() => 42);
    await client.close();
    return result;
  },
  servers: async () => useObjects(await (await import('bellwether')).joinCluster({ servers })),
  alone: async () =>
    useObjects(await (await import('bellwether')).joinCluster({ dataDir: ':memory:' })),
  async signal() {
    const app = await (await import('bellwether')).joinCluster({ dataDir: ':memory:' });
    await app.lock('l').acquire();
    await new Promise((resolve) => process.on('SIGTERM', resolve).kill(process.pid, 'SIGTERM'));
    console.log('42');
    process.exit();
  },
  async replicas() {
    const { joinCluster } = await import('bellwether');
    const discovery = [port + 2, port + 4].map((each) => `localhost:${each}`);
    const join = () => joinCluster({ discovery, secret, dataDir: newDirectory() });
    const [one, two] = await Promise.all([join(), join()]);
    const result = await useObjects(one);
    await two.close();
    return result;
  },
  async script() {
    const { connectToCluster } = await import('bellwether');
    return useObjects(await connectToCluster({ discovery: [`localhost:${port + 6}`], secret }));
  },
  async cluster() {
    const { Cluster } = await import('bellwether');
    const restore = () => ({ write() {}, end() {} });
    const cluster = await Cluster.start({
      id: 1,
      peers: [{ id: 1, host: '127.0.0.1', port: port + 2 }],
      dataDir: newDirectory(),
      stateMachine: { apply: () => 42, snapshot: () => [], restore },
    });
    const result = await cluster.propose(new Uint8Array(1));
    await cluster.stop();
    return result;
  },
  async sqlite() {
    const { openDatabase } = await import('bellwether/sqlite');
    const db = await openDatabase({ dataDir: newDirectory(), migrations: ['CREATE TABLE t (n)'] });
    const { n } = await db.get('INSERT INTO t VALUES (42) RETURNING n');
    await db.close();
    return n;
  },
  async testing() {
    const { startTestServer } = await import('bellwether/testing');
    await (await startTestServer()).stop();
    return 42;
  },
};

console.log(String(await uses[use]().catch((error) => `${error.code}: ${error.message}`)));

// Uses the library and the client as an application does. Its caller imports them, each in the way
// of its own tool. SCENARIO holds the ports, keys and data directory: see ../../app.ts.

const IDS = [1, 2, 3];
const host = 'localhost';

function counter({ CommandRejected, jsonCodec, jsonRestore, jsonSnapshot }) {
  let value = 0;
  return {
    codec: jsonCodec(),
    apply(amount) {
      if (amount < 0) throw new CommandRejected('negative');
      return (value += amount);
    },
    query: () => value,
    snapshot: () => jsonSnapshot(value),
    restore: () => jsonRestore((restored) => (value = restored)),
  };
}

/** Three nodes over TLS, with snapshots. The sum is read after a restart. */
async function useCluster(library, { ports, dataDir, node }) {
  const start = (id) =>
    library.Cluster.start({
      id,
      peers: IDS.map((each) => ({ id: each, host, port: ports[each] })),
      dataDir: `${dataDir}/${id}`,
      stateMachine: counter(library),
      tls: { material: node },
      retention: { snapshotAfterBytes: 1024, entriesKept: 1 },
    });
  const nodes = await Promise.all(IDS.map(start));
  for (let i = 0; i < 42; i++) await nodes[i % 3].propose(1);
  const rejection = await nodes[0].propose(-1).catch((error) => error);
  const twice = await start(1).catch((error) => error);
  await Promise.all(nodes.map((each) => each.stop()));
  const restarted = await Promise.all(IDS.map(start));
  const sum = await restarted[1].read();
  await Promise.all(restarted.map((each) => each.stop()));
  return { sum, isRejected: rejection instanceof library.ClusterError, startedTwice: twice.code };
}

async function useGroup(library, { ports, dataDir }) {
  const peers = [{ id: 1, host, port: ports[0] }];
  const options = { id: 1, peers, dataDir: `${dataDir}/host` };
  let sum;
  for (const amount of [3, 4]) {
    const node = await library.ClusterHost.start(options);
    sum = await (await node.group('orders', counter(library))).propose(amount);
    await node.stop();
  }
  return sum;
}

async function useClient({ Client, ClientError }, { Lock }, { server, client: keys }) {
  const client = await Client.connect(server, { tls: async () => keys });
  const isHeld = await new Lock(client, '/lock').use((hold) => hold.isHeld);
  await client.close();
  // The recipes throw the classes of the client's entry point.
  const error = await new Lock(client, '/lock').use(() => {}).catch((caught) => caught);
  return { isHeld, isClientError: error instanceof ClientError };
}

/** Two replicas that find each other, with a secret. */
async function useApp({ joinCluster, rateLimitStore }, { Client }, { discovery }) {
  const secret = 'the secret of this scenario';
  const join = (port) =>
    joinCluster({ dataDir: ':memory:', 
      discovery: discovery.map((each) => `127.0.0.1:${each}`),
      port,
      secret,
      log: false,
      dashboard: { authorize: () => true },
    });
  const [one, two] = await Promise.all(discovery.map(join));
  await one.lock('flags').use(() => one.map('flags').set('beta', true));
  const { nextRunAt } = await two.cron('report', '0 3 * * *', () => {}).status();
  // No `require`, which esbuild does not support in an ESM bundle.
  const { createServer } = process.getBuiltinModule('node:http');
  const server = createServer(two.handler).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const statusOf = async (path) =>
    (await fetch(`http://127.0.0.1:${server.address().port}/${path}`)).status;
  const result = {
    flag: await two.map('flags').read('beta'),
    hour: nextRunAt.getUTCHours(),
    isClient: one.client instanceof Client,
    hasStore: typeof rateLimitStore(one, 'api').increment === 'function',
    metrics: await statusOf('metrics'),
    dashboard: await statusOf('dashboard/'),
  };
  server.close().closeAllConnections();
  await Promise.all([one.close(), two.close()]);
  return result;
}

exports.runScenario = async function runScenario(library, client, recipes) {
  const settings = JSON.parse(process.env.SCENARIO);
  return {
    cluster: await useCluster(library, settings),
    group: await useGroup(library, settings),
    client: await useClient(client, recipes, settings),
    app: await useApp(library, client, settings),
  };
};

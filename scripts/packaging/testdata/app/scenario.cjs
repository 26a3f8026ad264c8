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

exports.runScenario = async function runScenario(library, client, recipes) {
  const settings = JSON.parse(process.env.SCENARIO);
  return {
    cluster: await useCluster(library, settings),
    group: await useGroup(library, settings),
    client: await useClient(client, recipes, settings),
  };
};

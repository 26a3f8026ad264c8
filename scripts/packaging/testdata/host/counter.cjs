// A replicated counter, as a `Cluster` or as a named group of a `ClusterHost`.
const { Cluster, ClusterHost, jsonCodec, jsonRestore, jsonSnapshot } = require('bellwether');

function counter() {
  let count = 0;
  return {
    codec: jsonCodec(),
    apply: (amount) => (count += amount),
    query: () => count,
    snapshot: () => jsonSnapshot(count),
    restore: () => jsonRestore((state) => (count = state)),
  };
}

/** Resolves with the counter's cluster and the node that has it. */
exports.startCounter = async (kind, options) => {
  if (kind === 'Cluster') {
    const cluster = await Cluster.start({ ...options, stateMachine: counter() });
    return { cluster, node: cluster };
  }
  const node = await ClusterHost.start({ ...options, stateMachineFor: counter });
  return { cluster: await node.group('counter'), node };
};

exports.KINDS = ['Cluster', 'ClusterHost'];

/** The options of a cluster of one. */
exports.alone = (dataDir) => ({ id: 1, peers: [{ id: 1, host: 'localhost', port: 0 }], dataDir });

/** The members, at the ports in the environment. */
exports.peersAt = (host) =>
  process.env.PORTS.split(',').map((port, at) => ({ id: at + 1, host, port: Number(port) }));

// Three workers of node:cluster are the members; a fourth tries the port of the first.
const cluster = require('node:cluster');
const { once } = require('node:events');
const { peersAt, startCounter } = require('./counter.cjs');

const [kind] = process.argv.slice(2);

async function primary() {
  const fork = async (id) => (await once(cluster.fork({ ID: id }), 'message'))[0];
  console.log((await Promise.all([1, 2, 3].map(fork))).sort().join(' '), await fork(1));
  cluster.disconnect();
}

async function member() {
  const dataDir = `cluster-${kind}-${cluster.worker.id}`;
  try {
    const options = { id: Number(process.env.ID), peers: peersAt('localhost'), dataDir };
    const started = await startCounter(kind, options);
    process.once('disconnect', () => void started.node.stop());
    process.send(await started.cluster.propose(1));
  } catch (error) {
    process.send(error.code);
  }
}

void (cluster.isPrimary ? primary() : member());

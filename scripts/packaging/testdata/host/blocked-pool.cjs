// Occupies every thread of libuv's pool, then runs a cluster of three through snapshots and a restart.
const assert = require('node:assert');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { peersAt, startCounter } = require('./counter.cjs');

const [kind] = process.argv.slice(2);
const directory = fs.mkdtempSync('pool-');
const retention = { snapshotAfterBytes: 2_000, entriesKept: 0, segmentBytes: 65_536 };
const start = (id) =>
  startCounter(kind, { id, peers: peersAt('127.0.0.1'), dataDir: `${directory}/${id}`, retention });

async function main() {
  // Opening a FIFO for reading blocks until there is a writer.
  const fifo = `${directory}/fifo`;
  execFileSync('mkfifo', [fifo]);
  for (let n = 0; n < Number(process.env.UV_THREADPOOL_SIZE); n += 1) fs.open(fifo, () => {});
  let isBlocked = true;
  fs.stat(fifo, () => (isBlocked = false));

  const nodes = await Promise.all([1, 2, 3].map(start));
  await nodes.pop().node.stop();
  let written = 0;
  // Enough to fill several segments, and until the absent node needs a snapshot.
  while (written < 10_000 || nodes.some(({ cluster }) => cluster.status.raft.firstIndex < 100)) {
    await Promise.all(Array.from({ length: 500 }, () => nodes[0].cluster.propose(1)));
    written += 500;
    await sleep(1);
  }
  nodes.push(await start(3));
  assert.equal(await nodes[2].cluster.read(), written);
  await Promise.all(nodes.map(({ node }) => node.stop()));

  console.log('blocked throughout:', isBlocked);
  fs.openSync(fifo, 'w');
}
void main();

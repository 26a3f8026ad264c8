// One of three instances. It adds 1 at each start, and records the result.
const { appendFileSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { peersAt, startCounter } = require('./counter.cjs');

const [kind, name] = process.argv.slice(2);
const id = Number(process.env.NODE_APP_INSTANCE) + 1;

/** `pm2 reload` starts the new process before it stops the old one. */
async function startOnceFree(options) {
  for (;;) {
    try {
      return await startCounter(kind, options);
    } catch (error) {
      if (error.code !== 'locked') throw error;
      await sleep(200);
    }
  }
}

async function main() {
  const options = { id, peers: peersAt('localhost'), dataDir: `${name}-${id}` };
  const { cluster, node } = await startOnceFree(options);
  process.once('SIGINT', () => void node.stop().then(() => process.exit()));
  appendFileSync(`${name}.txt`, `${await cluster.propose(1)}\n`);
}
void main();

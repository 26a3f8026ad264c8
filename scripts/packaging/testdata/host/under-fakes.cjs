// Uses the client, a lock, a Cluster, a group and an application while fake timers are installed.
const assert = require('node:assert');
const { mkdtempSync } = require('node:fs');

const HOUR_MS = 3_600_000;
const SOON = { timeoutMs: 20 };
/** Shorter than the jumps of the fake clock, and longer than any test. */
const LATER = { timeoutMs: HOUR_MS / 2 };

async function useLock(onStarted, advance) {
  const { Client } = require('bellwether/client');
  const { Lock } = require('bellwether/recipes');
  const server = `localhost:${process.env.CLIENT_PORT}`;
  const [holder, other] = await Promise.all([Client.connect(server), Client.connect(server)]);
  onStarted();
  const path = `/lock-${process.pid}-${Math.random()}`;
  let next;
  await new Lock(holder, path).use(async (hold) => {
    const refused = new Lock(other, path).use(() => {}, SOON);
    await assert.rejects(refused, { code: 'operationTimeout' });
    next = new Lock(other, path).use(() => 'next', LATER);
    advance(HOUR_MS);
    await holder.exists(path);
    assert.ok(hold.isHeld && !hold.signal.aborted);
  });
  assert.equal(await next, 'next');
  await Promise.all([holder.close(), other.close()]);
}

async function useCluster(kind, onStarted, advance) {
  const { alone, startCounter } = require('./counter.cjs');
  const { cluster, node } = await startCounter(kind, alone(mkdtempSync('fakes-')));
  onStarted();
  const led = new AbortController();
  const work = async (term) => {
    const proposed = cluster.propose(1, LATER);
    advance(HOUR_MS);
    assert.ok(term.isHeld && !term.signal.aborted);
    assert.equal(await proposed, 1);
    led.abort();
  };
  await cluster.lead(work, { signal: led.signal });
  assert.equal(await cluster.read(), 1);
  await node.stop();
}

async function useApp(onStarted, advance) {
  const app = await require('bellwether').joinCluster({ dataDir: ':memory:' });
  onStarted();
  await new Promise((resolve) => app.singleton('mailer', resolve));
  await app.lock('flags').use(async (hold) => {
    advance(HOUR_MS);
    await app.map('flags').set('beta', true);
    assert.ok(hold.isHeld);
  });
  await app.close();
}

async function waitWithoutQuorum() {
  const { alone, startCounter } = require('./counter.cjs');
  const options = alone(mkdtempSync('fakes-'));
  options.peers = [
    { id: 1, host: 'localhost', port: Number(process.env.FREE_PORT) },
    { id: 2, host: 'localhost', port: Number(process.env.FREE_PORT) + 1 },
  ];
  const { cluster } = await startCounter('Cluster', options);
  await assert.rejects(cluster.propose(1, SOON), { code: 'TIMED_OUT' });
  await cluster.stop();
}

/** FAKE_FROM says when the fakes are installed: before the `import`, or after each `start`. */
exports.runUnder = async ({ install, uninstall, advance }) => {
  const isEarly = process.env.FAKE_FROM === 'import';
  const onStarted = isEarly ? () => {} : install;
  const onStopped = isEarly ? () => {} : uninstall;
  if (isEarly) install();
  await useLock(onStarted, advance);
  for (const kind of ['Cluster', 'ClusterHost']) {
    onStopped();
    await useCluster(kind, onStarted, advance);
  }
  onStopped();
  await useApp(onStarted, advance);
  await waitWithoutQuorum();
  uninstall();
};

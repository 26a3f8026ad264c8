// A user's program for discovery.test.ts: one replica with a counter, driven over standard input.
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { ClusterHost, joinCluster, valueCodec, valueRestore, valueSnapshot } from 'bellwether';
import { openDatabase } from 'bellwether/sqlite';

const { kind, ...options } = JSON.parse(process.argv[2]);
const read = (name) => readFileSync(new URL(`keys/${name}`, import.meta.url), 'utf8');
const pem = read('node-app.test.pem');
const settings = { ...options, tls: { material: { key: pem, cert: pem, ca: [read('ca.pem')] } } };
const WITHOUT_TIMEOUT = { timeoutMs: Infinity };

class Counter {
  codec = valueCodec();
  #sum = 0;

  apply(amount) {
    return (this.#sum += amount);
  }

  snapshot() {
    return valueSnapshot(this.#sum);
  }

  restore() {
    return valueRestore((sum) => (this.#sum = sum));
  }
}

async function startApp() {
  const app = await joinCluster(settings);
  return (amount) => app.counter('orders').add(amount);
}

async function startGroup() {
  const host = await ClusterHost.start({ ...settings, stateMachineFor: () => new Counter() });
  const group = await host.group('orders', undefined, WITHOUT_TIMEOUT);
  return (amount) => group.propose(amount, WITHOUT_TIMEOUT);
}

async function startDatabase(place) {
  const db = await openDatabase({ ...place, migrations: ['CREATE TABLE orders (amount INTEGER)'] });
  return async (amount) => {
    await db.run('INSERT INTO orders VALUES (?)', amount);
    return (await db.get('SELECT sum(amount) AS sum FROM orders')).sum;
  };
}

const START = {
  app: startApp,
  group: startGroup,
  sqlite: () => startDatabase(settings),
  'sqlite-group': async () =>
    startDatabase({ clusterHost: await ClusterHost.start(settings), name: 'orders' }),
};
const add = await START[kind]();
console.log('joined');
for await (const line of createInterface(process.stdin)) {
  console.log(`added ${line}: ${String(await add(Number(line)))}`);
}
process.exit();

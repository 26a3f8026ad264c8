// A user's program for failover.ts: one replica with a counter, driven over standard input.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';
import { ClusterHost, joinCluster, valueCodec, valueRestore, valueSnapshot } from 'bellwether';
import { openDatabase } from 'bellwether/sqlite';

const { kind, ...options } = JSON.parse(process.argv[2]);
const read = (name) => readFileSync(new URL(`certs/${name}`, import.meta.url), 'utf8');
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

const isLeader = ({ leadership }) => leadership.role === 'leader';

async function startApp() {
  // A busy machine must not end a session, which would leave an addition indeterminate.
  const app = await joinCluster({ dataDir: ':memory:', ...settings, sessionTimeoutMs: 30_000 });
  const server = createServer(app.handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    add: (amount) => app.counter('orders').add(amount),
    async isLeader() {
      const metrics = await fetch(`http://127.0.0.1:${server.address().port}/metrics`);
      return /^bellwether_is_leader 1$/m.test(await metrics.text());
    },
  };
}

async function startGroup() {
  const host = await ClusterHost.start({ ...settings, stateMachineFor: () => new Counter() });
  const group = await host.group('orders', undefined, WITHOUT_TIMEOUT);
  return {
    add: (amount) => group.propose(amount, WITHOUT_TIMEOUT),
    isLeader: () => isLeader(group),
  };
}

async function startDatabase(place) {
  const db = await openDatabase({ ...place, migrations: ['CREATE TABLE orders (amount INTEGER)'] });
  const add = async (amount) => {
    await db.run('INSERT INTO orders VALUES (?)', amount);
    return (await db.get('SELECT sum(amount) AS sum FROM orders')).sum;
  };
  return { add, isLeader: () => isLeader(db.cluster) };
}

const START = {
  app: startApp,
  group: startGroup,
  sqlite: () => startDatabase(settings),
  'sqlite-group': async () =>
    startDatabase({ clusterHost: await ClusterHost.start(settings), name: 'orders' }),
};
const replica = await START[kind]();
console.log('joined');
for await (const line of createInterface(process.stdin)) {
  const [n, question, amount] = line.split(' ');
  console.log(`answer ${n}: ${String(await replica[question](Number(amount)))}`);
}
process.exit();

// A user's program for discovery.test.ts: one replica with a counter, driven over standard input.
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { ClusterHost, joinCluster, valueCodec, valueRestore, valueSnapshot } from 'bellwether';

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

const add = await (kind === 'app' ? startApp() : startGroup());
console.log('joined');
for await (const line of createInterface(process.stdin)) {
  console.log(`added ${line}: ${String(await add(Number(line)))}`);
}
process.exit();

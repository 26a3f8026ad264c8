// A user's program for library.test.ts: one node, as a Cluster or as a group, driven over IPC.
import { readFileSync } from 'node:fs';
import { Cluster, ClusterHost, valueCodec, valueRestore, valueSnapshot } from 'bellwether';

const { kind, version, ...options } = JSON.parse(process.argv[2]);

class Store {
  version = version;
  codec = valueCodec();
  #values = new Map();

  requiredVersion({ type }) {
    return type === 'delete' ? 2 : 1;
  }

  apply({ type, key, value }) {
    if (type === 'set') this.#values.set(key, value);
    else if (type === 'delete' && version >= 2) this.#values.delete(key);
    else throw new Error(`unknown command ${type}`);
    return this.#values.size;
  }

  query() {
    return this.#values;
  }

  snapshot() {
    return valueSnapshot(this.#values);
  }

  restore() {
    return valueRestore((values) => (this.#values = values));
  }
}

const pem = readFileSync('keys/node-localhost.pem', 'utf8');
const settings = {
  ...options,
  tls: { material: { key: pem, cert: pem, ca: [readFileSync('keys/ca.pem', 'utf8')] } },
  onFatal: (error) => process.send({ failedEntry: error.entry?.id }),
};
const host =
  kind === 'group' ? await ClusterHost.start({ ...settings, placement: 'manual' }) : undefined;
const cluster = await (host?.group('orders', new Store(), { timeoutMs: Infinity }) ??
  Cluster.start({ ...settings, stateMachine: new Store() }));

const CALLS = {
  propose: (command) => cluster.propose(command, { timeoutMs: Infinity }),
  proposeOrTimeOut: (command) => cluster.propose(command),
  readStale: () => cluster.read(undefined, { consistency: 'stale', timeoutMs: Infinity }),
  barrier: () => cluster.readBarrier({ timeoutMs: Infinity }),
  hasSnapshot: () => cluster.status.raft.firstIndex > 1,
  lowestVersion: () => cluster.lowestVersion,
  stop: () => (host ?? cluster).stop(),
  blockWhileHeld: () =>
    new Promise((resolve) => {
      void cluster.lead((term) => {
        const beganMs = performance.now();
        while (term.isHeld) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
        const heldMs = performance.now() - beganMs;
        term.signal.addEventListener('abort', () => resolve([heldMs, term.signal.reason.message]));
      });
    }),
};

async function answer({ id, call, argument }) {
  try {
    process.send({ id, value: await CALLS[call](argument) });
  } catch (error) {
    process.send({ id, value: { code: error.code } });
  }
}

process.on('message', (question) => void answer(question));
process.on('disconnect', () => process.exit());
process.send({ id: 0 });

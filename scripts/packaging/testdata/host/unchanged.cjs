// Compares the state of the process before the import, while nodes run, and after they stop.
const assert = require('node:assert');
const { hash } = require('node:crypto');
const { EventEmitter } = require('node:events');
const { Socket } = require('node:net');
const v8 = require('node:v8');

const SHARED = [Object, Array, Error, Promise, Symbol, Buffer, EventEmitter, Socket];
const propertiesOf = (object) =>
  Reflect.ownKeys(object).map((key) => [key, Object.getOwnPropertyDescriptor(object, key)]);
const state = () => ({
  globals: Reflect.ownKeys(globalThis),
  shared: SHARED.flatMap((each) => [each, each.prototype]).map(propertiesOf),
  listeners: process.eventNames().map((name) => [name, process.listenerCount(name)]),
  flags: v8.cachedDataVersionTag(),
  // A failure prints the state.
  environment: hash('sha256', JSON.stringify(process.env)),
  others: [process.umask(), process.cwd(), process.title, Buffer.poolSize],
});

async function main() {
  const before = state();
  const { alone, KINDS, startCounter } = require('./counter.cjs');
  require('bellwether/client');
  require('bellwether/recipes');
  for (const kind of KINDS) {
    const { cluster, node } = await startCounter(kind, alone(`${process.argv[2]}-${kind}`));
    console.log(await cluster.propose(1));
    assert.deepStrictEqual(state(), before);
    await node.stop();
  }
  const app = await require('bellwether').joinCluster({ dataDir: ':memory:',  closeOnSignals: false });
  await app.map('flags').set('beta', true);
  assert.deepStrictEqual(state(), before);
  await app.close();
  assert.deepStrictEqual(state(), before);
}
void main();

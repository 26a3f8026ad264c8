// Runs a node in a worker, terminates that during writes, and opens the directory again.
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const { isMainThread, parentPort, Worker } = require('node:worker_threads');
const { alone, startCounter } = require('./counter.cjs');

const [kind, role] = process.argv.slice(2);
const start = () => startCounter(kind, alone(`worker-${kind}`));

async function tryToOpen() {
  try {
    const { cluster, node } = await start();
    const count = await cluster.read();
    await node.stop();
    return count > 0 ? 'opened' : 'empty';
  } catch (error) {
    return error.code;
  }
}

async function write() {
  const { cluster } = await start();
  parentPort.postMessage(await cluster.propose(1));
  for (;;) await cluster.propose(1);
}

async function supervise() {
  const inOtherProcess = () => String(execFileSync(process.execPath, [__filename, kind, 'other']));
  const contenders = process.platform === 'linux' ? [tryToOpen, inOtherProcess] : [tryToOpen];
  for (const contender of contenders) {
    const worker = new Worker(__filename, { argv: [kind] });
    await once(worker, 'message');
    const whileAlive = await contender();
    await worker.terminate();
    console.log(whileAlive, await contender());
  }
}

if (!isMainThread) void write();
else if (role === 'other') void tryToOpen().then((outcome) => process.stdout.write(outcome));
else void supervise();

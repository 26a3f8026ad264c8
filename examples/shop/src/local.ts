/* Runs three replicas on this machine behind one port, and restarts any that ends. */
import cluster from 'node:cluster';
import { join, resolve } from 'node:path';

const REPLICAS = 3;
/** Long enough to watch the shop work without the replica. */
const RESTART_MS = 3_000;

const directory = resolve(process.env['BELLWETHER_DATA_DIR'] ?? '.bellwether');
const environment = {
  BELLWETHER_DISCOVERY: 'local',
  BELLWETHER_EXPECTED_REPLICAS: REPLICAS,
  BELLWETHER_DATA_DIR: directory,
  HOST: '127.0.0.1',
  LOG_LEVEL: 'warn',
  OPEN_DASHBOARD: true,
};

let isStopping = false;
let started = 0;

function stop(): void {
  isStopping = true;
  for (const worker of Object.values(cluster.workers ?? {})) worker?.process.kill();
}

cluster.on('listening', ({ process: { pid } }, { port }) => {
  console.log(`replica ${pid} is serving`);
  if (++started !== REPLICAS) return;
  console.log(`
The shop:      http://127.0.0.1:${port}/
Its dashboard: http://127.0.0.1:${port}/ops/dashboard/
Crash a replica with "kill -9 ${pid}". Ctrl+C stops all.
`);
});
cluster.on('exit', ({ process: { pid } }, code) => {
  if (isStopping) return;
  if (started === 0 && code > 0) {
    process.exitCode = code;
    return stop();
  }
  console.log(`replica ${pid} has ended`);
  setTimeout(() => isStopping || cluster.fork(environment), RESTART_MS);
});
for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, stop);

console.log(`starting ${REPLICAS} replicas in ${directory}`);
cluster.setupPrimary({ exec: join(import.meta.dirname, 'main.js') });
for (let count = 0; count < REPLICAS; count++) cluster.fork(environment);

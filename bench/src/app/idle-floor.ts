// The least that an idle replica has to do, in bare Node.js: a worker with a timer for failure
// detection, and heartbeats over TLS. Arguments: `leader` or `follower`, and the leader's port.
import { connect, createServer, type TLSSocket } from 'node:tls';
import { isMainThread, Worker } from 'node:worker_threads';

const TICK_MS = 50;
const HEARTBEAT_TICKS = 2;
const MESSAGE = Buffer.alloc(128);
const KEY = { identity: 'floor', psk: Buffer.alloc(32, 1) };
const TLS = {
  minVersion: 'TLSv1.3',
  ciphers: 'TLS_AES_128_GCM_SHA256',
  ca: [] as string[],
} as const;

const argv = process.argv.slice(2);
const address = { host: '127.0.0.1', port: Number(argv[1]) };
const followers: TLSSocket[] = [];
let ticks = 0;

function lead(): void {
  const server = createServer({ ...TLS, pskCallback: () => KEY.psk }, (socket) => {
    followers.push(socket.setNoDelay().on('data', () => {}));
  });
  server.listen(address);
}

function follow(): void {
  const socket = connect({
    ...TLS,
    ...address,
    pskCallback: () => KEY,
    checkServerIdentity: () => undefined,
  });
  socket.setNoDelay().on('data', () => socket.write(MESSAGE));
  socket.on('error', () => setTimeout(follow, TICK_MS));
}

function tick(): void {
  if (++ticks % HEARTBEAT_TICKS === 0) for (const socket of followers) socket.write(MESSAGE);
}

if (isMainThread) new Worker(new URL(import.meta.url), { argv }).ref();
else {
  setInterval(tick, TICK_MS);
  if (argv[0] === 'leader') lead();
  else follow();
}

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { FRAME, Tunnel } from '../../src/run/forward/tunnel.ts';
import { TunnelPool } from '../../src/run/forward/tunnel-pool.ts';
import { FORWARD_LIMITS } from '../../src/run/limits.ts';

const REQUEST = { token: 1, from: 'b', port: 80, target: 81, kind: 'http' } as const;

it('a standby opens few tunnels at once, and gives none up with its request', async () => {
  const dials: AbortSignal[] = [];
  const pool = new TunnelPool('active', {
    peers: () => [],
    connect: (_, signal) =>
      new Promise((_resolve, reject) => {
        dials.push(signal);
        signal.addEventListener('abort', () => reject(new Error('aborted')));
      }),
  });
  const late = new AbortController();
  const open = () => pool.open(REQUEST, late.signal).catch(() => 'refused');
  const requests = Array.from({ length: FORWARD_LIMITS.dialsMax }, open);
  await nextTurn();
  late.abort();
  await nextTurn();
  expect(dials.map(({ aborted }) => aborted)).toEqual(
    Array.from({ length: FORWARD_LIMITS.handshakesMax }, () => false),
  );
  pool.close();
  expect(new Set(await Promise.all(requests))).toEqual(new Set(['refused']));
});

it('a tunnel that a request gets at its last moment has time for its answer', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  onTestFinished(() => void (socket.destroy(), server.close()));
  const active = new Tunnel(((await once(server, 'connection')) as [Socket])[0]);
  const late = new AbortController();
  active.onControl = () => {
    late.abort();
    active.send(FRAME.accept);
  };
  const pool = new TunnelPool('active', { peers: () => [], connect: async () => socket });
  await pool.open(REQUEST, late.signal);
  expect(socket.destroyed).toBe(false);
  pool.close();
});

import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { TunnelPool } from '../../src/run/forward/tunnel-pool.ts';
import { FORWARD_LIMITS } from '../../src/run/limits.ts';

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
  const open = () =>
    pool
      .open({ token: 1, from: 'b', port: 80, target: 81, kind: 'http' }, late.signal)
      .catch(() => 'refused');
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

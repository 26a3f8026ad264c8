import { expect, it, onTestFinished, vi } from 'vitest';
import { Cluster } from '../src/index.ts';
import { SilenceWatch } from '../src/service/channel/silence-watch.ts';
import { LIMITS } from '../src/shared/limits.ts';
import type { ToService } from '../src/shared/messages.ts';
import { Accounts } from './embedding/accounts.ts';
import { temporaryDirectory } from './support.ts';

const CHECKS = LIMITS.silentAfterMs / LIMITS.silenceCheckMs;

function watched() {
  const silences: number[] = [];
  let action: (() => void) | undefined;
  const onMessage = (message: ToService): void => {
    if (message.type === 'silence') silences.push(message.silentMs);
  };
  const every = (_intervalMs: number, given: () => void): (() => void) => {
    action = given;
    return () => (action = undefined);
  };
  const watch = new SilenceWatch({ onMessage, onError: () => {}, onExit: () => {} }, { every });
  const hear = (type: ToService['type']): void => watch.onMessage({ type } as ToService);
  const check = (times: number): void => {
    for (let done = 0; done < times; done += 1) action?.();
  };
  return { silences, hear, check };
}

it('reports a silence after several empty checks, and its end at the second status', () => {
  const { silences, hear, check } = watched();
  hear('started');
  check(CHECKS);
  hear('committed');
  check(CHECKS);
  expect(silences).toEqual([]);
  check(2);
  hear('status');
  expect(silences).toEqual([LIMITS.silentAfterMs, LIMITS.silentAfterMs + LIMITS.silenceCheckMs]);
  hear('status');
  hear('status');
  expect(silences.slice(2)).toEqual([0]);
});

it('expects no messages before the start or after the stop', () => {
  const { silences, hear, check } = watched();
  check(2 * CHECKS);
  hear('started');
  hear('stopped');
  check(2 * CHECKS);
  expect(silences).toEqual([]);
});

it('leaves a Cluster without a leader while its consensus thread is silent', async () => {
  const peers = [{ id: 1, host: '127.0.0.1', port: 0 }];
  const options = { id: 1, peers, dataDir: temporaryDirectory(), stateMachine: new Accounts() };
  const cluster = await Cluster.start(options);
  onTestFinished(() => cluster.stop());
  const wait = { timeout: 10_000 };
  await expect.poll(() => cluster.leadership.isServing, wait).toBe(true);
  const led = cluster.leadership;
  const muted = vi.spyOn(SilenceWatch.prototype, 'onMessage').mockReturnValue();
  onTestFinished(() => muted.mockRestore());
  const lost = { role: 'follower', term: led.term, leaderId: 0, isServing: false };
  await expect.poll(() => cluster.leadership, wait).toEqual(lost);
  expect(cluster.status).toMatchObject({ leadership: lost, raft: { leaderId: 0 } });
  muted.mockRestore();
  await expect.poll(() => cluster.leadership, wait).toEqual(led);
  expect(cluster.status.consensusSilentMs).toBeUndefined();
}, 30_000);

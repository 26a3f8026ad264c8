import { setTimeout as sleep } from 'node:timers/promises';
import { consensusProcess, signalProcess } from '@bellwether/testbed';
import { POLL_MS } from '../limits.ts';
import type { ChaosNode } from '../nodes/chaos-node.ts';
import { NOTHING_TO_HEAL, type Begin } from './scene.ts';

/** Maximum time that a rolling restart waits for each node. */
const SERVING_MS_MAX = 8_000;

export const kill: Begin = async ({ node }) => {
  await node.kill();
  return () => Promise.resolve(node.start());
};

export const killOne: Begin = async ({ node, strike }) => {
  await node.killOne(strike.amount < 0.5 ? 'service' : 'consensus');
  return () => Promise.resolve(node.start());
};

export const killAll: Begin = async ({ cluster }) => {
  const running = cluster.nodes.filter(({ isRunning, isLasting }) => isRunning && !isLasting);
  await Promise.all(running.map((node) => node.kill()));
  return () => Promise.resolve(running.forEach((node) => node.start()));
};

export const stop: Begin = async ({ node }) => {
  await node.stop();
  return () => Promise.resolve(node.start());
};

export const rolling: Begin = async ({ cluster, strike, isOver }) => {
  for (const id of strike.order) {
    const node = cluster.node(id);
    if (isOver()) break;
    if (!node.isActive || node.isLasting) continue;
    await node.stop();
    node.start();
    await waitUntilServing(node, isOver);
  }
  return NOTHING_TO_HEAL;
};

export const pause: Begin = ({ node }) => {
  node.signal('SIGSTOP');
  return Promise.resolve(() => Promise.resolve(node.signal('SIGCONT')));
};

export const pauseConsensus: Begin = ({ node }) => {
  // The node counts as paused, so that no other fault waits for its exit.
  node.signal('SIGSTOP');
  const consensus = consensusProcess(node.pid!);
  signalProcess(node.pid!, 'SIGCONT');
  return Promise.resolve(() => {
    // A service that was already stopping may have left it behind.
    if (consensus !== undefined) signalProcess(consensus, 'SIGCONT');
    return Promise.resolve(node.signal('SIGCONT'));
  });
};

async function waitUntilServing(node: ChaosNode, isOver: () => boolean): Promise<void> {
  const untilMs = performance.now() + SERVING_MS_MAX;
  while (!isOver() && performance.now() < untilMs) {
    if ((await node.mode()) !== undefined) return;
    await sleep(POLL_MS);
  }
}

import { randomUUID } from 'node:crypto';
import { LatencyHistogram } from '../histogram.ts';
import type { Coordination } from './coordination.ts';

export const TASKS = ['lock', 'elect', 'register', 'watch'] as const;
export type Task = (typeof TASKS)[number];

type Operation = () => Promise<unknown>;

/** One operation acquires and releases. For a watch, it changes a value and waits for the event. */
async function operationOf(client: Coordination, task: Task): Promise<Operation> {
  const name = randomUUID();
  if (task !== 'watch') return async () => (await client[task](name))();
  let onChange = (): void => undefined;
  const change = await client.watch(name, () => onChange());
  return () => Promise.all([new Promise<void>((resolve) => (onChange = resolve)), change()]);
}

export interface TaskResult {
  readonly perSecond: number;
  readonly latencies: LatencyHistogram;
}

/**
 * Keeps `width` operations in flight, each on its own name. Clients choose their own servers, so
 * operations rotate over the clients: otherwise a result would depend on whether a client happened
 * to connect to the leader.
 */
export async function measureTask(
  clients: readonly Coordination[],
  task: Task,
  width: number,
  seconds: number,
): Promise<TaskResult> {
  const lanes: Operation[][] = [];
  const clientsPerLane = Math.ceil(clients.length / width);
  for (let lane = 0; lane < width; lane++) {
    const own = Array.from({ length: clientsPerLane }, (_, i) => (lane + i) % clients.length);
    lanes.push(await Promise.all(own.map((at) => operationOf(clients[at]!, task))));
  }
  const latencies = new LatencyHistogram();
  const beganMs = performance.now();
  const run = async (operations: readonly Operation[]): Promise<void> => {
    for (let i = 0; performance.now() < beganMs + seconds * 1_000; i++) {
      const askedMs = performance.now();
      await operations[i % operations.length]!();
      latencies.record((performance.now() - askedMs) * 1_000);
    }
  };
  await Promise.all(lanes.map(run));
  return { perSecond: (latencies.count * 1_000) / (performance.now() - beganMs), latencies };
}

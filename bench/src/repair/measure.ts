import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@bellwether/client';
import { nodeProcesses, removeDirectory } from '@bellwether/testbed';
import type { Ensemble } from '../ensemble.ts';
import { LatencyHistogram } from '../histogram.ts';
import { residentMb } from '../size/measure.ts';

/** The result of wiping one follower. */
export interface Repair {
  readonly readyMs: number;
  readonly normalMb: number;
  readonly peakMb: number;
  readonly p99BeforeUs: number;
  readonly p99DuringUs: number;
}

const WARM_UP_MS = 3_000;
const READY_POLL_MS = 25;
const REPAIR_MS_MAX = 120_000;
/** Memory is watched for this long after the node is ready. */
const AFTER_READY_MS = 2_000;

/** The servers use the plan's metrics port as their health port. */
export async function measureRepair(ensemble: Ensemble, seconds: number): Promise<Repair> {
  const leader = (await ensemble.leaderPosition()) ?? 0;
  const [wiped, other] = [(leader + 1) % 3, (leader + 2) % 3];
  const client = await Client.connect(ensemble.hosts[leader]!);
  await client.create('/lone', '');
  await writeUntil(client, sleep(WARM_UP_MS));
  const before = await writeUntil(client, sleep(seconds * 1_000));
  const normalMb = residentMb(ensemble.pids[wiped]!);

  await ensemble.servers[wiped]!.kill();
  removeDirectory(join(ensemble.plans[wiped]!.dataDirectory, 'bellwether'));
  ensemble.servers[wiped]!.start();
  const ready = timeUntilReady(ensemble, wiped);
  const during = await writeUntil(client, ready);
  const readyMs = await ready;

  // Without the other follower, a write commits only if the wiped node counts toward the quorum.
  ensemble.servers[other]!.signal('SIGKILL');
  await client.setData('/lone', 'x');
  await writeUntil(client, sleep(AFTER_READY_MS));
  const peakMb = peakMbOf(ensemble.pids[wiped]!);
  await client.close();
  const [p99BeforeUs, p99DuringUs] = [before.percentileUs(0.99), during.percentileUs(0.99)];
  return { readyMs, normalMb, peakMb, p99BeforeUs, p99DuringUs };
}

/** Writes sequentially until `end` settles, and returns the latencies. */
async function writeUntil(client: Client, end: Promise<unknown>): Promise<LatencyHistogram> {
  const latencies = new LatencyHistogram();
  const state = { isOver: false };
  const stop = (): void => void (state.isOver = true);
  end.then(stop, stop);
  while (!state.isOver) {
    const askedMs = performance.now();
    await client.setData('/lone', 'x');
    latencies.record((performance.now() - askedMs) * 1_000);
  }
  return latencies;
}

/** A node is not ready while it is being repaired. */
async function timeUntilReady(ensemble: Ensemble, position: number): Promise<number> {
  const beganMs = performance.now();
  while (!(await isReady(ensemble.metricsHosts[position]!))) {
    ensemble.assertRunning();
    if (performance.now() - beganMs > REPAIR_MS_MAX) throw new Error('the wiped node is not ready');
    await sleep(READY_POLL_MS);
  }
  return performance.now() - beganMs;
}

function isReady(host: string): Promise<boolean> {
  return new Promise((resolve) => {
    const request = get(`http://${host}/ready`, (answer) =>
      resolve(answer.resume().statusCode === 200),
    );
    request.on('error', () => resolve(false));
  });
}

/** The sum of each process's peak as the kernel recorded it; sampling could miss a peak. */
function peakMbOf(pid: number): number {
  const peaks = nodeProcesses(pid).map((each) =>
    Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${each}/status`, 'utf8'))?.[1]),
  );
  return (peaks.reduce((sum, each) => sum + each, 0) * 1024) / 1e6;
}

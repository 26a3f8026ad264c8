import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@bellwether/client';
import { askMode, nodeProcesses } from '@bellwether/testbed';
import type { Ensemble } from '../ensemble.ts';
import { LatencyHistogram } from '../histogram.ts';
import { READY_TIMEOUT_MS } from '../limits.ts';

/** 6.4 MiB/s, which triggers a snapshot every ten seconds. */
const BALLAST_BYTES = 64 * 1024;
const BALLAST_EVERY_MS = 10;
const RESTART_POLL_MS = 10;

/**
 * Resident memory of a node's processes: the plain sum, and the sum with mapped files counted once.
 * Those files are the Node.js executable, which the processes share.
 */
export function memoryMb(pid: number): [addedUp: number, sharedOnce: number] {
  const statuses = nodeProcesses(pid).map((each) => readFileSync(`/proc/${each}/status`, 'utf8'));
  const mbOf = (field: RegExp): number[] =>
    statuses.map((status) => (Number(field.exec(status)?.[1]) * 1024) / 1e6);
  const addedUp = sum(mbOf(/VmRSS:\s+(\d+)/));
  const files = mbOf(/RssFile:\s+(\d+)/);
  return [addedUp, addedUp - sum(files) + Math.max(...files)];
}

/** The plain sum of `memoryMb`. */
export const residentMb = (pid: number): number => memoryMb(pid)[0];

/** The most resident memory that one process has had. */
export function peakResidentMb(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return (Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) * 1024) / 1e6;
}

const sum = (values: readonly number[]): number => values.reduce((all, each) => all + each, 0);

/** Latencies of sequential writes while a second client fills the log. */
export async function writesBesideSnapshots(
  host: string,
  seconds: number,
): Promise<LatencyHistogram> {
  const [lone, other] = await Promise.all([Client.connect(host), Client.connect(host)]);
  await Promise.all([lone.create('/lone', ''), other.create('/ballast', '')]);
  const latencies = new LatencyHistogram();
  const beganMs = performance.now();
  const endMs = beganMs + seconds * 1_000;
  const fill = async (): Promise<void> => {
    const ballast = Buffer.alloc(BALLAST_BYTES, 'x');
    for (let dueMs = beganMs; dueMs < endMs; dueMs += BALLAST_EVERY_MS) {
      await sleep(Math.max(0, dueMs - performance.now()));
      await other.setData('/ballast', ballast);
    }
  };
  const write = async (): Promise<void> => {
    for (let askedMs = beganMs; askedMs < endMs; askedMs = performance.now()) {
      await lone.setData('/lone', 'x');
      latencies.record((performance.now() - askedMs) * 1_000);
    }
  };
  await Promise.all([fill(), write()]);
  await Promise.all([lone.delete('/lone'), other.delete('/ballast')]);
  await Promise.all([lone.close(), other.close()]);
  return latencies;
}

/** The time from restarting a killed node until a new session on it completes a read. */
export async function restartMs(ensemble: Ensemble, position: number): Promise<number> {
  const host = ensemble.hosts[position]!;
  ensemble.servers[position]!.signal('SIGKILL');
  await ensemble.servers[position]!.restart();
  const beganMs = performance.now();
  while ((await askMode(host)) === undefined) {
    ensemble.assertRunning();
    if (performance.now() > beganMs + READY_TIMEOUT_MS) throw new Error(`${host} does not serve`);
    await sleep(RESTART_POLL_MS);
  }
  const client = await Client.connect(host);
  await client.getData('/');
  const ms = performance.now() - beganMs;
  await client.close();
  return ms;
}

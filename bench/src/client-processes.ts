import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Replica } from '@bellwether/testbed';
import type { Tasks } from './client-process.ts';
import { LatencyHistogram } from './histogram.ts';
import type { Load } from './loads.ts';
import type { ClientResult, SessionPlan } from './messages.ts';
import { readCpuUs } from './cpu.ts';

// The compiled name: this file runs from dist.
const PROGRAM = fileURLToPath(new URL('./client-process.js', import.meta.url));

/** The result of a load, over all client processes. */
export interface LoadResult {
  readonly operationsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly errors: number;
  /**
   * CPU time of all servers together, per acknowledged operation; undefined where it is not
   * known.
   */
  readonly serverCpuUsPerOperation: number | undefined;
  /** CPU time of all client processes together, per acknowledged operation. */
  readonly clientCpuUsPerOperation: number;
}

/** The ensemble under load. */
export interface Target {
  /** host:port of each server. */
  readonly hosts: readonly string[];
  /** Process ids of the servers; empty when they are not known. */
  readonly pids: readonly number[];
  /** Clients connect over TLS. */
  readonly tls?: boolean;
}

/** Generates load from several processes, so that a single client thread is not the bottleneck. */
export class ClientProcesses {
  readonly #children: readonly Replica<Tasks>[];

  constructor(count: number) {
    const create = () =>
      new Replica<Tasks>([process.execPath, PROGRAM], { name: 'a client process' });
    this.#children = Array.from({ length: count }, create);
    for (const child of this.#children) child.start();
  }

  /** Runs one load for `seconds` and combines the results of all processes. */
  async run(load: Load, target: Target, seconds: number): Promise<LoadResult> {
    const plans = this.#plan(load, target);
    const busy = this.#children.filter((_child, i) => plans[i]!.length > 0);
    await Promise.all(busy.map((child, i) => child.ask('prepare', load, plans[i]!)));
    const cpuBeforeUs = readCpuUs(target.pids);
    await Promise.all(busy.map((child) => child.ask('start')));
    await sleep(seconds * 1000);
    const stopping = Promise.all(busy.map((child) => child.ask('stop')));
    const cpuAfterUs = readCpuUs(target.pids);
    return combine(await stopping, difference(cpuAfterUs, cpuBeforeUs));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#children.map((child) => child.kill()));
  }

  /** Assigns clients to servers and to processes round-robin. */
  #plan(load: Load, { hosts, tls = false }: Target): readonly SessionPlan[][] {
    const plans: SessionPlan[][] = this.#children.map(() => []);
    for (let id = 0; id < load.clients; id += 1) {
      plans[id % plans.length]!.push({ id, host: hosts[id % hosts.length]!, tls });
    }
    return plans;
  }
}

function difference(after: number | undefined, before: number | undefined): number | undefined {
  return after === undefined || before === undefined ? undefined : after - before;
}

function combine(results: readonly ClientResult[], cpuUs: number | undefined): LoadResult {
  const histogram = new LatencyHistogram();
  let acknowledged = 0;
  let errors = 0;
  let operationsPerSecond = 0;
  let clientCpuUs = 0;
  for (const result of results) {
    histogram.add(result.histogram);
    acknowledged += result.acknowledged;
    errors += result.errors;
    operationsPerSecond += result.acknowledged / (result.elapsedMs / 1000);
    clientCpuUs += result.cpuUs;
  }
  return {
    operationsPerSecond,
    p50Ms: histogram.percentileUs(0.5) / 1000,
    p99Ms: histogram.percentileUs(0.99) / 1000,
    maxMs: histogram.maxUs / 1000,
    errors,
    serverCpuUsPerOperation:
      cpuUs === undefined || acknowledged === 0 ? undefined : cpuUs / acknowledged,
    clientCpuUsPerOperation: acknowledged === 0 ? 0 : clientCpuUs / acknowledged,
  };
}

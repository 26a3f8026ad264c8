// One node of the library benchmark. Its argument is the entry point of the library to measure.
import { pathToFileURL } from 'node:url';
import type * as Library from '@bellwether/cluster';
import type { MemberPlace } from '@bellwether/testbed';
import { serveTasks } from '@bellwether/testbed/tasks';
import { LatencyHistogram } from '../histogram.ts';

const { Cluster } = (await import(pathToFileURL(process.argv[2]!).href)) as typeof Library;

/** Stores nothing, so that only the runtime is measured. */
const NOTHING: Library.StateMachine = {
  apply: () => undefined,
  snapshot: () => [],
  restore: () => ({ write: () => {}, end: () => {} }),
};

let cluster: Library.Cluster;

const TASKS = {
  async open(place: MemberPlace): Promise<void> {
    cluster = await Cluster.start({ ...place, stateMachine: NOTHING, compareReplicas: 'off' });
  },

  async leaderId(): Promise<number> {
    do await cluster.propose(new Uint8Array(1));
    while (cluster.leadership.leaderId === 0);
    return cluster.leadership.leaderId;
  },

  /** Each writer proposes its next command when the previous one is done. */
  async write({ writers, bytes, ms }: { writers: number; bytes: number; ms: number }) {
    const payload = new Uint8Array(bytes);
    const histogram = new LatencyHistogram();
    const beganMs = performance.now();
    let writes = 0;
    const write = async (): Promise<void> => {
      for (let sinceMs = beganMs; sinceMs < beganMs + ms; writes += 1) {
        await cluster.propose(payload);
        const nowMs = performance.now();
        histogram.record((nowMs - sinceMs) * 1000);
        sinceMs = nowMs;
      }
    };
    await Promise.all(Array.from({ length: writers }, write));
    const rate = (writes * 1000) / (performance.now() - beganMs);
    return {
      rate,
      p50Ms: histogram.percentileUs(0.5) / 1000,
      p99Ms: histogram.percentileUs(0.99) / 1000,
    };
  },
};

export type Tasks = typeof TASKS;

serveTasks(TASKS);

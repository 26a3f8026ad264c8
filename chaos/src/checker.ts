import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@bellwether/client';
import type { Paths } from './clients/paths.ts';
import { POLL_MS } from './limits.ts';
import type { ChaosNode } from './nodes/chaos-node.ts';

const REQUEST_MS_MAX = 5_000;

/** A register's contents at the end of its round. */
interface Settled {
  /** The client port of its group. */
  readonly port: number;
  readonly value: string;
  readonly version: number;
}

/** Inspects the tree after each round, and records the values that must not change afterwards. */
export class Checker {
  readonly #settled = new Map<string, Settled>();

  /**
   * Waits until all of a round's sessions have ended, then records its registers.
   *
   * @returns a description of the remaining ephemerals on timeout, otherwise undefined
   */
  async settle(
    nodes: readonly ChaosNode[],
    port: number,
    paths: Paths,
    untilMs: number,
  ): Promise<string | undefined> {
    const client = open(nodes.map((node) => node.addressAt(port)).join(','));
    try {
      for (;;) {
        await client.sync();
        const { children } = await client.getChildren(paths.ephemerals);
        if (children.length === 0) break;
        if (performance.now() > untilMs) {
          return `${children.length} ephemerals whose clients are gone: ${children.slice(0, 5).join(', ')}`;
        }
        await sleep(POLL_MS);
      }
      for (const path of paths.registers) {
        const { data, stat } = await client.getData(path);
        this.#settled.set(path, { port, value: data.toString(), version: stat.version });
      }
      // A long run's tree would grow with these.
      await client.deleteTree(paths.queue);
      return undefined;
    } finally {
      await client.close();
    }
  }

  /** Checks on each node that the registers of earlier rounds are unchanged. */
  async findChanges(nodes: readonly ChaosNode[], port: number): Promise<readonly string[]> {
    const changes: string[] = [];
    for (const node of nodes) {
      const client = open(node.addressAt(port));
      try {
        await client.sync();
        for (const [path, { value, version, ...group }] of this.#settled) {
          if (group.port !== port) continue;
          const { data, stat } = await client.getData(path);
          const is = `${data.toString()} version ${stat.version}`;
          const was = `${value} version ${version}`;
          if (is !== was) changes.push(`node ${node.id}: ${path} was ${was}, but is now ${is}`);
        }
      } finally {
        await client.close();
      }
    }
    return changes;
  }
}

function open(servers: string): Client {
  return new Client(servers, { requestTimeoutMs: REQUEST_MS_MAX });
}

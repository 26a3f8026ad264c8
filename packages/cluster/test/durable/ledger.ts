import { copyFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Cluster, CommandRejected, jsonCodec, StateDamaged } from '@bellwether/cluster';
import type { ClusterOptions, CommandContext, DurableStateMachine } from '@bellwether/cluster';
import { findFreePorts } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support.ts';

type Hook = 'apply' | 'commit' | 'flush' | 'snapshot' | 'restore';

/**
 * A list of numbers in a file. `flush` copies that file, so that `cutPower` can discard what was
 * never flushed.
 */
export class Ledger implements DurableStateMachine<number, number, undefined, number[]> {
  readonly durable = true;
  readonly codec = jsonCodec<number>();
  /** Called before each step, and for each chunk. They may throw, and except for `apply`, wait. */
  readonly hooks: Partial<Record<Hook, () => unknown>> = {};
  readonly appliedIndexes: number[] = [];
  readonly counts = { flushes: 0, snapshots: 0, openSnapshots: 0, restores: 0 };
  values: number[] = [];
  directory: string | undefined;
  #committed = '';

  open(directory: string): number {
    this.directory = directory;
    const file = join(directory, 'current');
    this.#committed = existsSync(file) ? readFileSync(file, 'utf8') : '[0,[]]';
    try {
      const [index, values] = JSON.parse(this.#committed) as [number, number[]];
      this.values = values;
      return index;
    } catch (cause) {
      throw new StateDamaged('the ledger is not JSON', { cause });
    }
  }

  /** Returns the number of values. */
  apply(value: number, { index }: CommandContext): number {
    if (value < 0) throw new CommandRejected('negative');
    this.values.push(value);
    this.hooks.apply?.();
    this.appliedIndexes.push(index);
    return this.values.length;
  }

  query(): number[] {
    return [...this.values];
  }

  digest(): string {
    return this.values.join();
  }

  async commit(index: number): Promise<void> {
    await this.hooks.commit?.();
    this.#committed = JSON.stringify([index, this.values]);
    this.#replace('current');
  }

  async flush(): Promise<void> {
    await this.hooks.flush?.();
    this.#replace('flushed');
    this.counts.flushes += 1;
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    const bytes = Buffer.from(this.#committed);
    this.counts.snapshots += 1;
    this.counts.openSnapshots += 1;
    try {
      for (let at = 0; at < bytes.length; at += 16) {
        await this.hooks.snapshot?.();
        yield bytes.subarray(at, at + 16);
      }
    } finally {
      this.counts.openSnapshots -= 1;
    }
  }

  async restore(chunks: AsyncIterable<Uint8Array>, directory: string): Promise<void> {
    this.counts.restores += 1;
    for await (const chunk of chunks) {
      await appendFile(join(directory, 'current'), chunk);
      await this.hooks.restore?.();
    }
  }

  close(): void {
    this.directory = undefined;
    this.values = [];
  }

  #replace(name: string): void {
    const file = join(this.directory!, name);
    writeFileSync(`${file}.new`, this.#committed);
    renameSync(`${file}.new`, file);
  }
}

export const stateOf = (dataDir: string): string => join(dataDir, 'durable-state', 'default');

/** Discards what a stopped node's state machine has not flushed. */
export function cutPower(dataDir: string): void {
  const [current, flushed] = ['current', 'flushed'].map((name) => join(stateOf(dataDir), name));
  if (existsSync(flushed!)) copyFileSync(flushed!, current!);
  else rmSync(current!, { force: true });
}

export const diskFull = (): Error => Object.assign(new Error('no space'), { code: 'ENOSPC' });

export type LedgerCluster = Cluster<number, number, undefined, number[]>;
type Options = ClusterOptions<number, number, undefined, number[]>;

export const SHORT_LOG = { snapshotAfterBytes: 8000, entriesKept: 0, segmentBytes: 8192 };
export const POLL = { timeout: 20_000, interval: 10 };

export const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, at) => from + at);

/** Appends the numbers in bursts, so that checkpoints fall between them. */
export async function append(cluster: LedgerCluster, from: number, to: number): Promise<void> {
  for (let at = from; at < to; at += 50) {
    await Promise.all(range(at, Math.min(to, at + 50)).map((value) => cluster.propose(value)));
  }
}

export interface LedgerNode {
  readonly cluster: LedgerCluster;
  readonly ledger: Ledger;
  readonly events: string[];
  readonly failures: Error[];
}

/** Nodes that are started here are stopped when the test ends. */
export async function ledgers(count: number, shared: Partial<Options> = {}) {
  const root = temporaryDirectory();
  const ports = await findFreePorts(count);
  const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
  const dataDirOf = (id: number): string => join(root, String(id));
  const start = async (id: number, ledger = new Ledger(), more: Partial<Options> = {}) => {
    const [events, failures]: [string[], Error[]] = [[], []];
    const cluster = await Cluster.start({
      id,
      peers,
      dataDir: dataDirOf(id),
      stateMachine: ledger,
      retention: SHORT_LOG,
      onEvent: (text) => events.push(text),
      onFatal: (error) => failures.push(error),
      ...shared,
      ...more,
    });
    onTestFinished(() => cluster.stop());
    return { cluster, ledger, events, failures } satisfies LedgerNode;
  };
  const startThree = async () => {
    const nodes = await Promise.all([start(1), start(2), start(3)]);
    await Promise.all(nodes.map(({ cluster }) => cluster.readBarrier()));
    return nodes;
  };
  return { root, dataDirOf, start, startThree };
}

/** Appends from `from` on until each node has released the entries that exist now. Returns the end. */
export async function appendUntilCompacted(nodes: readonly LedgerNode[], from: number) {
  const [{ cluster }] = nodes as [LedgerNode];
  const needed = cluster.appliedIndex + 5;
  let end = from;
  while (nodes.some((node) => node.cluster.status.raft.firstIndex <= needed)) {
    await cluster.propose(end++);
    await cluster.readBarrier();
  }
  return end;
}

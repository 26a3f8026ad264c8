import { setTimeout as sleep } from 'node:timers/promises';
import { isClusterError, type LeaderTerm } from 'bellwether';
import type { Command, PoolCluster, PoolState, Result } from './pool.ts';

export interface PoolTiming {
  /** The interval of the workers' heartbeats, and of the leader's checks. */
  readonly beatMs: number;
  /** A worker that is silent for this long loses its shards, and stops working on them. */
  readonly lifeMs: number;
}

/** The leader's loop: expires silent workers, and spreads all shards evenly. */
export async function assignShards(
  cluster: PoolCluster,
  shardCount: number,
  { beatMs, lifeMs }: PoolTiming,
  term: LeaderTerm<Command, Result>,
): Promise<void> {
  // The local time at which each heartbeat was first seen. A new leader restarts every timeout.
  const seen = new Map<string, { readonly beat: number; readonly atMs: number }>();
  for (;;) {
    // The term's signal ends this wait; a timeout would end `lead` as well.
    const state = await cluster.read(undefined, { signal: term.signal, timeoutMs: Infinity });
    const nowMs = performance.now();
    for (const [worker, beat] of state.workers) {
      if (seen.get(worker)?.beat !== beat) seen.set(worker, { beat, atMs: nowMs });
      const silentMs = nowMs - (seen.get(worker)?.atMs ?? nowMs);
      if (silentMs > lifeMs) await tryPropose(term, { kind: 'expire', worker, beat });
    }
    for (const command of nextSteps(state, shardCount)) await tryPropose(term, command);
    await sleep(beatMs, undefined, { signal: term.signal });
  }
}

/** A decision may be obsolete by the time it is applied. The next check then decides again. */
async function tryPropose(term: LeaderTerm<Command, Result>, command: Command): Promise<void> {
  try {
    await term.propose(command);
  } catch (error) {
    if (!isClusterError(error, 'COMMAND_REJECTED', 'TIMED_OUT')) throw error;
  }
}

/** Assigns unowned shards to the least loaded worker, and recalls one from an overloaded worker. */
export function nextSteps({ workers, shards }: PoolState, shardCount: number): Command[] {
  const loads = new Map(workers.map(([worker]) => [worker, 0]));
  for (const { worker } of shards) loads.set(worker, (loads.get(worker) ?? 0) + 1);
  const byLoad = (): [string, number][] => [...loads].sort(([, a], [, b]) => a - b);
  const owned = new Set(shards.map(({ shard }) => shard));
  const steps: Command[] = [];
  for (let shard = 0; shard < shardCount; shard++) {
    const [least] = byLoad();
    if (owned.has(shard) || least === undefined) continue;
    steps.push({ kind: 'assign', worker: least[0], shard });
    loads.set(least[0], least[1] + 1);
  }
  const [least] = byLoad();
  const most = byLoad().at(-1);
  const isUneven = least !== undefined && most !== undefined && most[1] - least[1] > 1;
  const isUnderWay = shards.some(({ isRecalled }) => isRecalled);
  const spare = shards.find(({ worker }) => worker === most?.[0]);
  if (isUneven && !isUnderWay && spare !== undefined) {
    steps.push({ kind: 'recall', worker: spare.worker, shard: spare.shard });
  }
  return steps;
}

/*
 * A write from within a lock or a job must not take effect after that has passed on, but may wait in
 * the network or in its node for any time. So it has a deadline on the log's clock. A late one is
 * blocked, which keeps its replica's writes in order, and is sent again unless its hold is lost.
 */
import { realTime } from '@bellwether/basics';
import { type CallOptions, ClusterError } from '@bellwether/cluster';
import type { Fence } from '@bellwether/cluster/internal';
import type { DatabaseCluster } from '../machine/database-cluster.ts';
import { type Command, DEADLINE_VERSION } from '../sql/commands.ts';
import type { Outcome } from '../sql/writer.ts';
import { proposeToAll } from './older-members.ts';

/** @throws the fence's refusal */
export function withFence<Options>(options: Options, fence: Fence | undefined): Options {
  const refusal = fence?.refusal;
  if (refusal !== undefined) throw refusal;
  return fence === undefined ? options : { ...options, fence };
}

export function proposeFenced(
  cluster: DatabaseCluster,
  command: Command,
  options: CallOptions,
  fence: Fence | undefined,
): Promise<Outcome> {
  if (fence === undefined) return proposeToAll(cluster, command, options);
  // In this order, a pause between the two can only bring the deadline forward.
  const deadlineMs = cluster.logTimeMsMin + fence.validForMs;
  const { refusal } = fence;
  if (refusal !== undefined) return Promise.reject(refusal);
  const isUsable = deadlineMs < Infinity && cluster.lowestVersion >= DEADLINE_VERSION;
  return proposeToAll(
    cluster,
    isUsable ? ({ ...command, deadlineMs } as Command) : command,
    options,
  );
}

/** The fence of a script's write, as far as its replica knows it. */
export class ScriptFence implements Fence {
  #endMs = Infinity;

  /** @param validForMs that of the script's request, if it has a fence */
  limit(validForMs = Infinity): this {
    this.#endMs = realTime.nowMs() + validForMs;
    return this;
  }

  get validForMs(): number {
    return this.#endMs - realTime.nowMs();
  }

  get refusal(): Error | undefined {
    if (this.validForMs > 0) return undefined;
    return new ClusterError(
      'TIMED_OUT',
      'the write was refused, because its lock or job may have passed on while it waited',
    );
  }
}

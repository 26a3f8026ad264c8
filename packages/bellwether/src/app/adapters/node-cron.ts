import { isClientError, type Client } from '@bellwether/client';
import { retry, withDeadline } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { decodeRecord, encodeName } from '../../common/app-znodes.ts';
import type { AppContext } from '../context.ts';
import { checkName } from '../object-path.ts';

/** The part of node-cron's `RunCoordinator` that claims a tick. */
export interface NodeCronCoordinator {
  /**
   * Resolves with true for at most one caller in the cluster.
   *
   * @param key the task's name, a colon, and the tick as an ISO date
   * @param timeoutMs node-cron's `distributedLease`, which here only limits the wait for a quorum
   */
  shouldRun(key: string, timeoutMs: number): Promise<boolean>;
}

/** The JSON in a task's znode. */
interface Claim {
  readonly scheduledMs: number;
  /** Identifies the call that made the claim, in case its reply is lost. */
  readonly id: string;
}

const KEY = /^(.+):(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z)$/s;

/**
 * Coordinates the `distributed` tasks of node-cron 4, so that one replica runs each tick:
 *
 *     cron.setRunCoordinator(nodeCronCoordinator(app));
 *
 * It stores only the latest claimed tick of each task, and refuses that tick and all earlier ones.
 * A claim never expires, so a replica whose clock is far behind cannot repeat a tick.
 */
export function nodeCronCoordinator(app: Pick<AppContext, 'client' | 'root'>): NodeCronCoordinator {
  if (typeof (app as Partial<AppContext> | undefined)?.root !== 'string') {
    const message = 'nodeCronCoordinator(): expected the result of `await joinCluster()`';
    throw new ClusterError('BAD_OPTIONS', message);
  }
  const { client, root } = app;
  return {
    async shouldRun(key, timeoutMs) {
      const [, name, time = ''] = KEY.exec(key) ?? [];
      const scheduledMs = Date.parse(time);
      if (Number.isNaN(scheduledMs)) {
        const message = `node-cron's key "${key}" is not a task name followed by ":" and an ISO date`;
        throw new ClusterError('BAD_OPTIONS', message);
      }
      checkName(name, 'node-cron task name');
      const path = `${root}/node-cron/${encodeName(name)}`;
      const ours = { scheduledMs, id: client.runtime.uuid() };
      return withDeadline(client.runtime, { timeoutMs }, (signal) =>
        retry(client, () => claim(client, path, ours, signal), signal),
      );
    },
  };
}

/** Safe to repeat: a write that was applied is recognized by its id. */
async function claim(
  client: Client,
  path: string,
  ours: Claim,
  signal: AbortSignal,
): Promise<boolean> {
  for (;;) {
    try {
      const { data, stat } = await client.getData(path, { signal });
      const { scheduledMs = -Infinity, id } = decodeRecord<Claim>(data) ?? {};
      if (scheduledMs >= ours.scheduledMs) return id === ours.id;
      await client.setData(path, JSON.stringify(ours), { version: stat.version, signal });
      return true;
    } catch (error) {
      if (isClientError(error, 'noNode')) await client.ensurePath(path, { signal });
      else if (!isClientError(error, 'badVersion')) throw error;
    }
  }
}

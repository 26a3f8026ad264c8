import { isClientError, type Client } from '@bellwether/client';
import { retry, withDeadline } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { decodeKnown } from '../../common/app-format.ts';
import { encodeName } from '../../common/app-znodes.ts';
import { agree } from '../clock/vote.ts';
import type { AppContext } from '../context.ts';
import { mergeSpans, type Span, spanAt, withUnrecorded } from '../jobs/spent-ticks.ts';
import { CRON_AHEAD_MS_MAX } from '../limits.ts';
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

interface Claim {
  readonly scheduledMs: number;
  /** Identifies the call that made the claim, in case its reply is lost. */
  readonly id: string;
}

/** The JSON in a task's znode. Its `scheduledMs` is the highest that was claimed. */
interface Claims extends Claim {
  readonly spent: readonly Span[];
}

const KEY = /^(.+):(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z)$/s;

/**
 * Coordinates the `distributed` tasks of node-cron 4, so that one replica runs each tick:
 *
 *     cron.setRunCoordinator(nodeCronCoordinator(app));
 *
 * A claim never expires, so no clock can repeat a tick. node-cron follows the local clock, so a
 * replica whose clock is wrong leaves the ticks to the others.
 */
export function nodeCronCoordinator(app: Pick<AppContext, 'client' | 'root'>): NodeCronCoordinator {
  if (typeof (app as Partial<AppContext> | undefined)?.root !== 'string') {
    const message = 'nodeCronCoordinator(): expected the result of `await joinCluster()`';
    throw new ClusterError('BAD_OPTIONS', message);
  }
  const { client, root } = app;
  const { wallMs = () => client.runtime.wallMs() } = app as Partial<AppContext>;
  return {
    async shouldRun(key, timeoutMs) {
      const [, name, time = ''] = KEY.exec(key) ?? [];
      const scheduledMs = Date.parse(time);
      if (Number.isNaN(scheduledMs)) {
        const message = `node-cron's key "${key}" is not a task name followed by ":" and an ISO date`;
        throw new ClusterError('BAD_OPTIONS', message);
      }
      checkName(name, 'node-cron task name');
      const nowMs = wallMs();
      if (!agree(nowMs, client.runtime.wallMs())) return false;
      const path = `${root}/node-cron/${encodeName(name)}`;
      const ours = { scheduledMs, id: client.runtime.uuid() };
      return withDeadline(client.runtime, { timeoutMs }, (signal) =>
        retry(client, () => claim(client, path, ours, nowMs, signal), signal),
      );
    },
  };
}

/** Safe to repeat: a write that was applied is recognized by its id. */
async function claim(
  client: Client,
  path: string,
  ours: Claim,
  nowMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  for (;;) {
    try {
      const { data, stat } = await client.getData(path, { signal });
      const stored =
        decodeKnown<Partial<Claims>>(path, data, (it) => Number.isFinite(it.scheduledMs)) ?? {};
      if (stored.id === ours.id) return true;
      const tickMs = ours.scheduledMs;
      const scheduledMs = Math.max(stored.scheduledMs ?? tickMs, tickMs);
      const spent = withUnrecorded(stored.spent ?? [], stored.scheduledMs, stat);
      // A tick that is due now may follow a later one, which a wrong clock has claimed.
      const isNow = (timeMs: number): boolean => Math.abs(timeMs - nowMs) <= CRON_AHEAD_MS_MAX;
      const isStale = tickMs < scheduledMs && (!isNow(tickMs) || isNow(scheduledMs));
      if (isStale || spanAt(spent, tickMs) !== undefined) return false;
      const next: Claims = { ...ours, scheduledMs, spent: mergeSpans(...spent, [tickMs, tickMs]) };
      await client.setData(path, JSON.stringify(next), { version: stat.version, signal });
      return true;
    } catch (error) {
      if (isClientError(error, 'noNode')) await client.ensurePath(path, { signal });
      else if (!isClientError(error, 'badVersion')) throw error;
    }
  }
}

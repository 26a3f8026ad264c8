import { realTime } from '@bellwether/basics';
import type { JobContext } from './context.ts';

/**
 * Interval between requests, as a share of the session timeout. Three of them just exceed the
 * quarter by which a request must precede a write, so a holder writes only every second time.
 */
const INTERVAL_SHARE = 0.085;
/** A holder confirms its session when less than this share of the timeout is certain to remain. */
const MARGIN_SHARE = 0.64;
const BLOCKED_SHARE_MAX = 0.4;
/** A timer may fire this much early by the wall clock. */
const EARLY_MS = 5;

/** All replicas use the same moments, so that their writes share batches however many they are. */
const untilNextMs = (intervalMs: number): number =>
  Math.ceil(intervalMs + EARLY_MS - ((realTime.wallMs() + EARLY_MS) % intervalMs));

/**
 * Lets holds outlast an event loop that is blocked for 40 % of the session timeout: 2 s of 5 s.
 *
 * A write proves the session alive as of an earlier request, and an idle client sends too few of
 * those for that margin. Reads supply them at no cost to the other replicas. The margin, less one
 * interval and the notice that holders get (a twelfth), is the time for which the loop may block.
 */
export function keepSessionMargin(
  context: JobContext,
  hasLocks: () => boolean,
  hasJobs: () => boolean,
): void {
  const { client, root, patience } = context;
  const isHolding = (): boolean => hasLocks() || (patience.opened === undefined && hasJobs());
  let timer: NodeJS.Timeout | undefined;
  let isConfirming = false;
  const onConfirmed = (): void => void (isConfirming = false);
  const send = (): void => {
    const safeMs = client.sessionSafeUntilMs - client.runtime.nowMs();
    if (!isConfirming && safeMs < client.sessionTimeoutMs * MARGIN_SHARE && isHolding()) {
      isConfirming = true;
      client.confirmSession().then(onConfirmed, onConfirmed);
    } else {
      client.exists(root).catch(() => undefined);
    }
  };
  let dueMs = Infinity;
  const onTime = (): void => {
    const lateMs = Math.round(realTime.nowMs() - dueMs);
    if (
      lateMs > client.sessionTimeoutMs * BLOCKED_SHARE_MAX &&
      !client.runtime.isSessionAssured?.()
    ) {
      context.warn?.(
        `the event loop was blocked or the process paused for ${lateMs} ms, which can end its ` +
          'singletons and locks: give them `patient: true`, or move long computations to a worker thread',
      );
    }
    if (client.state === 'connected') send();
    if (client.state === 'closed') return;
    const delayMs = untilNextMs(client.sessionTimeoutMs * INTERVAL_SHARE);
    dueMs = realTime.nowMs() + delayMs;
    timer = realTime.setTimeout(onTime, delayMs).unref();
  };
  onTime();
  context.onClose(() => realTime.clearTimeout(timer));
}

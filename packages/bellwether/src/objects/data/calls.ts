/* What the operations of maps, counters and rate limits have in common. */
import {
  type CallOptions,
  clearTimer,
  onceAborted,
  type OptionRule,
  realTime,
  setTimer,
} from '@bellwether/basics';
import { type Client, isClientError } from '@bellwether/client';
import { ClusterError } from '@bellwether/cluster';
import { checkOptions } from '../arguments.ts';
import { APP_CALL_OPTIONS, type AppCallOptions, type Outages } from '../outages.ts';
import { rethrowPaced } from '../refusals.ts';

/**
 * Starts an operation and waits for it within the caller's signal and timeout. The operation itself
 * continues, because it may share a request with others; so a write is then indeterminate.
 */
function withinLimits<Result>(
  source: string,
  kind: 'read' | 'write',
  options: CallOptions,
  start: () => Promise<Result>,
  known: Readonly<Record<string, OptionRule>>,
): Promise<Result> {
  checkOptions(options, known, source);
  const { signal, timeoutMs } = options;
  if (!signal && timeoutMs === undefined) return start().catch(rethrowPaced);
  const aborted = (indeterminate: boolean): ClusterError =>
    new ClusterError('ABORTED', `${source}: the ${kind} was aborted`, {
      indeterminate,
      cause: signal?.reason,
    });
  if (signal?.aborted) return rethrowPaced(aborted(false));
  const running = start().catch(rethrowPaced);
  return new Promise((resolve, reject) => {
    const indeterminate = kind === 'write';
    const end = <Outcome>(settle: (outcome: Outcome) => void, outcome: Outcome): void => {
      clearTimer(timer);
      stopListening?.();
      settle(outcome);
    };
    const timer = setTimer(() => {
      const message = `${source}: the ${kind} did not finish within ${timeoutMs} ms (timeoutMs)`;
      end(reject, new ClusterError('TIMED_OUT', message, { indeterminate }));
    }, timeoutMs ?? Infinity);
    const stopListening = signal && onceAborted(signal, () => end(reject, aborted(indeterminate)));
    running.then(
      (result) => end(resolve, result),
      (error: unknown) => end(reject, error),
    );
  });
}

/** Runs an operation within the caller's `signal`, `timeoutMs` and `failFast`. */
export function call<Result>(
  { outages }: { readonly outages: Outages },
  source: string,
  kind: 'read' | 'write',
  options: AppCallOptions,
  start: () => Promise<Result>,
  known: Readonly<Record<string, OptionRule>> = APP_CALL_OPTIONS,
): Promise<Result> {
  let running: Promise<Result> | undefined;
  const guarded = () => (running = outages.guard(source, kind, options, start));
  const result = withinLimits(source, kind, options, guarded, known);
  if (options.timeoutMs !== undefined) result.catch(() => running && outages.onAbandoned(running));
  return result;
}

/** True if the request was not executed because its session ended. The next session can run it. */
export function missedSession(error: unknown): boolean {
  return isClientError(error, 'sessionExpired') && !error.indeterminate;
}

/** Repeats an attempt that ended with its session and had no effect. */
export async function inAnySession<Result>(attempt: () => Promise<Result>): Promise<Result> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!missedSession(error)) throw error;
    }
  }
}

export function nextTurn(): Promise<void> {
  return new Promise((resolve) => void realTime.setImmediate(resolve));
}

/** A znode that does not exist has no children. */
export async function listChildren(client: Client, path: string): Promise<readonly string[]> {
  try {
    return (await client.getChildren(path)).children;
  } catch (error) {
    if (isClientError(error, 'noNode')) return [];
    throw error;
  }
}

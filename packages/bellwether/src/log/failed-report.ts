import type { Logger } from '../logger.ts';

/**
 * Logs that a report could not be built, and returns the reply for its caller. A report leaves the
 * replicated state unchanged, so its failure must not stop the node.
 */
export function onReportFailed(log: Logger, error: unknown): string {
  log.event('reportFailed', 'a report failed', { error });
  return "the report failed: see the node's log\n";
}

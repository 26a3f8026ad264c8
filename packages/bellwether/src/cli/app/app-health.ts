import { isClusterError } from '@bellwether/cluster';
import { HEALTH_EXIT_CODES } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import {
  type AppHealth,
  appHealthExitCode,
  appHealthText,
} from '../../remote/cluster-check/app-health.ts';
import { healthWithCodes } from '../../remote/older-reports.ts';
import { jsonForTerminal, nameForTerminal } from '../keys/text.ts';
import { askAnyReplica, type TimedAppOptions } from './app-link.ts';

/** Prints an application's health, and returns the exit code. */
export async function showAppHealth(
  options: TimedAppOptions & { readonly json: boolean },
): Promise<number> {
  const print = (fields: object, text: string): void =>
    void process.stdout.write(options.json ? `${jsonForTerminal(fields, 2)}\n` : text);
  try {
    const request = { type: 'health', timeoutMs: options.timeout / 2 } as const;
    const health = healthWithCodes((await askAnyReplica(options, request)) as AppHealth);
    print(health, appHealthText(health));
    return appHealthExitCode(health);
  } catch (error) {
    const message = nameForTerminal((error as Error).message);
    // Monitoring must not take a wrong secret for an outage.
    if (!isClusterError(error, 'UNREACHABLE', 'TIMED_OUT')) {
      throw new UserError(message, HEALTH_EXIT_CODES.unknown);
    }
    print({ status: 'down', leader: null, nodes: [], error: message }, `down: ${message}\n`);
    return HEALTH_EXIT_CODES.down;
  }
}

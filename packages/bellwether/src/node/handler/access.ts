import type { IncomingMessage, ServerResponse } from 'node:http';
import { kindOf, problemInOptions, type KnownOptions } from '@bellwether/basics';

/** Enables a handler's dashboard. */
export interface DashboardAccess {
  /**
   * Decides whether a request may use the dashboard. Anything but `true` is answered with 403, or
   * with 401 if the function has set a `WWW-Authenticate` header. It may also send its own response,
   * such as a redirect to a login page.
   */
  readonly authorize: (
    request: IncomingMessage,
    response: ServerResponse,
  ) => boolean | Promise<boolean>;
}

export function problemsInAccess<Options extends DashboardAccess>(
  dashboard: Options | undefined,
  known: KnownOptions<Options>,
): readonly string[] {
  if (dashboard === undefined) return [];
  if (typeof dashboard !== 'object' || dashboard === null) {
    return [`dashboard: must be an object with authorize(request), but is ${kindOf(dashboard)}`];
  }
  const problem = problemInOptions(dashboard, known);
  if (problem !== undefined) return [`dashboard: ${problem}`];
  const { authorize }: { readonly authorize: unknown } = dashboard;
  if (typeof authorize === 'function') return [];
  return [`dashboard.authorize: must be a function, but is ${kindOf(authorize)}`];
}

import type { IncomingMessage, ServerResponse } from 'node:http';
import { kindOf, problemInOptions, type KnownOptions } from '@bellwether/basics';

/** Enables the dashboard of `app.handler`, which shows all of the application's data. */
export interface DashboardOptions {
  /**
   * Decides whether a request may use the dashboard. Anything but `true` is answered with 403, or
   * with 401 if the function has set a `WWW-Authenticate` header. It may also send its own response,
   * such as a redirect to a login page.
   */
  readonly authorize: (
    request: IncomingMessage,
    response: ServerResponse,
  ) => boolean | Promise<boolean>;
  /** Lets authorized users edit znodes and close sessions. Default: false. */
  readonly allowChanges?: boolean | undefined;
}

const DASHBOARD: KnownOptions<DashboardOptions> = { authorize: true, allowChanges: 'flag' };

export function problemsInDashboard(dashboard: DashboardOptions | undefined): readonly string[] {
  if (dashboard === undefined) return [];
  if (typeof dashboard !== 'object' || dashboard === null) {
    return [`dashboard: must be an object with authorize(request), but is ${kindOf(dashboard)}`];
  }
  const problem = problemInOptions(dashboard, DASHBOARD);
  if (problem !== undefined) return [`dashboard: ${problem}`];
  const { authorize }: { readonly authorize: unknown } = dashboard;
  if (typeof authorize === 'function') return [];
  return [`dashboard.authorize: must be a function, but is ${kindOf(authorize)}`];
}

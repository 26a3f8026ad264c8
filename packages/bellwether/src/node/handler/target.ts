type Probe = 'live' | 'ready' | 'serving' | 'metrics';

/** What a request asks of the handler. */
export type Target =
  | { readonly route: Probe }
  /** `path` is empty without the trailing slash, and otherwise starts with a slash. */
  | { readonly route: 'dashboard'; readonly path: string };

const EXACT = /^\/(?:(live|ready|serving|metrics)|dashboard(\/.*)?)$/;
const DASHBOARD_LAST = /^.*\/dashboard(\/.*)?$/;
const PROBE_LAST = /\/(live|ready|serving|metrics)$/;

/** For middleware, whose framework has removed the prefix, and which must not claim other paths. */
export function targetBelowMount(path: string): Target | undefined {
  const match = EXACT.exec(path);
  if (match === null) return undefined;
  return match[1] === undefined ? dashboardAt(match[2]) : probe(match[1]);
}

/** For a request that was routed here, with a prefix of any length. */
export function targetAtEnd(path: string): Target | undefined {
  const dashboard = DASHBOARD_LAST.exec(path);
  const name = PROBE_LAST.exec(path)?.[1];
  // The prefix may contain 'dashboard' too, and the dashboard has an `/api/live`.
  const isApi = dashboard?.[1]?.startsWith('/api/') === true;
  if (name !== undefined && !isApi) return probe(name);
  return dashboard === null ? undefined : dashboardAt(dashboard[1]);
}

const dashboardAt = (path = ''): Target => ({ route: 'dashboard', path });
const probe = (name: string): Target => ({ route: name as Probe });

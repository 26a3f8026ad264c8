import { setTimeout as sleep } from 'node:timers/promises';

/** What the views poll besides the live stream, and how often in ms. */
const VIEWS = [
  ['locks', 1_000],
  ['services', 1_000],
  ['jobs', 1_000],
  ['groups', 2_000],
  ['cluster-load', 2_000],
] as const;
const GROUP_SELECTOR = ['group-names', 5_000] as const;

/**
 * Keeps dashboards open, as browsers do, until the returned function is called. They show the views
 * that poll, in turn.
 *
 * @param hosts host:port of each admin server
 * @param count dashboards per server
 * @param onFailed called once, for the first request that fails or stream that ends
 */
export function openDashboards(
  hosts: readonly string[],
  count: number,
  onFailed: (error: Error) => void,
): () => void {
  const closing = new AbortController();
  const read = async (host: string, name: string, signal: AbortSignal): Promise<void> => {
    const { ok, status, body } = await fetch(`http://${host}/api/${name}`, { signal });
    if (!ok || body === null) throw new Error(`${host} answers ${status} for ${name}`);
    const reader = body.getReader();
    while (!(await reader.read()).done);
  };
  const ownSignal = (): AbortSignal => AbortSignal.any([closing.signal]);
  const listen = async (host: string): Promise<void> => {
    await read(host, 'live', ownSignal());
    throw new Error(`${host} has closed it`);
  };
  const poll = async (host: string, [name, everyMs]: readonly [string, number], at: number) => {
    // Browsers are not synchronized.
    await sleep((everyMs * at) / count, undefined, { signal: ownSignal() });
    for (;;) {
      const signal = ownSignal();
      await Promise.all([read(host, name, signal), sleep(everyMs, undefined, { signal })]);
    }
  };
  const all = hosts.flatMap((host) =>
    Array.from({ length: count }, (_, at) => [
      listen(host),
      poll(host, VIEWS[at % VIEWS.length]!, at),
      poll(host, GROUP_SELECTOR, at),
    ]).flat(),
  );
  Promise.all(all).catch((error: Error) => {
    if (!closing.signal.aborted) onFailed(error);
    closing.abort();
  });
  return () => closing.abort();
}

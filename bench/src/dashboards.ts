/**
 * Keeps dashboards open, as browsers do, until the returned function is called.
 *
 * @param hosts host:port of each admin server
 * @param count dashboards per server
 * @param onFailed called once, for the first stream that ends unexpectedly
 */
export function openDashboards(
  hosts: readonly string[],
  count: number,
  onFailed: (error: Error) => void,
): () => void {
  const closing = new AbortController();
  const { signal } = closing;
  const look = async (host: string): Promise<void> => {
    const { ok, status, body } = await fetch(`http://${host}/api/live`, { signal });
    if (!ok || body === null) throw new Error(`${host} answers ${status}`);
    const reader = body.getReader();
    while (!(await reader.read()).done);
    throw new Error(`${host} has closed it`);
  };
  const all = hosts.flatMap((host) => Array.from({ length: count }, () => look(host)));
  Promise.all(all).catch((error: Error) => {
    if (!signal.aborted) onFailed(error);
    closing.abort();
  });
  return () => closing.abort();
}

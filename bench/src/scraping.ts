/** The shortest scrape interval in common use. */
const INTERVAL_MS = 1_000;

/**
 * Scrapes metrics, as Prometheus does, until the returned function is called.
 *
 * @param hosts host:port of each metrics endpoint
 * @param onFailed called once, for the first failed scrape
 */
export function scrape(hosts: readonly string[], onFailed: (error: Error) => void): () => void {
  let isDone = false;
  const ask = async (host: string): Promise<void> => {
    const response = await fetch(`http://${host}/metrics`);
    const text = await response.text();
    if (!response.ok) throw new Error(`${host}/metrics answers ${response.status}: ${text}`);
  };
  const stop = (): void => {
    isDone = true;
    clearInterval(timer);
  };
  const timer = setInterval(() => {
    Promise.all(hosts.map(ask)).catch((error: Error) => {
      if (!isDone) onFailed(error);
      stop();
    });
  }, INTERVAL_MS);
  return stop;
}

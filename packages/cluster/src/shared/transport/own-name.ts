import { isIP } from 'node:net';
import { isUnknownName, mayResolveLater, realTime, sleep } from '@bellwether/basics';
import { LIMITS } from '../limits.ts';

const PAUSE_MS_MIN = 200;
const PAUSE_MS_MAX = 1_000;

export interface NameWait {
  /** The host to listen on. Undefined: a failed lookup names it, and a foreign address is final. */
  readonly host: string | undefined;
  /**
   * - wait: a name without an address is waited for without a limit, as a server does.
   * - fail: an unknown name fails at once, and a DNS outage after `LIMITS.ownLookupMsMax`.
   */
  readonly ifUnresolved: 'wait' | 'fail';
  /** Called when the wait begins, and when its reason changes. */
  readonly onWaiting: (text: string) => void;
  /** If true, the next failure is final. */
  readonly isCancelled?: () => boolean;
}

/**
 * Retries `listen` until a host name resolves to this machine. An address of another machine may be
 * this node's previous one, so it is an error only after `LIMITS.ownLookupMsMax`.
 *
 * @throws the last error of `listen`
 */
export async function listenOnName<T>(listen: () => T, wait: NameWait): Promise<Awaited<T>> {
  const { host, ifUnresolved, onWaiting, isCancelled } = wait;
  const isName = host !== undefined && isIP(host) === 0;
  let sinceMs = realTime.nowMs();
  let reported: string | undefined;
  for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
    try {
      return await listen();
    } catch (error) {
      const { code, hostname = host } = error as NodeJS.ErrnoException & { hostname?: string };
      const isUnresolved =
        code !== 'EADDRNOTAVAIL' && (isUnknownName(error) || mayResolveLater(error));
      if (isUnresolved && ifUnresolved === 'wait') sinceMs = realTime.nowMs();
      else if (!isName || !mayResolveLater(error)) throw error;
      if (realTime.nowMs() - sinceMs > LIMITS.ownLookupMsMax || isCancelled?.()) throw error;
      const wanted = `${hostname} to resolve to this machine`;
      const text = `waiting for ${wanted} (${code}): ${adviceOn(error)}`;
      if (text !== reported) onWaiting((reported = text));
      await sleep(pauseMs);
    }
  }
}

function adviceOn(error: unknown): string {
  const isOutage =
    !isUnknownName(error) && (error as NodeJS.ErrnoException).code !== 'EADDRNOTAVAIL';
  const remedy = isOutage ? 'check the name servers' : 'check its DNS record';
  return `${remedy}; if the name is wrong, correct the configuration and restart the node`;
}

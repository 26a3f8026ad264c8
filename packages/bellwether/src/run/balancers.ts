import { sleep } from '@bellwether/basics';

/** HAProxy and Kubernetes take a server out of service after three failed checks. */
const FAILURES = 3;
/** Below the 10 s after which Docker kills a container. */
const WAIT_MS_MAX = 8_000;
/** For a request that a load balancer has just sent. */
const MARGIN_MS = 500;
/** A load balancer checks at least this often. */
const RECENT_MS = 15_000;
const BALANCERS_MAX = 64;
const POLL_MS = 50;

/** Those who probe this replica. They send it clients until they have seen that it stops. */
export class Balancers {
  readonly #known = new Map<string, { failures: number; lastMs: number }>();
  #stoppedMs: number | undefined;

  onProbe(address = ''): void {
    const it = this.#known.get(address) ?? { failures: 0, lastMs: 0 };
    if (this.#stoppedMs !== undefined) it.failures += 1;
    it.lastMs = performance.now();
    this.#known.delete(address);
    this.#known.set(address, it);
    const [oldest] = this.#known.keys();
    if (this.#known.size > BALANCERS_MAX) this.#known.delete(oldest!);
  }

  /** The probes fail from now on. */
  onStopping(): void {
    this.#stoppedMs ??= performance.now();
  }

  async untilInformed(signal: AbortSignal): Promise<void> {
    const stoppedMs = this.#stoppedMs ?? -Infinity;
    const all = [...this.#known.values()];
    const recent = all.filter((it) => it.lastMs > stoppedMs - RECENT_MS);
    const isUnaware = (it: (typeof all)[number]): boolean =>
      it.failures < FAILURES ||
      (it.failures === FAILURES && performance.now() < it.lastMs + MARGIN_MS);
    while (recent.some(isUnaware) && performance.now() < stoppedMs + WAIT_MS_MAX && !signal.aborted)
      await sleep(POLL_MS);
  }
}

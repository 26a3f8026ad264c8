import { realTime } from '@bellwether/basics';
import type { Client } from '@bellwether/client';
import { type Lease, type LeasePeriod, MissedTime, retry } from '@bellwether/client/internal';
import { type ConsensusClient, type LeaseRequest, SharedHold } from '@bellwether/cluster/internal';

interface Renewal {
  readonly client: Client;
  readonly consensus: ConsensusClient;
  readonly sessionId: string;
  readonly hold: SharedHold;
  isEnded?: true;
  /** The latest period in which a write has shown that the session is alive. */
  confirmed?: LeasePeriod;
}

/**
 * The lease on a replica's session, as its holds see it. The leader ends a session before its
 * timeout only after a gap in the lease, so the session is alive for the rest of any period in
 * which one of its writes has succeeded.
 */
export class SessionLease implements Lease {
  readonly #durationMs: number;
  readonly #silenceMs: number;
  readonly #nowMs: () => number;
  readonly #missed = new MissedTime(realTime);
  #failure = new AbortController();
  #renewal: Renewal | undefined;
  /** The missed time that no longer affects the current deadline. */
  #settledMissedMs = 0;

  /** @param nowMs the clock that this thread shares with the consensus */
  constructor(terms: Pick<LeaseRequest, 'durationMs' | 'silenceMs'>, nowMs: () => number) {
    this.#durationMs = terms.durationMs;
    this.#silenceMs = terms.silenceMs;
    this.#nowMs = nowMs;
  }

  get failed(): AbortSignal {
    return this.#failure.signal;
  }

  get period(): LeasePeriod | undefined {
    return this.#renewal?.confirmed;
  }

  /** Renews the lease of the client's current session from now on. */
  keep(client: Client, consensus: ConsensusClient): void {
    const { sessionId, consensus: current } = this.#renewal ?? {};
    if (sessionId !== client.sessionId || current !== consensus) this.#begin(client, consensus);
  }

  #begin(client: Client, consensus: ConsensusClient): void {
    const { sessionId } = client;
    const hold = new SharedHold(undefined, this.#nowMs);
    const renewal = { client, consensus, sessionId, hold };
    this.#renewal = renewal;
    if (this.failed.aborted) this.#failure = new AbortController();
    this.#settledMissedMs = this.#missed.totalMs();
    consensus.onLeaseBegan = () => this.#confirm(renewal);
    consensus.renewLease({
      key: Number(sessionId),
      durationMs: this.#durationMs,
      silenceMs: this.#silenceMs,
      memory: hold.memory,
    });
  }

  /** No hold is held from now on, and their signals abort within the lease's duration. */
  end(): void {
    if (this.#renewal !== undefined) this.#renewal.isEnded = true;
  }

  /** Ends all holds of the current session at once. */
  fail(): void {
    this.end();
    this.#failure.abort();
  }

  /** For a cluster that may be replaced. New holds can begin after the next committed write. */
  endHolds(): void {
    const renewal = this.#renewal;
    if (renewal?.confirmed === undefined || renewal.isEnded) return;
    this.#failure.abort();
    this.#begin(renewal.client, renewal.consensus);
  }

  #confirm(renewal: Renewal): void {
    const { client, hold, sessionId } = renewal;
    const state = hold.read();
    if (state.end !== undefined) return;
    const period = { leftMs: () => this.#leftMs(renewal, state.fencingToken) };
    const confirm = async (): Promise<void> => {
      if (period.leftMs() <= 0) return;
      await client.confirmSession();
      if (client.sessionId === sessionId && period.leftMs() > 0) renewal.confirmed = period;
    };
    // Only a closed client ends the retries with an error.
    retry(client, confirm).catch(() => undefined);
  }

  #leftMs(renewal: Renewal, period: number): number {
    if (renewal !== this.#renewal || renewal.isEnded) return 0;
    const state = renewal.hold.read();
    if (state.end !== undefined || state.fencingToken !== period) return 0;
    const leftMs = state.leftMs - this.#recentlyMissedMs();
    // The consensus thread's clock has missed that time too, so it has not noticed the gap.
    if (leftMs <= 0) this.#begin(renewal.client, renewal.consensus);
    return Math.min(leftMs, this.#durationMs);
  }

  /** The time for which the machine may have been suspended since the deadline was set. */
  #recentlyMissedMs(): number {
    const totalMs = this.#missed.totalMs();
    const recentMs = totalMs - this.#settledMissedMs;
    if (realTime.nowMs() - this.#missed.noticedMs > this.#durationMs) {
      this.#settledMissedMs = totalMs;
    }
    return recentMs;
  }
}

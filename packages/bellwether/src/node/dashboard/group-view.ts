import { realTime } from '@bellwether/basics';
import type { Reporter } from '../reports/node-report.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import { type LiveSource, LiveStream } from './live-stream.ts';

export interface MeasuredOutlook {
  /** The fraction of time in which writes were answered. */
  readonly measuredAvailability: number;
  /** The time since this node started. */
  readonly measuredMs: number;
  /** The part of that time in which no leader served. */
  readonly downMs: number;
}

/** What the dashboard keeps for one group of this node. It has no timers without viewers. */
export class GroupView {
  readonly replica: Reporter;
  readonly cluster: ClusterWatch;
  readonly live: LiveStream;
  readonly #shared = new Map<string, Promise<unknown>>();

  /** @param isOpen false once the group has been removed from this node */
  constructor(source: LiveSource, cluster: ClusterWatch, isOpen: () => boolean) {
    this.replica = source.replica;
    this.cluster = cluster;
    this.live = new LiveStream(source, cluster, isOpen);
  }

  outlook(): Promise<MeasuredOutlook> {
    const { uptimeMs: measuredMs, failovers } = this.replica.report();
    const downMs = failovers?.totalMs.sumMs ?? 0;
    const measuredAvailability = measuredMs === 0 ? 1 : 1 - Math.min(1, downMs / measuredMs);
    return Promise.resolve({ measuredAvailability, measuredMs, downMs });
  }

  /** Computes an answer that is the same for all users once, for all who ask at about one time. */
  shared<Answer>(key: string, compute: () => Promise<Answer>): Promise<Answer> {
    const known = this.#shared.get(key) as Promise<Answer> | undefined;
    if (known !== undefined) return known;
    const forget = (): void => void this.#shared.delete(key);
    const answer = compute();
    answer.then(() => realTime.setTimeout(forget, DASHBOARD_LIMITS.sharedMs).unref(), forget);
    this.#shared.set(key, answer);
    return answer;
  }
}

import { NO_NODE } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import type { Announcement, ClusterName } from './announcement.ts';
import type { FormationEnvironment, ManagedNode } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { splitText } from './split-watch.ts';

const GUIDE = 'See docs/operating/replicas.md#two-clusters';

interface RetreatOptions {
  readonly node: ManagedNode;
  readonly cluster: ClusterName;
  readonly isDurable: boolean;
  readonly environment: Pick<FormationEnvironment, 'onError' | 'onEvent'>;
}

/** Takes a node out of service when another cluster continues instead of its own, and keeps its state. */
export class Retreat {
  readonly #options: RetreatOptions;
  #isSuspended = false;
  #saving: { readonly atMs: number; outcome?: string | Error } | undefined;
  #reportedMs = -Infinity;

  constructor(options: RetreatOptions) {
    this.#options = options;
  }

  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  /** Call it on every tick. @returns why this replica waits; undefined once it may join the winner */
  yieldTo(winner: Announcement, nowMs: number): string | undefined {
    const { node, cluster, isDurable } = this.#options;
    if (!this.#isSuspended) node.setSuspended((this.#isSuspended = true));
    const text = `${splitText(cluster.id, winner)}. That one continues, and this replica has given up its locks and jobs`;
    if (isDurable) {
      const remedy =
        'Its data stays in its dataDir. To join the other cluster, stop this replica, move that ' +
        'data away, and start it. To keep this cluster instead, stop all replicas of the other';
      return this.#report(`${text}. ${remedy}. ${GUIDE}`, nowMs);
    }
    // The state is final only without a leader.
    const saved = node.status.leadership.leaderId === NO_NODE ? this.#save(nowMs) : undefined;
    if (saved instanceof Error) {
      const remedy = 'It keeps that in memory, and tries again. A restart discards it';
      return this.#report(
        `${text}. It cannot save its state: ${saved.message}. ${remedy}. ${GUIDE}`,
        nowMs,
      );
    }
    if (saved === undefined || winner.leader === undefined) return text;
    this.#reportedMs = -Infinity;
    this.#report(
      `${text}. It has saved its state in ${saved}, and joins the other. ${GUIDE}`,
      nowMs,
    );
    return undefined;
  }

  resume(): void {
    const { node, environment } = this.#options;
    node.setSuspended((this.#isSuspended = false));
    [this.#saving, this.#reportedMs] = [undefined, -Infinity];
    environment.onEvent('the other cluster has stopped, so this one continues', 'warn');
  }

  /**
   * Saves the writes that the cluster's successor lacks. That has reported their loss, so a failure
   * does not keep this replica from joining it.
   *
   * @returns true when the attempt is over
   */
  saveBeforeJoining(nowMs: number): boolean {
    const saved = this.#save(nowMs);
    if (saved === undefined) return false;
    const outcome =
      saved instanceof Error ? `cannot be saved: ${saved.message}` : `is saved in ${saved}`;
    const text = `the new cluster may lack writes that this replica has. Its state ${outcome}. ${GUIDE}`;
    this.#options.environment.onEvent(text, 'warn');
    return true;
  }

  /** The cluster goes on, so a state that was saved for its successor is outdated. */
  onLeader(): void {
    this.#saving = undefined;
  }

  /** @returns the file, or the latest failure; undefined during an attempt */
  #save(nowMs: number): string | Error | undefined {
    const { atMs = 0, outcome } = this.#saving ?? {};
    const isRetryDue = outcome instanceof Error && nowMs - atMs >= FORMATION_LIMITS.reportMs;
    if (this.#saving === undefined || isRetryDue) {
      const saving = (this.#saving = { atMs: nowMs });
      this.#options.node.saveState!((result) => Object.assign(saving, { outcome: result }));
    }
    return this.#saving.outcome;
  }

  #report(text: string, nowMs: number): string {
    if (nowMs - this.#reportedMs < FORMATION_LIMITS.splitReportMs) return text;
    this.#reportedMs = nowMs;
    this.#options.environment.onError(new ClusterError('SPLIT_CLUSTER', text));
    return text;
  }
}

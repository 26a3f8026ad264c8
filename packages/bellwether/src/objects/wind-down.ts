import { clearTimer, realTime, setTimer } from '@bellwether/basics';
import { Alarm } from '@bellwether/client/internal';
import type { AppContext } from './context.ts';
import { announceWork, readDrainEnd } from './joint-drain.ts';
import { EXIT_MS, LATE_RUNS_MS } from './limits.ts';
import type { AppMembers } from './members.ts';

export interface WindDownParts {
  readonly members: Pick<AppMembers, 'size' | 'on'>;
  /** The number of replicas that a majority needs. */
  readonly stayingMin: () => number;
  /** No job is awaited for longer than this. */
  readonly waitMsMax: number;
}

/** A queue item or a cron run, from the request for its claim until its end is recorded. */
export interface Job {
  /** Identifies its queue or its cron job. */
  readonly source: object;
  readonly sinceMs: number;
  /** False while another replica may still win it. */
  isClaimed: boolean;
  hasEnded: boolean;
}

/** The wait for the jobs that were running when a replica left. */
interface Settling {
  readonly awaited: Set<Job>;
  /** They are given up then, which leaves `LATE_RUNS_MS` for the jobs that have started since. */
  untilMs: number;
}

/**
 * Notices that a replica which closes is about to take the majority with it. That replica leaves
 * the members first, and keeps its vote until this one has recorded the ends of its jobs, which
 * would otherwise run again.
 *
 * It may be a rolling restart, so a long job must not hold up the others. They keep starting while
 * one of the earlier jobs runs, and pause only after that.
 */
export class WindDown {
  readonly #jobs = new Set<Job>();
  /** The duration of each source's latest job. While settling, that of the longest. */
  readonly #jobMs = new WeakMap<object, number>();
  readonly #heldBack = new Set<() => void>();
  readonly #alarm = new Alarm();
  #isTooFew = (): boolean => false;
  #settling: Settling | undefined;
  /** Set while the other replica exits. */
  #exitTimer: NodeJS.Timeout | undefined;

  /** The number of jobs that an exit would cut off. */
  get running(): number {
    return [...this.#jobs].filter((it) => it.isClaimed).length;
  }

  /** Returns true if no job of `source` may start, and then calls `wake` when that may change. */
  holdsBack(source: object, wake: () => void): boolean {
    const settling = this.#settling;
    const isPaused =
      settling === undefined
        ? this.#exitTimer !== undefined
        : settling.awaited.size === 0 ||
          realTime.nowMs() + (this.#jobMs.get(source) ?? 0) >= settling.untilMs;
    if (!isPaused || !this.#isTooFew()) return false;
    this.#heldBack.add(wake);
    return true;
  }

  begin(source: object): Job {
    const job = { source, sinceMs: realTime.nowMs(), isClaimed: false, hasEnded: false };
    this.#jobs.add(job);
    return job;
  }

  /** Its function has returned. The next job may be claimed before that is recorded. */
  end(job: Job): void {
    const leastMs = (this.#settling && this.#jobMs.get(job.source)) ?? 0;
    this.#jobMs.set(job.source, Math.max(leastMs, realTime.nowMs() - job.sinceMs));
    job.hasEnded = true;
    this.#settling?.awaited.delete(job);
  }

  /** Its end is recorded, or its claim has not come about. */
  forget(job: Job): void {
    this.#jobs.delete(job);
    this.#settling?.awaited.delete(job);
    this.#alarm.ring();
  }

  watch(context: AppContext, parts: WindDownParts): void {
    const { members, stayingMin } = parts;
    this.#isTooFew = () => members.size < stayingMin();
    members.on('join', () => this.#wakeAll());
    context.onClose(() => {
      this.#isTooFew = () => false;
      this.#alarm.ring();
    });
    members.on('leave', () => {
      if (this.#isTooFew() && this.#settling === undefined) void this.#finish(context, parts);
    });
  }

  async #finish(context: AppContext, { waitMsMax }: WindDownParts): Promise<void> {
    const awaited = new Set([...this.#jobs].filter((job) => !job.hasEnded));
    const settling = { awaited, untilMs: realTime.nowMs() + waitMsMax - LATE_RUNS_MS };
    this.#settling = settling;
    const [announced, endMs] = await Promise.all([
      this.#jobs.size > 0 ? announceWork(context, `${context.replica.id}-staying`) : undefined,
      readDrainEnd(context),
    ]);
    // The other replica's own jobs may have used up a part of its time.
    settling.untilMs = Math.min(settling.untilMs, endMs - LATE_RUNS_MS);
    await this.#waitWhile(() => awaited.size > 0, settling.untilMs);
    await this.#waitWhile(() => this.#jobs.size > awaited.size, settling.untilMs + LATE_RUNS_MS);
    await announced?.withdraw();
    this.#settling = undefined;
    realTime.clearTimeout(this.#exitTimer);
    // A member that has left without closing, as with a blocked event loop, keeps its vote.
    if (realTime.nowMs() > endMs + EXIT_MS) return this.#onOutlasted();
    this.#exitTimer = realTime.setTimeout(() => this.#onOutlasted(), EXIT_MS).unref();
  }

  async #waitWhile(isBusy: () => boolean, untilMs: number): Promise<void> {
    while (isBusy() && this.#isTooFew() && realTime.nowMs() < untilMs) {
      const timer = setTimer(this.#alarm.ring, untilMs - realTime.nowMs());
      await this.#alarm.wait();
      clearTimer(timer);
    }
  }

  #onOutlasted(): void {
    this.#exitTimer = undefined;
    this.#wakeAll();
  }

  #wakeAll(): void {
    this.#alarm.ring();
    for (const wake of this.#heldBack) wake();
    this.#heldBack.clear();
  }
}

import { assert } from './assert.ts';
import { SESSION_ADVANCE_MS_MAX, SESSION_BUCKET_MS } from './limits.ts';

interface Tracked {
  readonly id: number;
  readonly timeoutMs: number;
  /** Expiry time unless the session is touched first. It only increases. */
  deadlineMs: number;
  /** `expiring` means that `advance` has returned it, and its closure is being proposed. */
  state: 'live' | 'expiring' | 'gone';
}

/** The parts of a session that the tracker needs. */
export interface TrackedSession {
  readonly id: number;
  readonly timeoutMs: number;
}

/**
 * Tracks session expiry on the leader. Time advances only through `advance`. A touch just updates a
 * field, and a session is re-examined only when the bucket of its previous deadline is due, so each
 * session costs one check per timeout.
 */
export class SessionTracker {
  private readonly sessions = new Map<number, Tracked>();
  private buckets = new Map<number, Tracked[]>();
  private nowMs = 0;
  /** The last bucket that has been processed. */
  private bucketDone = 0;

  get size(): number {
    return this.sessions.size;
  }

  /**
   * Tracks a session with a full timeout. Also call it when the timeout changes.
   *
   * @param sinceAdvanceMs time elapsed since the last `advance`, which the next one will count
   */
  add(session: TrackedSession, sinceAdvanceMs: number): void {
    this.remove(session.id);
    const { id, timeoutMs } = session;
    const deadlineMs = this.after(sinceAdvanceMs) + timeoutMs;
    const tracked: Tracked = { id, timeoutMs, deadlineMs, state: 'live' };
    this.sessions.set(id, tracked);
    this.file(tracked);
  }

  /** Returns the time until each session expires, for reports. */
  remainingMs(): ReadonlyMap<number, number> {
    const remaining = new Map<number, number>();
    for (const { id, deadlineMs } of this.sessions.values()) {
      remaining.set(id, Math.max(0, deadlineMs - this.nowMs));
    }
    return remaining;
  }

  /** Stops tracking a closed session. */
  remove(sessionId: number): void {
    const tracked = this.sessions.get(sessionId);
    if (tracked === undefined) return;
    tracked.state = 'gone';
    this.sessions.delete(sessionId);
  }

  /**
   * Renews a session's timeout, unless it is already expiring.
   *
   * @param sinceAdvanceMs time elapsed since the last `advance`, which the next one will count
   */
  touch(sessionId: number, sinceAdvanceMs: number): void {
    const tracked = this.sessions.get(sessionId);
    if (tracked?.state !== 'live') return;
    tracked.deadlineMs = this.after(sinceAdvanceMs) + tracked.timeoutMs;
  }

  /**
   * Advances time by `elapsedMs`, capped at SESSION_ADVANCE_MS_MAX. Returns newly expired sessions,
   * whose closure the caller must propose.
   */
  advance(elapsedMs: number): readonly number[] {
    assert(elapsedMs >= 0, 'time goes forwards');
    this.nowMs = this.after(elapsedMs);
    const expired: number[] = [];
    const bucketNow = Math.floor(this.nowMs / SESSION_BUCKET_MS);
    while (this.bucketDone < bucketNow) {
      this.bucketDone++;
      const due = this.buckets.get(this.bucketDone);
      if (due === undefined) continue;
      this.buckets.delete(this.bucketDone);
      this.judge(due, expired);
    }
    return expired;
  }

  /** Restarts tracking with full timeouts, when this node becomes the leader. */
  reset(sessions: Iterable<TrackedSession>): void {
    this.sessions.clear();
    this.buckets = new Map();
    for (const session of sessions) this.add(session, 0);
  }

  /** Returns the tracker's time at `elapsedMs` after the last `advance`. */
  private after(elapsedMs: number): number {
    return this.nowMs + Math.min(elapsedMs, SESSION_ADVANCE_MS_MAX);
  }

  private judge(due: readonly Tracked[], expired: number[]): void {
    for (const tracked of due) {
      if (tracked.state !== 'live') continue;
      if (tracked.deadlineMs > this.bucketDone * SESSION_BUCKET_MS) {
        this.file(tracked);
      } else {
        tracked.state = 'expiring';
        expired.push(tracked.id);
      }
    }
  }

  private file(tracked: Tracked): void {
    const number = Math.max(Math.ceil(tracked.deadlineMs / SESSION_BUCKET_MS), this.bucketDone + 1);
    const bucket = this.buckets.get(number);
    if (bucket === undefined) this.buckets.set(number, [tracked]);
    else bucket.push(tracked);
  }
}

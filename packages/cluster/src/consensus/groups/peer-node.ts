import type { NodeId, Term } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import { STALL_LIMITS } from '../../shared/detection/limits.ts';
import { SilenceDetector, type SilenceBounds } from '../../shared/detection/silence-detector.ts';
import { stallOf } from '../../shared/detection/stall.ts';
import type { PeerVitals } from '../../shared/detection/vitals.ts';
import { THE_NODE } from '../../shared/groups/bundle.ts';
import { writeNotice, type Beat, type Notice } from './notices.ts';
import { type PacedStream, PieceJoiner } from './paced-stream.ts';

/** A peer, for the lifetime of one connection. Its health is judged once for all groups. */
export class PeerNode {
  readonly id: NodeId;
  readonly outgoing: PacedStream;
  readonly pieces = new PieceJoiner();
  /** The groups that are open on the peer, each with the term that it leads, or 0. */
  readonly groups = new Map<GroupId, Term>();
  /** While the peer lists its groups again: those that it has not named yet. */
  unlisted: Set<GroupId> | undefined;
  readonly detector: SilenceDetector;
  /** The reason why the peer should lead no group; undefined if it is healthy. */
  fault: 'silence' | 'stall' | undefined;
  /** If true, this node grants votes to another node that suspects this peer. */
  isInDoubt = false;
  #isStalled = false;
  beat: Beat | undefined;
  /** True if the peer has been told that this node's beats pause. */
  hasPaused = false;
  #beatMs = 0;

  /** All times in this class are running time (see RunningClock). */
  constructor(id: NodeId, outgoing: PacedStream, bounds: SilenceBounds, nowMs: number) {
    this.id = id;
    this.outgoing = outgoing;
    this.detector = new SilenceDetector(bounds, nowMs);
  }

  notify(notice: Notice): void {
    const isUrgent = notice.kind === 'beat' || notice.kind === 'echo';
    if (isUrgent) this.outgoing.addUrgent(THE_NODE, writeNotice, notice);
    else this.outgoing.add(THE_NODE, writeNotice, notice);
  }

  /** Two learners exchange no beats, whose number would grow with the square of theirs. */
  sendBeat(beat: Beat): void {
    const pauses = beat.part === 'learner' && (this.beat?.part ?? 'voter') !== 'voter';
    if (!pauses) this.notify(beat);
    else if (!this.hasPaused) this.notify({ ...beat, part: 'paused' });
    this.hasPaused = pauses;
    this.outgoing.remind();
  }

  onBeat(beat: Beat, nowMs: number): void {
    this.beat = beat;
    this.#beatMs = nowMs;
    this.detector.onBeat(nowMs, beat.vitals.deafMs);
  }

  /** Returns undefined if the peer has sent no heartbeat, or is about to stop. */
  vitalsAt(nowMs: number): PeerVitals | undefined {
    const { beat } = this;
    if (beat === undefined || beat.isLeaving) return undefined;
    return { vitals: beat.vitals, ageMs: nowMs - this.#beatMs };
  }

  /**
   * @param own the lateness of this node's ticks, and whether it could replace a stalled leader
   * @returns true if `fault` has changed, or a stall has ended that a group's status may show
   */
  judge(nowMs: number, own: { readonly lateMs: number; readonly isFit: boolean }): boolean {
    // A node without groups sends no such heartbeats.
    if (this.groups.size === 0) this.detector.onLeader(nowMs);
    const verdict = this.detector.judge(nowMs, own.lateMs);
    const isStuck = own.isFit && this.#isStuck(STALL_LIMITS.replaceTolerance);
    const before = this.fault;
    this.fault = verdict === 'silent' ? 'silence' : isStuck ? 'stall' : undefined;
    this.isInDoubt = verdict !== 'heard' || this.#isStuck(STALL_LIMITS.doubtTolerance);
    const wasStalled = this.#isStalled;
    this.#isStalled = this.#isStuck(1);
    return this.fault !== before || (wasStalled && !this.#isStalled);
  }

  #isStuck(tolerance: number): boolean {
    return this.beat !== undefined && stallOf(this.beat.vitals, tolerance) !== undefined;
  }
}

import { assert } from '../../common/assert.ts';
import { DECISION_LIMITS } from '../limits.ts';
import type { Extensions } from '../settings.ts';
import type { Cause, Effect, Failure, RunEvent, View } from './events.ts';
import { Shutdown } from './shutdown.ts';
import {
  type Candidate,
  isAvailable,
  isSound,
  type Obstacle,
  type Stage,
  type Standing,
  succession,
} from './standing.ts';

export interface DeciderSettings extends Extensions {
  readonly id: string;
  /** There is no cluster, so an exit costs no vote. */
  readonly isAlone: boolean;
  readonly startTimeoutMs: number;
  readonly drainTimeoutMs: number;
  readonly stopTimeoutMs: number;
}

type Phase =
  | { readonly name: 'standby'; vacantSinceMs: number | undefined; isQueued: boolean }
  | { readonly name: 'waiting' | 'starting' | 'releasing' | 'exited' }
  | Running
  | Moving
  | Frozen
  | { readonly name: 'stopping'; readonly cause: Cause; untilMs: number };

interface Running {
  readonly name: 'running';
  readonly sinceMs: number;
  /** Present while a planned move waits for its successor's data. */
  awaitsSinceMs?: number | undefined;
}

/** The lease has ended. `before` and its times go on if the program continues. */
interface Frozen {
  readonly name: 'frozen';
  readonly before: Phase;
  readonly sinceMs: number;
  readonly deferred: RunEvent[];
}

/** A planned move begins with a short drain. If that is not enough, it settles, and drains again. */
interface Moving {
  readonly name: 'firstDrain' | 'settling' | 'draining';
  readonly cause: Cause;
  readonly sinceMs: number;
  /** The end of the drain timeout. */
  readonly untilMs: number;
}

const STAGES: Readonly<Record<Phase['name'], Stage | undefined>> = {
  standby: undefined,
  waiting: 'waiting',
  starting: 'starting',
  running: 'running',
  frozen: 'frozen',
  firstDrain: 'draining',
  settling: 'running',
  draining: 'draining',
  stopping: 'stopping',
  releasing: 'stopping',
  exited: undefined,
};

const isMoving = (phase: Phase): phase is Moving =>
  phase.name === 'firstDrain' || phase.name === 'settling' || phase.name === 'draining';

/** From the acquisition of the lock to its release, across the freezes of its program. */
interface Tenure {
  number: number;
  token?: number | undefined;
  hasStarted: boolean;
  hasRun: boolean;
  /** In a row. */
  failures: number;
  isExpiring: boolean;
}

/**
 * Decides when one replica takes, restarts and gives up the program. It has no clock and does no
 * I/O. Its safety rests on two rules: the program starts only under the lock, and the lock is
 * released only when no process is left. A lock that ends by itself leaves the program frozen.
 */
export class Decider {
  readonly #settings: DeciderSettings;
  readonly #shutdown = new Shutdown();
  #phase: Phase = standby();
  #view: View | undefined;
  #tenure: Tenure | undefined;
  #lastTenure = 0;
  #hasRun = false;
  /** The series of failures on this replica, across tenures. */
  #failed: { readonly last: Failure; readonly count: number; readonly atMs: number } | undefined;
  #timeouts = 0;
  /** The tenures in a row that it began while leaving, or with a faulty disk. */
  #turnsUnfit = 0;
  #hasDiskFault = false;
  #obstacle: Obstacle | undefined;
  #stop: 'none' | 'asked' | 'forced' = 'none';
  #askedMs = 0;
  #isFallback = false;
  /** As a fallback, it has the program again, and waits for a sound successor. */
  #hasTakenBack = false;
  #exitCode = 0;
  #nowMs = 0;
  #dueMs = Infinity;
  #effects: Effect[] = [];

  constructor(settings: DeciderSettings) {
    this.#settings = settings;
  }

  /** The time of the next `tick`. */
  get dueMs(): number {
    return this.#dueMs;
  }

  get standing(): Standing {
    const phase = this.#phase;
    const { name } = phase;
    // Announcing a lock that arrived too late would make the successor withdraw in turn.
    const isUnused = name === 'releasing' && !this.#tenure!.hasStarted;
    const isExiting = this.#stop !== 'none' && !this.#isFallback && this.#tenure === undefined;
    return {
      stage: isUnused ? undefined : STAGES[name],
      awaitsSuccessor: (phase.name === 'running' && phase.awaitsSinceMs !== undefined) || undefined,
      isSettling: name === 'settling',
      hasDiskFault: this.#hasDiskFault,
      obstacle: this.#obstacle,
      tenure: this.#tenure?.number,
      token: this.#tenure?.token,
      isLeaving: this.#stop !== 'none',
      isFallback: this.#isFallback,
      stayingMin: isExiting ? this.#view?.stayingMin : undefined,
      hasRun: this.#hasRun,
      failure: this.#failed?.last.message,
      lastTenure: this.#lastTenure,
    };
  }

  step(event: RunEvent, nowMs: number): readonly Effect[] {
    this.#nowMs = nowMs;
    this.#effects = [];
    this.#record(event);
    for (let before; before !== this.#phase;) {
      before = this.#phase;
      this.#dueMs = Infinity;
      this.#advance();
    }
    return this.#effects;
  }

  #record(event: RunEvent): void {
    const phase = this.#phase;
    const isUp = phase.name === 'starting' || phase.name === 'running';
    if (phase.name === 'frozen' && (event.type === 'ready' || event.type === 'drained'))
      return void phase.deferred.push(event);
    switch (event.type) {
      case 'view':
        return void (this.#view = event.view);
      case 'tick':
        return;
      case 'stop':
      case 'force':
        return this.#onStop(event.type);
      case 'disk':
        return void (this.#hasDiskFault = event.hasFault);
      case 'data':
        return void (this.#obstacle = event.obstacle);
      case 'acquired':
        return this.#onAcquired(event.tenure);
      case 'expiring':
        return void (this.#tenure && (this.#tenure.isExpiring = true));
      case 'continued':
        assert(phase.name === 'frozen', 'only a frozen program continues');
        return this.#onContinued(phase, event.tenure);
      case 'replaced':
        return void (phase.name === 'frozen' && this.#terminate({ type: 'expiring' }));
      case 'released':
        assert(phase.name === 'releasing', 'only a release is confirmed');
        this.#tenure = undefined;
        return void (this.#phase = standby());
      case 'started':
        return void (phase.name === 'starting' && (this.#tenure!.token = event.token));
      case 'ready':
        if (phase.name !== 'starting') return;
        this.#hasRun = this.#tenure!.hasRun = true;
        return void (this.#phase = { name: 'running', sinceMs: this.#nowMs });
      case 'failed':
        if (phase.name === 'frozen') return this.#terminate({ type: 'expiring' });
        if (isMoving(phase)) return this.#terminate(phase.cause, this.#settings.stopTimeoutMs);
        return void (isUp && this.#onFailed(event.failure));
      case 'drained':
        if (phase.name === 'settling') return this.#drainAgain(phase);
        return void (isMoving(phase) && this.#terminate(phase.cause));
      case 'ended':
        assert(phase.name === 'stopping', 'an end follows a termination');
        return this.#onEnded(phase.cause, event.exitCode);
      default:
        return event satisfies never;
    }
  }

  #onStop(type: 'stop' | 'force'): void {
    if (this.#stop === 'none') {
      this.#isFallback = this.#phase.name === 'running' || isMoving(this.#phase);
      this.#stop = 'asked';
      this.#askedMs = this.#nowMs;
    }
    if (type === 'stop') return;
    // The program that was taken back has not had its chance to stop in order.
    if (!this.#hasTakenBack) this.#stop = 'forced';
    this.#isFallback = this.#hasTakenBack = false;
  }

  #onAcquired(number: number): void {
    const phase = this.#phase;
    if (phase.name === 'exited') return;
    assert(phase.name === 'standby', 'a replica has one lock at a time');
    this.#tenure = { number, hasStarted: false, hasRun: false, failures: 0, isExpiring: false };
    if (!phase.isQueued) return this.#release(undefined);
    this.#lastTenure = number;
    this.#hasTakenBack = this.#isFallback;
    this.#turnsUnfit = this.#isFallback || this.#hasDiskFault ? this.#turnsUnfit + 1 : 0;
    this.#phase = { name: 'waiting' };
  }

  #onContinued({ before, sinceMs, deferred }: Frozen, tenure: number): void {
    this.#lastTenure = this.#tenure!.number = tenure;
    this.#tenure!.isExpiring = false;
    const frozenMs = this.#nowMs - sinceMs;
    this.#phase = isMoving(before)
      ? { ...before, sinceMs: before.sinceMs + frozenMs, untilMs: before.untilMs + frozenMs }
      : before;
    for (const event of deferred) this.#record(event);
  }

  #onFailed(failure: Failure): void {
    this.#tenure!.failures += 1;
    this.#failed = { last: failure, count: (this.#failed?.count ?? 0) + 1, atMs: this.#nowMs };
    if (failure.isTimeout) this.#timeouts += 1;
    this.#isFallback = this.#hasTakenBack = false;
    this.#terminate({ type: 'failed', failure });
  }

  #onEnded(cause: Cause, exitCode: number): void {
    const { hasRun, failures } = this.#tenure!;
    const { failuresMax } = DECISION_LIMITS;
    this.#tenure!.token = undefined;
    if (this.#stop !== 'none') this.#exitCode = exitCode;
    if (cause.type !== 'failed') return this.#release(cause);
    if (this.#settings.isAlone && !this.#hasRun && failures >= failuresMax) {
      this.#stop = 'asked';
      this.#exitCode = cause.failure.exitCode || 1;
    }
    const hasAlternative = this.#others().some(isAvailable);
    const shouldMove = hasAlternative && (!hasRun || failures >= failuresMax);
    if (shouldMove || this.#stop !== 'none') return this.#release(cause);
    this.#phase = { name: 'waiting' };
    this.#effects.push({ type: 'backOff', delayMs: Math.max(0, this.#startMs() - this.#nowMs) });
  }

  /** Does what the current phase calls for. It may enter another, which is then looked at. */
  #advance(): void {
    const phase = this.#phase;
    const cause = this.#causeToStop();
    const isUp = phase.name === 'starting' || phase.name === 'running' || isMoving(phase);
    if (isUp && cause?.type === 'expiring') return this.#freeze();
    switch (phase.name) {
      case 'standby':
        return this.#advanceStandby(phase);
      case 'waiting':
        if (cause !== undefined) return this.#release(cause);
        return void (this.#isDue(this.#startMs()) && this.#start());
      case 'starting':
        return cause && this.#terminate(cause);
      case 'running':
        if (this.#failed && this.#isDue(phase.sinceMs + DECISION_LIMITS.stableMs)) {
          this.#failed = undefined;
          this.#tenure!.failures = 0;
        }
        if (cause !== undefined && !this.#awaitsSuccessor(phase, cause)) return this.#drain(cause);
        return void (cause ?? (phase.awaitsSinceMs = undefined));
      case 'frozen':
        return void (this.#mayContinue() || this.#terminate({ type: 'expiring' }));
      case 'firstDrain':
      case 'settling':
      case 'draining':
        if (this.#stop === 'forced') this.#terminate(phase.cause);
        else this.#advanceMove(phase);
        return;
      case 'stopping':
        if (phase.untilMs === Infinity) return;
        if (this.#stop !== 'forced' && !this.#isDue(phase.untilMs)) return;
        phase.untilMs = Infinity;
        return void this.#effects.push({ type: 'kill' });
      case 'releasing':
      case 'exited':
        return;
      default:
        return phase satisfies never;
    }
  }

  #advanceMove(phase: Moving): void {
    if (phase.name === 'settling') {
      if (this.#isDue(phase.untilMs)) this.#drainAgain(phase);
    } else if (this.#isDue(phase.untilMs)) this.#terminate(phase.cause);
    else if (
      phase.name === 'firstDrain' &&
      this.#isDue(phase.sinceMs + DECISION_LIMITS.firstDrainMs)
    ) {
      this.#phase = { ...phase, name: 'settling' };
      this.#effects.push({ type: 'settle' });
    }
  }

  #advanceStandby(phase: Extract<Phase, { name: 'standby' }>): void {
    const { forgetMs, rankMs, backOffMsMax } = DECISION_LIMITS;
    if (this.#failed && this.#hasRun && this.#isDue(this.#failed.atMs + forgetMs))
      this.#failed = undefined;
    const others = this.#others();
    const isRelieved = others.some((it) => it.stage === 'running' && !it.isSettling);
    if (isRelieved || !this.#hasStayingPeer()) this.#isFallback = false;
    // Its own entry counts too, so that a replica that has just yielded has no head start.
    const { candidates, isIncomplete } = this.#view ?? {};
    const isVacant = !isIncomplete && candidates?.every((it) => it.stage === undefined) === true;
    phase.vacantSinceMs = isVacant ? (phase.vacantSinceMs ?? this.#nowMs) : undefined;
    const rank = !this.#isShuttingDown() && isVacant ? this.#rank() : -1;
    // In a slow cluster, one that keeps giving the program up must not keep overtaking the others.
    const turns = 1 + (this.#failed?.count ?? 0) + this.#turnsUnfit;
    const waitMs = rank * Math.min(rankMs * turns, backOffMsMax);
    const isWanted = rank >= 0 && this.#isDue(phase.vacantSinceMs! + waitMs);
    if (isWanted !== phase.isQueued)
      this.#effects.push({ type: isWanted ? 'acquire' : 'withdraw' });
    phase.isQueued = isWanted;
    if (this.#stop === 'none' || this.#isFallback) return;
    if (this.#stop === 'asked' && this.#isNeeded()) return;
    this.#phase = { name: 'exited' };
    this.#effects.push({ type: 'exit', exitCode: this.#exitCode });
  }

  /** When the whole cluster stops, the program needs a majority until it has ended. */
  #isNeeded(): boolean {
    const holder = this.#others().find((it) => it.stage !== undefined);
    if (holder === undefined) return false;
    if (this.#isShuttingDown()) return true;
    const isAbout = holder.isSettling || holder.awaitsSuccessor === true;
    const isEnding =
      holder.isLeaving && (isAbout || ['draining', 'stopping'].includes(holder.stage!));
    return isEnding || !this.#isDue(this.#askedMs + DECISION_LIMITS.togetherMs);
  }

  #causeToStop(): Cause | undefined {
    if (this.#tenure === undefined) return undefined;
    if (this.#tenure.isExpiring) return { type: 'expiring' };
    const mustStay = this.#hasTakenBack && this.#hasStayingPeer() && !this.#others().some(isSound);
    if (this.#stop !== 'none' && !mustStay) return { type: 'leaving' };
    if (this.#isShuttingDown()) return { type: 'shutdown' };
    if (this.#hasDiskFault && this.#others().some(isSound)) return { type: 'diskFault' };
    const isAsked = this.#view?.switchover?.tenure === this.#tenure.number;
    return isAsked ? { type: 'switchover' } : undefined;
  }

  #start(): void {
    this.#tenure!.hasStarted = true;
    this.#phase = { name: 'starting' };
    const timeoutMs = this.#settings.startTimeoutMs * 2 ** this.#timeouts;
    const workingMs = (this.#settings.workingStartMs ?? 0) * 2 ** this.#timeouts;
    this.#effects.push({ type: 'start', timeoutMs, workingMs });
  }

  #freeze(): void {
    const hasProcess = this.#tenure!.token !== undefined;
    if (!hasProcess || !this.#mayContinue()) return this.#terminate({ type: 'expiring' });
    this.#phase = { name: 'frozen', before: this.#phase, sinceMs: this.#nowMs, deferred: [] };
    this.#effects.push({ type: 'reclaim' });
  }

  /** The others wait for a frozen program, so its replica must be able to take the lock, and stay. */
  #mayContinue(): boolean {
    return this.#stop === 'none' && !this.#hasDiskFault;
  }

  /** Clients would wait for a successor that has yet to receive the data. */
  #awaitsSuccessor(phase: Running, { type }: Cause): boolean {
    if ((type !== 'leaving' && type !== 'switchover') || this.#stop === 'forced') return false;
    const sinceMs = Math.max((phase.awaitsSinceMs ??= this.#nowMs), this.#askedMs);
    if (type === 'leaving' && this.#isDue(sinceMs + DECISION_LIMITS.successorMs)) return false;
    const staying = this.#others().filter((it) => !it.isLeaving);
    const target = type === 'switchover' ? this.#view!.switchover!.to : undefined;
    const find = (id?: string) => staying.find((it) => it.id === id);
    const next = find(target) ?? find(succession(staying)[0]);
    return (next ? [next] : staying).some((it) => it.isBehind);
  }

  #drain(cause: Cause): void {
    // Without a successor, the requests that a further round would admit could only be cut off.
    const name = this.#hasStayingPeer() && cause.type !== 'shutdown' ? 'firstDrain' : 'draining';
    const sinceMs = this.#nowMs;
    this.#phase = { name, cause, sinceMs, untilMs: sinceMs + this.#settings.drainTimeoutMs };
    this.#effects.push({ type: 'drain', cause });
  }

  #drainAgain(phase: Moving): void {
    const graceMs = Math.min(DECISION_LIMITS.lastDrainMs, this.#settings.drainTimeoutMs);
    const untilMs = Math.max(phase.untilMs, this.#nowMs + graceMs);
    this.#phase = { ...phase, name: 'draining', untilMs };
    this.#effects.push({ type: 'drain', cause: phase.cause });
  }

  #terminate(cause: Cause, timeoutMs = this.#stopMs(cause)): void {
    this.#hasTakenBack = false;
    this.#phase = { name: 'stopping', cause, untilMs: this.#nowMs + timeoutMs };
    this.#effects.push({ type: 'terminate', cause, timeoutMs });
  }

  /** A healthy program gets what its drain has left of the time for a move, and at least half. */
  #stopMs({ type }: Cause): number {
    const { stopTimeoutMs, moveTimeoutMs } = this.#settings;
    const isPlanned = type === 'leaving' || type === 'switchover' || type === 'shutdown';
    if (!isPlanned || moveTimeoutMs === undefined) return stopTimeoutMs;
    const drainMs = isMoving(this.#phase) ? this.#phase.sinceMs : this.#nowMs;
    const sinceMs = type === 'leaving' ? this.#askedMs : drainMs;
    return Math.max(moveTimeoutMs / 2, sinceMs + moveTimeoutMs - this.#nowMs);
  }

  #release(cause: Cause | undefined): void {
    this.#hasTakenBack = false;
    this.#phase = { name: 'releasing' };
    this.#effects.push({ type: 'release', cause: this.#tenure!.hasStarted ? cause : undefined });
  }

  /** The end of the back-off. The first failure has none. */
  #startMs(): number {
    const { backOffMs, backOffMsMax } = DECISION_LIMITS;
    if (this.#failed === undefined || this.#failed.count < 2) return 0;
    return this.#failed.atMs + Math.min(backOffMs * 2 ** (this.#failed.count - 2), backOffMsMax);
  }

  /** -1 if this replica should not take the program. */
  #rank(): number {
    const { id } = this.#settings;
    const { candidates, switchover } = this.#view!;
    const { isBehind } = candidates.find((it) => it.id === id) ?? {};
    const own: Candidate = { ...this.standing, id, isBehind };
    const all = candidates.map((it) => (it.id === id ? own : it));
    return succession(all.includes(own) ? all : [...all, own], switchover?.to).indexOf(id);
  }

  #others(): readonly Candidate[] {
    return this.#view?.isConnected
      ? this.#view.candidates.filter(({ id }) => id !== this.#settings.id)
      : [];
  }

  #isShuttingDown(): boolean {
    return !this.#isDue(this.#shutdown.endMs([this.standing, ...this.#others()], this.#nowMs));
  }

  #hasStayingPeer(): boolean {
    return this.#others().some((it) => !it.isLeaving);
  }

  /** Asks for a tick if that time has not come yet. */
  #isDue(timeMs: number): boolean {
    if (timeMs <= this.#nowMs) return true;
    this.#dueMs = Math.min(this.#dueMs, timeMs);
    return false;
  }
}

const standby = (): Phase => ({ name: 'standby', vacantSinceMs: undefined, isQueued: false });

import { NO_OPTIONS, realTime } from '@bellwether/basics';
import { type CallOptions, ClusterError } from '@bellwether/cluster';
import { withTimeout } from '@bellwether/cluster/internal';
import type { DatabaseClock } from '../clock.ts';
import { TRANSACTION_LIMITS } from '../limits.ts';
import type { Node } from '../replica.ts';
import type { Command, WriteCommand } from '../sql/command-codec.ts';
import { isBlocked, type Outcome } from '../sql/writer.ts';
import type { Draft } from '../transactions/draft.ts';
import type { TimeLimits } from '../types.ts';
import { LockClient } from './lock-client.ts';
import { Vetter } from './vetter.ts';

export type WriteOptions = CallOptions & TimeLimits;

/** A call whose timeout covers several steps. */
export interface Call {
  readonly options: WriteOptions;
  readonly beganMs: number;
}

/** The time in which one transaction runs. */
export interface Turn {
  /** Returns a promise if the lock has been lost, and must be taken again. */
  hold(): Promise<void> | undefined;
  /** May be called again. */
  end(): void;
}

type Waiting = { start(): void; reject(error: Error): void } & Wish;

type Wish =
  | { readonly kind: 'transaction'; readonly leaseMs: number }
  | { readonly kind: 'write'; readonly command: Command; readonly call: Call; isVetted: boolean };

const WAIT = { what: 'waiting for the write lock', afterwards: 'nothingHappens' } as const;

/** Starts this replica's writes and transactions in the order of their calls. */
export class WriteQueue {
  /** The transactions that are proposed but not answered, in order. */
  readonly pending = new Map<Draft, Promise<unknown>>();
  readonly #node: Node;
  readonly #clock: DatabaseClock;
  readonly #lock: LockClient;
  readonly #vetter: Vetter;
  readonly #timeoutMs: number | undefined;
  /** Those that the lock has blocked are older, and go first. */
  readonly #lines = { blocked: new Set<Waiting>(), new: new Set<Waiting>() };
  #turn: { readonly leaseMs: number; onHeld?: () => void } | undefined;
  #isVetting = false;
  #writesInFlight = 0;
  #commitsInFlight = 0;
  /** Set while the lock is kept for a transaction that may follow. */
  #linger: NodeJS.Timeout | undefined;

  constructor(node: Node, clock: DatabaseClock) {
    this.#node = node;
    this.#clock = clock;
    this.#vetter = new Vetter(node);
    this.#timeoutMs = node.cluster.inspection.options.requestTimeoutMs;
    this.#lock = new LockClient(node, {
      onChange: () => this.#advance(),
      onRefused: (error) => this.#next?.kind === 'transaction' && this.#next.reject(error),
    });
    node.machine.on('lock', () => this.#advance());
    // An earlier run of this replica may have left the lock taken.
    this.#advance();
  }

  /** The writes and transactions that have not been proposed yet. */
  get length(): number {
    return this.#lines.blocked.size + this.#lines.new.size + (this.#turn === undefined ? 0 : 1);
  }

  /** @throws as `Cluster.propose`; SqlError SQL_TIMED_OUT */
  write(command: Command, options: WriteOptions = NO_OPTIONS): Promise<Outcome> {
    const call = { options, beganMs: realTime.nowMs() };
    const isClear = this.length === 0 && this.#lock.isUnused;
    if (isClear && this.#vetter.countSuspects(command, options) === 0) {
      return this.#send(command, call);
    }
    return this.#sendLater('new', command, call);
  }

  /** Resolves when this replica holds the lock, and has applied the plain writes before. */
  takeTurn(line: 'new' | 'blocked', call: Call, leaseMs: number): Promise<Turn> {
    return this.#wait(line, call, { kind: 'transaction', leaseMs }, () => this.#beginTurn(leaseMs));
  }

  /** Proposes an entry of a transaction. @param draft given if others may build on it */
  commit(command: Command, call: Call, draft: Draft | undefined): Promise<Outcome> {
    this.#commitsInFlight += 1;
    const outcome = this.#node.cluster.propose(command, this.optionsOf(call));
    const onAnswer = (): void => {
      this.#commitsInFlight -= 1;
      if (draft !== undefined) this.pending.delete(draft);
      this.#lingerNow();
      this.#advance();
    };
    const answered = outcome.then(onAnswer, onAnswer);
    if (draft !== undefined) this.pending.set(draft, answered);
    return outcome;
  }

  /** The options for the call's next step. */
  optionsOf({ options, beganMs }: Call): CallOptions {
    const { signal, timeoutMs = this.#timeoutMs } = options;
    if (timeoutMs === undefined) return signal === undefined ? NO_OPTIONS : { signal };
    return { signal, timeoutMs: Math.max(0, Math.ceil(timeoutMs - realTime.nowMs() + beganMs)) };
  }

  #send(command: Command, call: Call): Promise<Outcome> {
    const timeMs = this.#clock.forWrite;
    const timed = timeMs === undefined ? command : { ...command, timeMs };
    this.#writesInFlight += 1;
    return this.#node.cluster.propose(timed, this.optionsOf(call)).then(
      (outcome) => {
        const result = isBlocked(outcome) ? this.#sendLater('blocked', command, call) : outcome;
        this.#onWritten();
        return result;
      },
      (error: unknown) => {
        this.#onWritten();
        throw error;
      },
    );
  }

  #onWritten(): void {
    if (--this.#writesInFlight === 0 && this.length > 0) this.#advance();
  }

  #sendLater(line: 'new' | 'blocked', command: Command, call: Call): Promise<Outcome> {
    const wish: Wish = { kind: 'write', command, call, isVetted: line === 'blocked' };
    return this.#wait(line, call, wish, () => this.#send(command, call));
  }

  #wait<T>(line: 'new' | 'blocked', call: Call, wish: Wish, start: () => T): Promise<Awaited<T>> {
    const waiting = this.#lines[line];
    return withTimeout(WAIT, this.optionsOf(call), (waiter) => {
      const item: Waiting = Object.assign(wish, {
        start: () => waiting.delete(item) && waiter.resolve(start() as Awaited<T>),
        reject: (error: Error) => waiting.delete(item) && waiter.reject(error),
      });
      waiting.add(item);
      if (waiting.size > TRANSACTION_LIMITS.waitingMax) item.reject(overloaded());
      else this.#advance();
      return () => waiting.delete(item) && this.#advance();
    });
  }

  get #next(): Waiting | undefined {
    const { blocked, new: others } = this.#lines;
    return (blocked.size > 0 ? blocked : others).values().next().value;
  }

  #advance(): void {
    const lock = this.#lock;
    const { failure } = this.#node.cluster;
    // A caller that retries on a closed database must not block the event loop.
    if (failure !== undefined) return void realTime.setImmediate(() => this.#rejectAll(failure));
    while (this.#turn === undefined) {
      const next = this.#next;
      const isLingering = this.#commitsInFlight > 0 || this.#linger !== undefined;
      if (next === undefined && isLingering && !lock.isWantedByOthers) return;
      if (next === undefined || this.#isVetting || lock.isTurnOver) return lock.leave();
      if (!this.#mayStart(next)) return;
      lock.onUsed();
      next.start();
    }
    if (lock.hold(this.#turn.leaseMs)) this.#turn.onHeld?.();
  }

  #mayStart(next: Waiting): boolean {
    if (next.kind === 'transaction') {
      return this.#lock.hold(next.leaseMs) && this.#writesInFlight === 0;
    }
    const { command, call } = next;
    const suspects = next.isVetted ? 0 : this.#vetter.countSuspects(command, call.options);
    next.isVetted = suspects === 0;
    if (next.isVetted) return this.#lock.share();
    this.#lock.leave();
    if (this.#writesInFlight + this.#commitsInFlight > 0) return false;
    this.#isVetting = true;
    void this.#vetter
      .vet(command as WriteCommand, suspects, call.options)
      .catch((error: Error) => next.reject(error))
      .finally(() => {
        next.isVetted = true;
        this.#isVetting = false;
        this.#advance();
      });
    return false;
  }

  #beginTurn(leaseMs: number): Turn {
    const turn: { leaseMs: number; onHeld?: () => void } = (this.#turn = { leaseMs });
    return {
      hold: () => {
        if (this.#turn !== turn || this.#lock.hold(leaseMs)) return undefined;
        return new Promise((resolve) => (turn.onHeld = resolve));
      },
      end: () => {
        if (this.#turn !== turn) return;
        this.#turn = undefined;
        turn.onHeld?.();
        this.#advance();
      },
    };
  }

  #lingerNow(): void {
    const end = (): void => {
      this.#linger = undefined;
      this.#advance();
    };
    this.#linger = this.#linger?.refresh() ?? realTime.setTimeout(end, TRANSACTION_LIMITS.lingerMs);
  }

  #rejectAll(error: Error): void {
    this.#turn?.onHeld?.();
    for (const item of [...this.#lines.blocked, ...this.#lines.new]) item.reject(error);
  }
}

const overloaded = (): ClusterError =>
  new ClusterError(
    'OVERLOADED',
    `${TRANSACTION_LIMITS.waitingMax} writes are waiting for the write lock: await earlier ones`,
  );

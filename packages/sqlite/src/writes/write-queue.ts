import { NO_OPTIONS, realTime, sleep } from '@bellwether/basics';
import { type CallOptions, ClusterError, isClusterError } from '@bellwether/cluster';
import { type Fence, withTimeout } from '@bellwether/cluster/internal';
import type { DatabaseClock } from '../clock.ts';
import { MEMORY_LIMITS, TRANSACTION_LIMITS } from '../limits.ts';
import { memoryBytesMax } from '../memory.ts';
import { type Node, untimed } from '../replica.ts';
import { type Command, encodedBytes, type WriteCommand } from '../sql/command-codec.ts';
import { forProposal } from '../sql/script.ts';
import { misused } from '../sql/transaction.ts';
import { isBlocked, type Outcome } from '../sql/writer.ts';
import type { Draft } from '../transactions/draft.ts';
import type { TimeLimits } from '../types.ts';
import { CopyWait } from './copy-wait.ts';
import { proposeFenced } from './fenced.ts';
import { Line } from './line.ts';
import { LockClient } from './lock-client.ts';
import { FULL_LOAD, type Review } from './review.ts';
import { type Tried, Vetter } from './vetter.ts';

export interface WriteOptions extends CallOptions, TimeLimits {
  /** In place of `signal`: it ends a plain write only while that waits or is tried. */
  readonly withdrawn?: AbortSignal;
  /** See `CopyWait`. */
  readonly isMigration?: boolean | undefined;
  readonly fence?: Fence | undefined;
}

const beforeProposal = ({ options, beganMs }: Call): Call => ({
  options: options.withdrawn ? { ...options, signal: options.withdrawn } : options,
  beganMs,
});

/** A call whose timeout covers several steps. */
export interface Call {
  readonly options: WriteOptions;
  readonly beganMs: number;
}

/** A transaction's place in the order. It keeps its number if it has to take the lock again. */
export interface Turn {
  readonly number: number;
  readonly isMigration: boolean;
  leaseMs: number;
  /** Its caller, while that waits for the lock. */
  waiter?: Waiter | undefined;
}

interface Write {
  readonly number: number;
  readonly command: Command;
  readonly isMigration: boolean;
  readonly bytes: number;
  readonly call: Call;
  /** Set once it may enter the log. */
  load?: number | undefined;
  /** True if it needs a whole try. */
  isLong?: boolean;
  tried?: Tried | undefined;
  waiter?: Waiter<Promise<Outcome>> | undefined;
}

type Try = 'brief' | 'whole';

interface Waiter<T = void> {
  resolve(value: T): void;
  reject(error: Error): void;
}

const WAIT = { what: 'waiting for the write lock', afterwards: 'nothingHappens' } as const;
const WRITE = { ...WAIT, what: 'trying the write, or waiting for the write lock' };

/** Starts this replica's writes and transactions in the order of their calls. */
export class WriteQueue {
  /** The transactions that are proposed but not answered, in order. */
  readonly pending = new Map<Draft, Promise<unknown>>();
  readonly #node: Node;
  readonly #clock: DatabaseClock;
  readonly #lock: LockClient;
  readonly #vetter: Vetter;
  readonly #copies: CopyWait;
  readonly #timeoutMs: number | undefined;
  readonly #line = new Line<Turn | Write>();
  #numbers = 0;
  /** The transaction that is running. */
  #turn: Turn | undefined;
  #isRefusing = false;
  #trying: Try | undefined;
  #writesInFlight = 0;
  #bytesInFlight = 0;
  #commitsInFlight = 0;
  /** Of the writes that are proposed, but not applied. */
  #load = 0;
  /** Set while the lock is kept for a transaction that may follow. */
  #linger: NodeJS.Timeout | undefined;

  constructor(node: Node, clock: DatabaseClock) {
    this.#node = node;
    this.#clock = clock;
    this.#vetter = new Vetter(node);
    this.#copies = new CopyWait(node.cluster, () => this.#advance());
    this.#timeoutMs = node.cluster.inspection.options.requestTimeoutMs ?? undefined;
    this.#lock = new LockClient(node, {
      onChange: () => this.#advance(),
      onRefused: (error) => {
        const next = this.#turn ?? this.#line.first;
        if (next !== undefined && !('command' in next)) this.#reject(next, error);
      },
    });
    node.machine.on('lock', () => this.#advance());
    // An earlier run of this replica may have left the lock taken.
    this.#advance();
  }

  /** The writes and transactions that have not been proposed yet. */
  get length(): number {
    return this.#line.size + (this.#turn === undefined ? 0 : 1);
  }

  /** True if a write or transaction of any replica waits for the running transaction. */
  get hasWaiters(): boolean {
    return this.#line.size > 0 || this.#lock.isWantedByOthers;
  }

  /** @throws as `Cluster.propose`; SqlError SQL_TIMED_OUT */
  write(command: Command, options: WriteOptions = NO_OPTIONS): Promise<Outcome> {
    if (!('sql' in command)) return this.#write(command, options);
    const sql = forProposal(command.sql);
    return this.#write({ ...command, sql }, options).catch((error: unknown) => {
      // During an upgrade, a script runs as the older replicas would run it.
      if (sql === command.sql || !isClusterError(error, 'VERSION_NOT_SUPPORTED')) throw error;
      return this.#write(command, options);
    });
  }

  #write(command: Command, options: WriteOptions): Promise<Outcome> {
    const isTimed = (options.timeoutMs ?? this.#timeoutMs) !== undefined;
    const call = { options, beganMs: isTimed ? realTime.nowMs() : 0 };
    const write: Write = {
      number: this.#nextNumber(),
      command,
      isMigration: options.isMigration === true,
      bytes: encodedBytes(command),
      call,
    };
    const isFree = this.length === 0 && this.#lock.isUnused && !this.#isSaturated;
    if (!isFree || this.#copies.holdsUp(write)) return this.#sendLater(write);
    const review = this.#vetter.review(command);
    if (review.needs !== 'nothing' || !this.#hasRoomFor(review)) return this.#sendLater(write);
    write.load = review.load;
    return this.#send(write);
  }

  newTurn({ isMigration = false }: WriteOptions): Turn {
    return { number: this.#nextNumber(), isMigration, leaseMs: TRANSACTION_LIMITS.leaseMs };
  }

  /**
   * Resolves when it is this turn, under the lock, and the plain writes before it are applied.
   *
   * @returns undefined if that is already so
   */
  hold(turn: Turn, call: Call): Promise<void> | undefined {
    if (this.#turn === turn && this.#lock.hold(turn.leaseMs)) return undefined;
    return withTimeout<void>(WAIT, this.optionsOf(call), (waiter) => {
      turn.waiter = waiter;
      return this.#enter(turn);
    }).catch((error: unknown) => this.#rethrow(error, call));
  }

  /** Lets the next one start. May be called again. */
  end(item: Turn | Write): void {
    if (this.#turn === item) this.#turn = undefined;
    else if (!this.#line.delete(item)) return;
    this.#advance();
  }

  /**
   * Proposes an entry of a transaction. If that is blocked, the turn returns to its place.
   *
   * @param draft given if others may build on it
   */
  commit(turn: Turn, command: Command, call: Call, draft: Draft | undefined): Promise<Outcome> {
    this.#commitsInFlight += 1;
    const proposed = this.#propose(command, call);
    const onAnswer = (outcome: Outcome | undefined): void => {
      this.#commitsInFlight -= 1;
      if (draft !== undefined) this.pending.delete(draft);
      this.#lingerNow();
      if (outcome !== undefined && isBlocked(outcome)) this.#enter(turn);
      else this.#advance();
    };
    const answered = proposed.then(onAnswer, () => onAnswer(undefined));
    if (draft !== undefined) this.pending.set(draft, answered);
    return proposed.then(
      (outcome) => this.#answer(turn, outcome, call),
      (error: unknown) => this.#rethrow(error, call),
    );
  }

  /** The options for the call's next step. */
  optionsOf({ options, beganMs }: Call): CallOptions {
    const { signal } = options;
    const timeoutMs = options.timeoutMs ?? this.#timeoutMs;
    if (timeoutMs === undefined) return signal === undefined ? NO_OPTIONS : { signal };
    return { signal, timeoutMs: Math.max(0, Math.ceil(timeoutMs - realTime.nowMs() + beganMs)) };
  }

  /** Runs a transaction's function, whose writes on the database itself would escape a rollback. */
  refusing<T>(run: () => T): T {
    this.#isRefusing = true;
    try {
      return run();
    } finally {
      this.#isRefusing = false;
    }
  }

  #propose(command: Command, call: Call): Promise<Outcome> {
    return proposeFenced(this.#node.cluster, command, this.optionsOf(call), call.options.fence);
  }

  #nextNumber(): number {
    if (this.#isRefusing) throw misused('the database was used inside its own transaction: use tx');
    return ++this.#numbers;
  }

  #send(write: Write): Promise<Outcome> {
    const { command, call } = write;
    const timeMs = this.#clock.forWrite;
    const timed = timeMs === undefined ? command : { ...command, timeMs };
    const load = write.load!;
    // While it is blocked, the lock's holder may change anything. A whole try would never catch up.
    if (write.isLong !== true) write.load = undefined;
    this.#load += load;
    this.#writesInFlight += 1;
    this.#bytesInFlight += write.bytes;
    return this.#propose(timed, call).then(
      (outcome) => {
        const result = isBlocked(outcome)
          ? this.#sendLater(write)
          : this.#answer(write, outcome, call);
        this.#onApplied(load);
        this.#onWritten(write);
        return result;
      },
      (error: unknown) => {
        // The replicas execute it although its caller has given up.
        const onApplied = (): void => this.#onApplied(load);
        if (load <= 1) onApplied();
        else this.#node.cluster.readBarrier(untimed()).then(onApplied, onApplied);
        this.#onWritten(write);
        return this.#rethrow(error, call);
      },
    );
  }

  /** The database may have lost voters while the write was on its way. */
  #answer(item: Turn | Write, outcome: Outcome, call: Call): Outcome | Promise<Outcome> {
    if (!outcome.ok || !this.#copies.holdsUp(item)) return outcome;
    return this.#copies.untilCopied(this.optionsOf(call)).then(
      () => outcome,
      (error: unknown) => this.#rethrow(error, call),
    );
  }

  /** A write that waits here lets other replicas' writes pass, and has no effect if it times out. */
  #hasRoomFor({ dependsOnData }: Review): boolean {
    return !dependsOnData || this.#load < FULL_LOAD;
  }

  #onApplied(load: number): void {
    const wasFull = this.#load >= FULL_LOAD;
    this.#load -= load;
    if (wasFull && this.#load < FULL_LOAD && this.length > 0) this.#advance();
  }

  /** Names the call's timeout, of which a step gets only the rest. */
  async #rethrow(error: unknown, { options }: Call): Promise<never> {
    if (!isClusterError(error, 'TIMED_OUT')) throw error;
    // A burst times out all at once, and an ORM may take a millisecond for each error.
    await inTurn();
    const whole = `after ${options.timeoutMs ?? this.#timeoutMs} ms`;
    const { code, message, indeterminate } = error;
    throw new ClusterError(code, message.replace(/after \d+ ms/, whole), { indeterminate });
  }

  get #isSaturated(): boolean {
    const { proposedMax, proposedBytesMax } = TRANSACTION_LIMITS;
    return this.#writesInFlight >= proposedMax || this.#bytesInFlight >= proposedBytesMax;
  }

  #onWritten({ bytes }: Write): void {
    const wasSaturated = this.#isSaturated;
    this.#bytesInFlight -= bytes;
    if ((--this.#writesInFlight === 0 || wasSaturated) && this.length > 0) this.#advance();
  }

  async #sendLater(write: Write): Promise<Outcome> {
    return await withTimeout<Promise<Outcome>>(
      WRITE,
      this.optionsOf(beforeProposal(write.call)),
      (waiter) => {
        write.waiter = waiter;
        return this.#enter(write);
      },
    ).catch((error: unknown) => this.#rethrow(error, write.call));
  }

  /** @returns the function that gives up */
  #enter(item: Turn | Write): () => void {
    if (this.#turn !== item) {
      this.#line.delete(item);
      this.#line.add(item);
    }
    if (isTooLong(this.#line)) this.#reject(item, overloaded(this.#line.size - 1));
    // The running transaction has built on what was blocked, so it goes on after that.
    if (this.#turn !== undefined && this.#turn.number > item.number) {
      this.#line.add(this.#turn);
      this.#turn = undefined;
    }
    this.#advance();
    return () => this.end(item);
  }

  #reject(item: Turn | Write, error: Error): void {
    this.#line.delete(item);
    item.waiter?.reject(error);
  }

  #advance(): void {
    const lock = this.#lock;
    const { failure } = this.#node.cluster;
    // A caller that retries on a closed database must not block the event loop.
    if (failure !== undefined) return void realTime.setImmediate(() => this.#rejectAll(failure));
    while (this.#turn === undefined) {
      if (this.#trying === 'brief') return;
      const next = this.#line.first;
      const isLingering = this.#commitsInFlight > 0 || this.#linger !== undefined;
      if (next === undefined && isLingering && !lock.isWantedByOthers) return;
      if (next === undefined || this.#trying === 'whole' || lock.isTurnOver) return lock.leave();
      if (this.#copies.holdsUp(next)) return lock.leave();
      if (!this.#mayStart(next)) return;
      lock.onUsed();
      this.#line.delete(next);
      if ('command' in next) next.waiter!.resolve(this.#send(next));
      else this.#turn = next;
    }
    if (lock.hold(this.#turn.leaseMs)) this.#turn.waiter?.resolve();
  }

  #mayStart(next: Turn | Write): boolean {
    if (!('command' in next)) {
      return this.#lock.hold(next.leaseMs) && this.#writesInFlight === 0;
    }
    if (this.#isSaturated) {
      this.#lock.leave();
      return false;
    }
    if (next.tried !== undefined && this.#vetter.isOutdated(next.command, next.tried)) {
      next.load = next.tried = undefined;
    }
    return (next.load !== undefined || this.#vet(next)) && this.#lock.share();
  }

  /** Returns false if the write must wait, or is being tried. */
  #vet(write: Write): boolean {
    const command = write.command as WriteCommand;
    const { options } = beforeProposal(write.call);
    const review = this.#vetter.review(command);
    write.isLong ||= review.needs === 'wholeTry';
    if (write.isLong || !this.#hasRoomFor(review)) {
      this.#lock.leave();
      const isQuiet = this.#writesInFlight + this.#commitsInFlight === 0;
      if (!write.isLong || !isQuiet) return false;
      const load = this.#vetter.tryWhole(command, options).then((it) => (write.tried = it).load);
      void this.#try(write, 'whole', load);
      return false;
    }
    if (!this.#lock.share()) return false;
    if (review.needs === 'nothing') write.load = review.load;
    else
      void this.#try(
        write,
        'brief',
        this.#vetter.tryBriefly(command, review, options, this.pending),
      );
    return write.load !== undefined;
  }

  async #try(write: Write, kind: Try, load: Promise<number | undefined>): Promise<void> {
    this.#trying = kind;
    try {
      write.load = await load;
      write.isLong ||= write.load === undefined;
    } catch (error) {
      // A refusal needs no I/O, and a caller that retries must not block the event loop.
      await sleep(0);
      this.#reject(write, error as Error);
    }
    this.#trying = undefined;
    this.#advance();
  }

  #lingerNow(): void {
    const end = (): void => {
      this.#linger = undefined;
      this.#advance();
    };
    this.#linger = this.#linger?.refresh() ?? realTime.setTimeout(end, TRANSACTION_LIMITS.lingerMs);
  }

  #rejectAll(error: Error): void {
    this.#turn?.waiter?.reject(error);
    while (this.#line.size > 0) this.#reject(this.#line.first!, error);
  }
}

let latestTurn = { callers: 0, begun: Promise.resolve() };

/** Resolves for a limited number of callers in each turn of the event loop. */
function inTurn(): Promise<void> {
  if (++latestTurn.callers > TRANSACTION_LIMITS.timeoutsPerTurn) {
    const turn = () => new Promise<void>((resolve) => realTime.setImmediate(() => resolve()));
    latestTurn = { callers: 1, begun: latestTurn.begun.then(turn) };
  }
  return latestTurn.begun;
}

function isTooLong({ size, bytes }: Line<Turn | Write>): boolean {
  const { callBytes, waitingMin } = MEMORY_LIMITS;
  return bytes + (size > waitingMin ? size * callBytes : 0) > memoryBytesMax();
}

const overloaded = (count: number): ClusterError =>
  new ClusterError(
    'OVERLOADED',
    `${count} writes are waiting, and there is no memory for more: await earlier ones`,
  );

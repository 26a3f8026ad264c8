import { clearTimer, onceAborted, realTime, setTimer, type Timer } from '@bellwether/basics';
import { ClientError } from '@bellwether/client';
import {
  canHold,
  isTransient,
  pause,
  prepareHold,
  untilAdmitted,
} from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { QUEUE_LIMITS } from './limits.ts';
import type { Claim } from './claim.ts';
import { type Candidate, Claims } from './claims.ts';
import type { RetryPolicy } from './options.ts';
import type { Picked, PickRequest } from './picker.ts';
import { Picker } from './picker.ts';
import type { QueueIndex } from './queue-index.ts';
import { QueueStore } from './queue-store.ts';
import { QueueWatch } from './queue-watch.ts';
import type { QueueScope } from './scope.ts';
import { type Seat, takeSeat } from './seat.ts';
import { Suspects } from './suspects.ts';
import { Tally } from './tally.ts';
import { Upkeep } from './upkeep.ts';

const TICK_MS = 1_000;
/** Functions that compute for this long let the event loop run before the next one starts. */
const BLOCK_MS_MAX = 50;
/** After this many failed claims in a row that the index does not explain, it is loaded again. */
const SURPRISES_MAX = 10;

/** A worker, or the waiting calls of `take`. */
export interface Demand {
  readonly policy: RetryPolicy;
  readonly clusterConcurrency?: number | undefined;
  /** Each item is claimed separately, which gives it a fencing token of its own. */
  readonly claimsSingly: boolean;
  /** The number of items that it can start. */
  room(): number;
  /** @param window the items that the whole cluster may start */
  pick(picker: Picker, request: PickRequest, window: number): Picked;
  start(claim: Claim): void;
  /** No item can start, and none is about to. */
  onEmpty?(): void;
  /** The servers refuse what the consumer needs. */
  onError(error: Error): void;
}

/** Takes the items of one queue for a process, and hands them to its demands. */
export class Consumer {
  readonly tally: Tally;
  readonly #scope: QueueScope;
  readonly #closing = new AbortController();
  readonly #watch: QueueWatch;
  readonly #claims: Claims;
  readonly #upkeep: Upkeep;
  readonly #suspects: Suspects;
  readonly #demands = new Map<Demand, Picker>();
  /** The request in flight for each demand, or for the consumer itself. */
  readonly #busy = new Map<Demand | Consumer, Promise<void>>();
  #seat: Seat | undefined;
  #closed: Promise<void> | undefined;
  #isAwake = false;
  #alarm: { readonly atMs: number; readonly timer: Timer } | undefined;
  #tickAtMs = realTime.nowMs() + TICK_MS;
  #usedMs = realTime.nowMs();
  #surprises = 0;

  constructor(shared: QueueScope) {
    const store = new QueueStore(shared.context.patience.client, shared.store.path);
    const scope = { ...shared, store };
    const tally = new Tally(scope);
    const watch = new QueueWatch(scope.store, {
      onChange: this.wake,
      onDeleted: (folder, name) => this.#onDeleted(folder, name),
    });
    const isFirst = (): boolean =>
      this.#seat !== undefined && [...(watch.index?.workers ?? [])].sort()[0] === this.#seat.name;
    this.tally = tally;
    this.#scope = scope;
    this.#watch = watch;
    this.#claims = new Claims({ scope, tally, watch, wake: this.wake });
    this.#upkeep = new Upkeep({ scope, tally, watch, isFirst, closed: this.#closing.signal });
    this.#suspects = new Suspects(scope);
  }

  /** It closes by itself when it has had no demand for a while. */
  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  get isInUse(): boolean {
    return this.#demands.size > 0 || [...this.#claims.held.values()].some(({ ended }) => !ended);
  }

  add(demand: Demand, picker = new Picker()): void {
    this.#demands.set(demand, picker);
    this.wake();
  }

  remove(demand: Demand): void {
    this.#demands.delete(demand);
  }

  onRunEnded(claim: Claim): void {
    this.#claims.onRunEnded(claim);
    this.wake();
  }

  /** All events of one turn of the event loop lead to one step. */
  readonly wake = (): void => {
    if (this.#isAwake) return;
    this.#isAwake = true;
    realTime.setImmediate(() => this.#step());
  };

  /** Returns the remaining items to the queue, so that they do not look crashed. Never rejects. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#closing.abort();
    clearTimer(this.#alarm?.timer);
    this.#watch.close();
    this.#claims.late.close();
    // A claim in flight is given back, and a registration is released below.
    await Promise.all(this.#busy.values());
    const error = new ClusterError('STOPPED', 'the application has closed');
    const ends = [...this.#claims.held.values()].map((claim) => {
      claim.lose(error.message);
      return claim.end({ reason: 'stopped', error });
    });
    await Promise.all(ends);
    await Promise.allSettled([this.tally.save(), this.#seat?.hold.release()]);
  }

  #step(): void {
    const { client } = this.#scope.store;
    const nowMs = realTime.nowMs();
    this.#isAwake = false;
    this.#claims.flush();
    if (this.isClosed) return;
    const { held, late } = this.#claims;
    if (client.state === 'closed') {
      late.close();
      return this.#fail(this, new ClientError('closed'));
    }
    if (this.#demands.size + held.size > 0) this.#usedMs = nowMs;
    if (nowMs - this.#usedMs > QUEUE_LIMITS.idleMs) return void this.close();
    if (nowMs >= this.#tickAtMs) {
      this.#tickAtMs = nowMs + TICK_MS;
      this.#upkeep.onTick();
    }
    this.#wakeAt(this.#tickAtMs);
    const [{ index }, seat] = [this.#watch, this.#seat];
    if (index === undefined || seat === undefined || !canHold(client)) {
      return this.#occupy(this, () => this.#prepare());
    }
    // Finished work is recorded first, or this process could start it again.
    if (!late.isEmpty) return this.#occupy(this, () => late.perform(index));
    if (this.#claims.hasEarlierThan(seat)) return;
    this.#wakeAt(this.#upkeep.onChange(index));
    for (const [demand, picker] of this.#demands) {
      if (!this.#busy.has(demand)) this.#serve(demand, picker, index, seat);
    }
  }

  #wakeAt(atMs: number): void {
    if (atMs >= (this.#alarm?.atMs ?? Infinity)) return;
    clearTimer(this.#alarm?.timer);
    const onTime = (): void => {
      this.#alarm = undefined;
      this.wake();
    };
    this.#alarm = {
      atMs,
      timer: setTimer(onTime, Math.max(1, Math.ceil(atMs - realTime.nowMs()))),
    };
  }

  #occupy(owner: Demand | Consumer, work: () => Promise<void>): void {
    if (this.#busy.has(owner)) return;
    const onError = (error: Error): Promise<void> => {
      const pauseMs = isTransient(error) ? undefined : QUEUE_LIMITS.failurePauseMs;
      if (pauseMs !== undefined) this.#fail(owner, error);
      return pause(this.#scope.store.client, this.#closing.signal, pauseMs);
    };
    const onEnd = (): void => {
      this.#busy.delete(owner);
      this.wake();
    };
    this.#busy.set(owner, work().catch(onError).then(onEnd));
  }

  #fail(owner: Demand | Consumer, error: Error): void {
    for (const demand of this.#demands.keys()) {
      if (owner === this || owner === demand) demand.onError(error);
    }
  }

  async #prepare(): Promise<void> {
    const { startup } = this.#scope.context;
    if (this.#seat === undefined && !startup.isDone)
      return startup.beforeJobs(this.#closing.signal);
    await untilAdmitted(this.#scope.store.client, this.#closing.signal);
    if (this.isClosed) return;
    if (this.#watch.index === undefined) return this.#load();
    if (this.#seat !== undefined)
      return prepareHold(this.#scope.store.client, this.#closing.signal);
    const [seat] = await Promise.all([
      takeSeat(this.#scope),
      this.#scope.context.crashGate.prepare(),
    ]);
    if (seat === undefined || seat.hold.signal.aborted) return;
    this.#seat = seat;
    onceAborted(seat.hold.signal, () => {
      this.#seat = undefined;
      for (const claim of this.#claims.held.values()) claim.lose('the session may expire');
      this.wake();
    });
  }

  /** Also catches up on the deletions that a gap has hidden. */
  async #load(): Promise<void> {
    const held = [...this.#claims.held];
    await this.#watch.load();
    const { index } = this.#watch;
    if (index === undefined) return;
    for (const [name, claim] of held) if (!index.taken.has(name)) claim.onMarkerDeleted();
    if (this.#seat && !index.workers.has(this.#seat.name))
      this.#onDeleted('workers', this.#seat.name);
  }

  #onDeleted(folder: string, name: string): void {
    if (folder === 'taken') this.#claims.held.get(name)?.onMarkerDeleted();
    if (folder !== 'workers' || name !== this.#seat?.name) return;
    this.#seat.hold.lose('its znode was deleted', 'gone');
  }

  #serve(demand: Demand, picker: Picker, index: QueueIndex, seat: Seat): void {
    if (index.isPaused) return demand.onEmpty?.();
    if (this.#scope.context.windDown.holdsBack(this.#claims, this.wake)) return;
    const count = Math.min(demand.room(), QUEUE_LIMITS.batchItemsMax);
    const slots = count === 0 ? [] : this.#freeSlots(demand, index, seat);
    if (slots?.length === 0) return;
    const claim = (candidates: readonly Candidate[]): Promise<void> => {
      const placed = slots ? candidates.map((it, at) => ({ ...it, slot: slots[at] })) : candidates;
      return this.#claim(demand, picker, seat, placed);
    };
    const suspect = this.#suspects.find(index);
    if (suspect !== undefined) {
      return this.#occupy(demand, async () => {
        const candidate = await this.#suspects.prepare(suspect, demand.policy);
        if (candidate !== undefined) await claim([candidate]);
      });
    }
    const { reserved } = this.#claims;
    const request = { index, seat: seat.name, reserved, count, nowMs: realTime.nowMs() };
    const { names, againMs } = demand.pick(picker, request, slots?.length ?? Infinity);
    if (names.length > 0) return this.#occupy(demand, () => claim(this.#fitting(names)));
    this.#wakeAt(Math.min(againMs, this.#suspects.againMs(index)));
    const isComing =
      index.crashed.size > 0 ||
      index.keys.replacements.size > 0 ||
      index.delayed.firstRank <= this.#scope.context.wallMs();
    if (!isComing) demand.onEmpty?.();
  }

  /** As many as fit one transaction, in which each has up to four steps. */
  #fitting(names: readonly string[]): Candidate[] {
    const longest = names.reduce((a, b) => (b.length > a.length ? b : a));
    const bytes = 4 * this.#scope.store.bytesOf([{ op: 'check', path: longest }]);
    return names.slice(0, Math.ceil(QUEUE_LIMITS.batchBytesMax / bytes)).map((name) => ({ name }));
  }

  /** Each consumer begins at another one, so that their claims rarely collide. */
  #freeSlots(demand: Demand, { slots, workers }: QueueIndex, seat: Seat): string[] | undefined {
    const { clusterConcurrency: length } = demand;
    if (length === undefined) return undefined;
    const free = Array.from({ length }, (_, slot) => String(slot)).filter(
      (slot) => !slots.has(slot) && !this.#claims.reserved.has(slot),
    );
    const start = Math.floor((free.length * [...workers].sort().indexOf(seat.name)) / workers.size);
    return [...free.slice(start), ...free.slice(0, start)];
  }

  async #claim(
    demand: Demand,
    picker: Picker,
    seat: Seat,
    candidates: readonly Candidate[],
  ): Promise<void> {
    const startedMs = realTime.nowMs();
    const requests = (demand.claimsSingly ? candidates.map((it) => [it]) : [candidates]).map(
      async (batch) => {
        const claims = await this.#claims.claim(seat, demand.policy, batch);
        picker.onRoundTrip(realTime.nowMs() - startedMs);
        await this.#deliver(demand, claims);
        return claims.length > 0;
      },
    );
    const hasWon = (await Promise.all(requests)).includes(true);
    const { index } = this.#watch;
    const looksFree = ({ name, slot = '', arrival }: Candidate): boolean =>
      index !== undefined &&
      (arrival !== undefined || index.waiting.has(name)) &&
      !index.slots.has(slot);
    this.#surprises = hasWon || !candidates.every(looksFree) ? 0 : this.#surprises + 1;
    if (this.#surprises > 1) await pause(this.#scope.store.client, this.#closing.signal);
    if (this.#surprises < SURPRISES_MAX) return;
    this.#surprises = 0;
    this.#watch.discard();
  }

  async #deliver(demand: Demand, claims: readonly Claim[]): Promise<void> {
    let sinceMs = realTime.nowMs();
    for (const claim of claims) {
      if (realTime.nowMs() - sinceMs > BLOCK_MS_MAX) {
        await pause(this.#scope.store.client, this.#closing.signal, BLOCK_MS_MAX / 10);
        await prepareHold(this.#scope.store.client, this.#closing.signal);
        sinceMs = realTime.nowMs();
      }
      const isWanted = !this.isClosed && demand.room() > 0;
      if (isWanted && claim.parts.seat === this.#seat && claim.isHeld) demand.start(claim);
      else void claim.end('unused');
    }
  }
}

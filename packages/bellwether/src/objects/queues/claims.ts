import { ClientError, type DataAndStat, isClientError } from '@bellwether/client';
import { isTransient, pause, retry } from '@bellwether/client/internal';
import type { Job } from '../wind-down.ts';
import { priorityOfRank } from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';
import { type Change, isConflict, type Outcome, type Step } from './queue-store.ts';
import { EPHEMERAL } from './steps.ts';
import { Claim, type Ending, type Recorded } from './claim.ts';
import { failureByDeath } from './deaths.ts';
import { type Fate, fateOf, type Item, itemOf, retireKey } from './fates.ts';
import { LateEnds } from './late-ends.ts';
import type { RetryPolicy } from './options.ts';
import type { QueueWatch } from './queue-watch.ts';
import type { QueueScope } from './scope.ts';
import type { Seat } from './seat.ts';
import type { Tally } from './tally.ts';

/** An entry to claim. */
export interface Candidate {
  readonly name: string;
  readonly slot?: string | undefined;
  /** Creates the entry, if the item is still in another folder. */
  readonly arrival?: readonly Step[];
  /** Called when the claim has ended, or has not come about. */
  readonly onOver?: () => void;
}

/** The data of a run: what the process that finds it after a crash needs to know. */
export interface RunRecord {
  /** The name and the id of its replica. */
  readonly replica: string;
  readonly id: string;
  readonly attempts: number | undefined;
}

/** An ending that the cluster has yet to record. */
interface PendingEnd extends Change {
  readonly claim: Claim;
  settle(recorded: Recorded): void;
}

export interface ClaimsParts {
  readonly scope: QueueScope;
  readonly tally: Tally;
  readonly watch: QueueWatch;
  /** Asks for a call of `flush`. */
  readonly wake: () => void;
}

/** Writes the claims of one process, and their ends. */
export class Claims {
  /** By entry name, until their end is recorded. */
  readonly held = new Map<string, Claim>();
  /** The entries and slots that are held or asked for. */
  readonly reserved = new Set<string>();
  readonly late: LateEnds;
  readonly #parts: ClaimsParts;
  readonly #ends: PendingEnd[] = [];
  /** Of the reserved entries. */
  readonly #jobs = new Map<string, Job>();
  #refusalReportedMs = -Infinity;

  constructor(parts: ClaimsParts) {
    this.#parts = parts;
    this.late = new LateEnds(parts.scope);
  }

  /** True while claims of an earlier seat have not ended. Their work may turn out to be finished. */
  hasEarlierThan(seat: Seat): boolean {
    const [oldest] = this.held.values();
    return oldest !== undefined && oldest.parts.seat !== seat;
  }

  /** Claims all of the entries, or none if another consumer was faster with one. */
  async claim(seat: Seat, policy: RetryPolicy, candidates: readonly Candidate[]): Promise<Claim[]> {
    const { store, context } = this.#parts.scope;
    for (const { name, slot = name } of candidates) {
      this.reserved.add(name).add(slot);
      if (!this.#jobs.has(name)) this.#jobs.set(name, context.windDown.begin(this));
    }
    try {
      const [marker, ...entries] = await this.#request(seat, policy, candidates);
      if (marker?.data.toString() !== seat.name) return [];
      return candidates.flatMap((candidate, at) => {
        const { name, slot } = candidate;
        const claim = new Claim({
          item: itemOf(name, entries[at] ?? marker),
          seat,
          slot,
          policy,
          fencingToken: marker.stat.czxid,
          path: store.pathOf(`taken/${name}`),
          record: (own, ending) => this.#end(own, this.#judge(own, ending), candidate),
          recordLate: this.#recordLate,
          startedMs: marker.stat.ctime,
        });
        this.held.set(name, claim);
        const job = this.#jobs.get(name);
        if (job !== undefined) job.isClaimed = true;
        if (entries[at] === undefined) void claim.end('unused');
        return claim.ended ? [] : [claim];
      });
    } finally {
      for (const candidate of candidates) if (!this.held.has(candidate.name)) this.#free(candidate);
    }
  }

  /** A failure is recorded only a moment after this. */
  onRunEnded(claim: Claim): void {
    const { name } = claim.parts.item;
    const job = this.held.get(name) === claim ? this.#jobs.get(name) : undefined;
    if (job?.hasEnded === false) this.#parts.scope.context.windDown.end(job);
  }

  /** Sends the ends since the last call. Later claims follow them in the log. */
  flush(): void {
    if (this.#ends.length > 0) void this.#send(this.#ends.splice(0));
  }

  async #send(ends: readonly PendingEnd[]): Promise<void> {
    const outcomes = await this.#parts.scope.store.apply(ends);
    for (const [at, end] of ends.entries()) {
      if (outcomes[at] === undefined) end.settle('yes');
      else void this.#repeat(end, outcomes[at]).then((recorded) => end.settle(recorded));
    }
  }

  /** Returns the first marker, which tells whether the claim took effect, and then the entries. */
  async #request(
    seat: Seat,
    { attempts }: RetryPolicy,
    candidates: readonly Candidate[],
  ): Promise<(DataAndStat | undefined)[]> {
    const { store, context } = this.#parts.scope;
    const run: RunRecord = {
      replica: context.replica.name,
      id: context.replica.id,
      attempts: attempts && Math.min(attempts, Number.MAX_SAFE_INTEGER),
    };
    const [owner, data] = [Buffer.from(seat.name), Buffer.from(JSON.stringify(run))];
    const steps: Step[] = [{ op: 'check', path: `workers/${seat.name}` }];
    for (const { name, slot, arrival } of candidates) {
      steps.push({ op: 'create', path: `taken/${name}`, data: owner, options: EPHEMERAL });
      steps.push(...(arrival ?? [{ op: 'check', path: `entries/${name}` }]));
      steps.push({ op: 'create', path: `runs/${name}`, data });
      if (slot) steps.push({ op: 'create', path: `slots/${slot}`, options: EPHEMERAL });
    }
    const paths = [`taken/${candidates[0]!.name}`, ...candidates.map((it) => `entries/${it.name}`)];
    const [outcome, znodes] = await Promise.all([
      store.commit(steps),
      store.read(paths).catch(() => undefined),
      context.patience.mayDiffer && context.patience.catchUp().catch(() => undefined),
    ]);
    if (outcome === undefined && znodes !== undefined) return znodes;
    if (isConflict(outcome)) return [];
    if (outcome !== undefined && !isIndeterminate(outcome)) throw outcome;
    return retry(store.client, () => store.readLatest(paths));
  }

  #free({ name, slot = name, onOver }: Candidate): void {
    const job = this.#jobs.get(name);
    if (job !== undefined) this.#parts.scope.context.windDown.forget(job);
    this.#jobs.delete(name);
    this.held.delete(name);
    this.reserved.delete(name);
    this.reserved.delete(slot);
    onOver?.();
    this.#parts.wake();
  }

  /** A close after an uncaught error is a crash for the runs that it ends, and for its cause. */
  #judge({ parts: { item, path, startedMs } }: Claim, ending: Ending): Ending {
    const { scope } = this.#parts;
    const note = scope.context.crashGate.ownNote;
    if (typeof ending === 'string' || note === undefined) return ending;
    if (ending.reason !== 'stopped' && note.culprit !== path) return ending;
    return failureByDeath(scope, item, { replica: scope.context.replica.name, startedMs, note });
  }

  readonly #recordLate = async (item: Item): Promise<Recorded> => {
    const recording = this.late.add(item);
    this.#parts.wake();
    if ((await recording) === 'yes') this.#parts.tally.onDone();
    return recording;
  };

  #end(claim: Claim, ending: Ending, candidate: Candidate): Promise<Recorded> {
    const { scope, watch, wake } = this.#parts;
    const { item, policy, seat } = claim.parts;
    if (ending !== 'unused') this.onRunEnded(claim);
    const last = priorityOfRank(watch.index?.waiting.lastRank ?? 0);
    const fate = typeof ending === 'string' ? undefined : fateOf(scope, item, ending, policy, last);
    const entry = { op: 'delete', path: `entries/${item.name}`, isOptional: !fate } as const;
    const move = fate ? [fate.step] : retireKey(scope, item.facts);
    // In this order, no watcher sees a run without its marker, or an item in no folder.
    const steps: Step[] = [
      { op: 'delete', path: `runs/${item.name}`, isOptional: true },
      ...(ending === 'unused' ? [] : [...move, entry]),
      ...ephemeralsOf(claim).map(
        (path, at) => ({ op: 'delete', path, isOptional: at > 0 }) as const,
      ),
    ];
    // In a later session, the marker may be another consumer's.
    const veto = (): Outcome =>
      this.#isOver(seat) ? new ClientError('sessionExpired') : undefined;
    return new Promise((resolve) => {
      const settle = (recorded: Recorded): void => {
        this.#free(candidate);
        if (recorded === 'yes') this.#count(claim, ending, fate);
        claim.onRecorded();
        if (recorded === 'yes' || ending !== 'done') resolve(recorded);
        else resolve(this.#recordLate(item).then((late) => (late === 'no' ? recorded : late)));
      };
      this.#ends.push({ claim, steps, veto, settle });
      wake();
    });
  }

  #count(claim: Claim, ending: Ending, fate: Fate | undefined): void {
    const { tally } = this.#parts;
    if (ending === 'done') tally.onDone();
    if (fate === undefined || typeof ending === 'string') return;
    tally.onFailed(fate);
    // The caller of `take` or `use` has the error already.
    if (fate.isFinal || claim.parts.policy.attempts !== undefined) tally.report(fate, ending.error);
  }

  #isOver({ sessionNumber }: Seat): boolean {
    const { client } = this.#parts.scope.store;
    return client.sessionNumber !== sessionNumber || client.state === 'closed';
  }

  /** Sends an end again for as long as the marker is ours, which keeps the item from others. */
  async #repeat(end: PendingEnd, first: Error): Promise<Recorded> {
    const { store } = this.#parts.scope;
    const { seat } = end.claim.parts;
    const paths = ephemeralsOf(end.claim);
    let [isInDoubt, isVoid] = [false, false];
    for (let outcome: Outcome = first; outcome !== undefined;) {
      isInDoubt ||= isIndeterminate(outcome);
      isVoid ||= isConflict(outcome);
      if (this.#isOver(seat) || isClientError(outcome, 'closed'))
        return isInDoubt ? 'unknown' : 'no';
      if (!isConflict(outcome)) await this.#pauseAfter(outcome);
      try {
        const znodes = await store.readLatest(paths);
        const ours = paths.filter((_, at) => znodes[at] && store.client.owns(znodes[at].stat));
        if (this.#isOver(seat)) continue;
        if (ours.length === 0) return isInDoubt && !isVoid ? 'yes' : 'no';
        // Another client has deleted some of the znodes, so only the rest is cleared away.
        isVoid ||= ours[0] !== paths[0];
        const steps = isVoid ? ours.map((path) => ({ op: 'delete', path }) as const) : end.steps;
        [outcome] = await store.apply([{ ...end, steps }]);
      } catch (error) {
        outcome = error as Error;
      }
    }
    return isVoid ? 'no' : 'yes';
  }

  #pauseAfter(error: Error): Promise<void> {
    const { context, source } = this.#parts.scope;
    if (isTransient(error)) return pause(context.client);
    const nowMs = context.client.runtime.nowMs();
    if (nowMs - this.#refusalReportedMs >= QUEUE_LIMITS.failurePauseMs) {
      this.#refusalReportedMs = nowMs;
      context.reportError(error, source);
    }
    return pause(context.client, undefined, QUEUE_LIMITS.failurePauseMs);
  }
}

const isIndeterminate = (error: Error): boolean => isClientError(error) && error.indeterminate;

/** The marker first. */
function ephemeralsOf({ parts: { item, slot } }: Claim): string[] {
  return slot === undefined ? [`taken/${item.name}`] : [`taken/${item.name}`, `slots/${slot}`];
}

import { type InvariantName, Violation } from '../../invariants/violation.ts';
import type { Deployment } from '../deployment.ts';
import type { SimulatedReplica } from '../simulated-replica.ts';
import { asSeenBy } from '../../event-loops.ts';

export type ObjectName = 'lock' | 'singleton' | 'cron';

/** What the function of a lock, a singleton or a cron job receives. */
export interface Held {
  readonly fencingToken: number;
  readonly signal: AbortSignal;
  readonly isHeld: () => boolean;
}

export function heldOf(hold: Omit<Held, 'isHeld'> & { readonly isHeld: boolean }): Held {
  const { fencingToken, signal } = hold;
  return { fencingToken, signal, isHeld: () => hold.isHeld };
}

interface Holder extends Held {
  readonly object: ObjectName;
  readonly replica: SimulatedReplica;
  readonly sinceMs: number;
}

/** An event loop that has just resumed may not have run its timers yet. */
const RESUME_MS = 10;
/** A second crash within this time holds a job back, with any `restartTimeoutMs` of the simulator. */
const TRIAL_MS = 1_000;

export function isLost({ signal }: Held): boolean {
  return (signal.reason as { readonly code?: string } | undefined)?.code === 'lost';
}

/** Checks the promises of docs/concepts/guarantees.md against what the programs report. */
export class Promises {
  readonly #deployment: Deployment;
  readonly #holders = new Set<Holder>();
  /** The singleton's holders that have not recorded a stop. One without a majority cannot. */
  readonly #unreleased = new Set<Holder>();
  readonly #tokens = new Map<ObjectName, number>();
  readonly #ticks = new Set<string>();
  /** The acknowledged writes that each cluster must have. */
  readonly #writes = new Map<string, string[]>();
  readonly #histories = new Map<string, string>();

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  /** Returns the function to call when the holder stops. */
  onHeld(replica: SimulatedReplica, object: ObjectName, held: Held): () => void {
    const { fencingToken } = held;
    const { isSplit } = this.#deployment;
    this.writesOf(replica);
    replica.note(`holds the ${object} with token ${fencingToken}`);
    for (const other of this.#holders) {
      if (other.object !== object || other.replica === replica) continue;
      if (!isSplit || other.replica.cluster === replica.cluster) this.#checkHasStopped(other);
    }
    const highest = this.#tokens.get(object) ?? 0;
    if (fencingToken <= highest && !isSplit) {
      this.fail('risingTokens', `the ${object} has token ${fencingToken} after ${highest}`);
    }
    this.#tokens.set(object, Math.max(highest, fencingToken));
    const holder = { ...held, object, replica, sinceMs: this.#deployment.world.nowMs };
    this.#holders.add(holder);
    if (object === 'singleton') this.#unreleased.add(holder);
    return () => {
      this.#holders.delete(holder);
      if (!isLost(held)) this.#unreleased.delete(holder);
    };
  }

  onTick(replica: SimulatedReplica, scheduledMs: number, attempt: number): void {
    this.writesOf(replica);
    if (this.#deployment.isSplit) return;
    const run = `attempt ${attempt} of ${scheduledMs}`;
    if (this.#ticks.has(run)) this.fail('oneClaimPerTick', `${run} runs again`);
    this.#ticks.add(run);
  }

  onLost(replica: SimulatedReplica, what: string): void {
    if (!this.#deployment.spared.includes(replica)) return;
    this.fail('sessionKept', `${replica.name} is healthy, but has lost its ${what}`);
  }

  /** True if one of the replicas holds the object with a token that a fenced resource accepts. */
  isHeldAmong(replicas: readonly SimulatedReplica[], object: ObjectName): boolean {
    const tokenMin = this.#deployment.isSplit ? 0 : (this.#tokens.get(object) ?? 0);
    return [...this.#holders].some(
      (it) => it.object === object && replicas.includes(it.replica) && it.fencingToken >= tokenMin,
    );
  }

  /** The latest holder of the object that has not stopped. */
  holderOf(object: ObjectName): Holder | undefined {
    return [...this.#holders].findLast((it) => it.object === object);
  }

  /** True if the singleton has crashed, and has only just started again. */
  get isSingletonOnTrial(): boolean {
    const holders = [...this.#unreleased];
    const ageMs = this.#deployment.world.nowMs - (holders.at(-1)?.sinceMs ?? 0);
    return holders.at(-2)?.replica.thread.isDead === true && ageMs < TRIAL_MS;
  }

  /** The keys that the replica's cluster has acknowledged. */
  writesOf({ plan }: SimulatedReplica): string[] {
    if (plan === undefined) return [];
    const { id, replaces } = plan.cluster;
    if (!this.#writes.has(id)) this.#onNewCluster(id, replaces[0]);
    return this.#writes.get(id)!;
  }

  /** The earliest cluster whose acknowledged writes the replica's cluster must all have. */
  historyOf(replica: SimulatedReplica): string | undefined {
    this.writesOf(replica);
    return this.#histories.get(replica.plan?.cluster.id ?? '');
  }

  /** Ends the run. The production code would catch an error that is thrown into it. */
  fail(invariant: InvariantName, what: string): void {
    this.#deployment.world.soon(() => {
      throw new Violation(invariant, what);
    });
  }

  #onNewCluster(id: string, predecessor: string | undefined): void {
    const { mayLoseWrites, settings, isSplit } = this.#deployment;
    const inherited = mayLoseWrites ? undefined : this.#writes.get(predecessor ?? '');
    this.#writes.set(id, [...(inherited ?? [])]);
    this.#histories.set(id, inherited === undefined ? id : this.#histories.get(predecessor!)!);
    // The witness bounds the tokens, but does not know which ticks have run.
    if (settings.hasWitness === true && !settings.isDurable)
      return void (inherited ?? this.#ticks.clear());
    if (predecessor !== undefined || isSplit || !settings.hasWrongClocks) return;
    // A cluster that starts empty has only the clock to go by.
    this.#tokens.clear();
    this.#ticks.clear();
  }

  #checkHasStopped({ replica, object, isHeld, signal }: Holder): void {
    const { thread, name } = replica;
    if (thread.isDead) return;
    if (asSeenBy(this.#deployment, replica, isHeld)) {
      this.fail('oneHolder', `${name} still holds the ${object}`);
    } else if (!signal.aborted && thread.disturbedMs < this.#deployment.world.nowMs - RESUME_MS) {
      this.fail('oneHolder', `${name} has not been told to stop using the ${object}`);
    }
  }
}

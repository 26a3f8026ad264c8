import {
  parseRecord,
  WITNESS_LIMITS,
  type WitnessPort,
  type WitnessRecord,
} from '@bellwether/cluster/internal';
import type { DriverOptions } from '@bellwether/cluster/testing';
import type { MachineClock } from '../node/machine-clock.ts';
import type { RandomSource } from '../random.ts';
import type { SimulatedThread } from '../thread.ts';
import type { World } from '../world.ts';

/** What can become of a request. A late one takes effect after its caller has given up. */
const FATES = {
  down: ['refused'],
  silent: ['lostRequests'],
  forbidden: ['forbidden'],
  slow: ['slow'],
  flaky: ['prompt', 'prompt', 'slow', 'lostRequests', 'lostReplies', 'lateReplies', 'lateRequests'],
  /** Only writes are affected by these two. */
  readOnly: ['forbidden'],
  unsure: ['lostReplies', 'lostReplies', 'lateReplies', 'lateRequests'],
} as const;

export type Trouble = keyof typeof FATES;
export const TROUBLES = Object.keys(FATES) as readonly Trouble[];
type Fate = (typeof FATES)[Trouble][number] | 'deadConnections';

const { requestTimeoutMs } = WITNESS_LIMITS;
const PROMPT_MS_MAX = 5;
const SLOW_MS_MAX = [100, 500, 2_000];

interface Caller {
  readonly name: string;
  readonly thread: SimulatedThread;
  readonly clock: MachineClock;
}

function recordIn(value: string | undefined): WitnessRecord | undefined {
  const parsed = value === undefined ? undefined : parseRecord(value);
  return typeof parsed === 'object' ? parsed : undefined;
}

/** A linearizable value with compare-and-set, behind a network that can fail. */
export class SimulatedWitness {
  /** For the summary. */
  readonly counts: Record<string, number> = {};
  /** Each value that a node has written, the oldest first. */
  readonly backups: { readonly value: string; readonly record: WitnessRecord }[] = [];
  /** By this time, every request so far has had its effect and its answer. */
  calmMs = 0;
  readonly #world: World;
  readonly #random: RandomSource;
  #troubles: readonly { readonly kind: Trouble; readonly names?: readonly string[] }[] = [];
  #value: string | undefined;
  #ids = 0;
  /** The callers whose next request is never answered. */
  readonly #deadConnections = new Set<string>();

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.fork('witness');
  }

  get record(): WitnessRecord | undefined {
    return recordIn(this.#value);
  }

  /** True unless a request may still have an effect, or get its answer. */
  get isCalm(): boolean {
    return this.#world.nowMs > this.calmMs;
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  /** Logs and counts a node's events that concern the witness. */
  eventsOf(name: string): NonNullable<DriverOptions['onEvent']> {
    return (text, note) => {
      if (!/^(continuedAlone|witnessRefused|witnessFailed)$/.test(note?.event ?? '')) return;
      this.count(note.event);
      this.#world.note(`${name} ${text}`);
    };
  }

  /** Affects the named callers, or all. Returns the function that ends the trouble. */
  disturb(kind: Trouble, names?: readonly string[]): () => void {
    const trouble = { kind, ...(names && { names }) };
    this.#world.note(`the witness is ${kind} for ${names?.join(' ') ?? 'all'}`);
    this.#troubles = [trouble, ...this.#troubles];
    return () => {
      this.#world.note(`the witness is no longer ${kind}`);
      this.#troubles = this.#troubles.filter((it) => it !== trouble);
    };
  }

  killConnection(name: string): void {
    this.#world.note(`${name} has a dead connection to the witness`);
    this.#deadConnections.add(name);
  }

  heal(): void {
    this.#troubles = [];
  }

  delete(): void {
    this.#overwrite('deleted', undefined);
  }

  restore(value: string): void {
    this.#overwrite('restored', value);
  }

  /** Stores the value of another application or program, until the returned function deletes it. */
  giveAway(): () => void {
    const ofOther = JSON.stringify({ ...this.backups[0]?.record, name: 'other' });
    const value = this.#random.pick([ofOther, 'some text']);
    this.#overwrite('foreign', value);
    return () => void (this.#value === value && this.delete());
  }

  portOf(caller: Caller): WitnessPort {
    return {
      description: 'simulated',
      nowMs: () => caller.clock.nowMs(),
      newId: () => `w${(this.#ids += 1)}`,
      read: (onDone) => this.#request(caller, 'read', () => this.#value, onDone),
      compareAndSet: (expected, next, onDone) =>
        this.#request(caller, 'write', () => this.#set(caller, expected, next), onDone),
    };
  }

  #overwrite(how: string, value: string | undefined): void {
    this.#world.note(`the witness's record is ${how}: ${value}`);
    this.count(how);
    this.#value = value;
  }

  #set({ name }: Caller, expected: string | undefined, value: string): boolean {
    if (expected !== this.#value) return false;
    this.#world.note(`${name} writes to the witness: ${value}`);
    this.#value = value;
    this.backups.push({ value, record: recordIn(value)! });
    return true;
  }

  #fateOf({ name }: Caller, access: 'read' | 'write'): Fate {
    if (this.#deadConnections.delete(name)) return 'deadConnections';
    const trouble = this.#troubles.find(
      ({ kind, names }) =>
        (names?.includes(name) ?? true) &&
        (access === 'write' || (kind !== 'readOnly' && kind !== 'unsure')),
    );
    return trouble === undefined ? 'prompt' : this.#random.pick<Fate>(FATES[trouble.kind]);
  }

  #request<Result>(
    caller: Caller,
    access: 'read' | 'write',
    execute: () => Result,
    onDone: (result: Result | Error) => void,
  ): () => void {
    const fate = this.#fateOf(caller, access);
    this.count('requests');
    if (fate !== 'prompt') this.count(fate);
    const { effectMs, answerMs, error } = this.#courseOf(
      fate,
      requestTimeoutMs / caller.clock.rate,
    );
    let result: Result;
    let isCancelled = false;
    if (effectMs !== undefined) this.#world.after(effectMs, () => (result = execute()));
    caller.thread.post(answerMs, () => {
      if (!isCancelled) onDone(error === undefined ? result : new Error(error));
    });
    this.calmMs = Math.max(this.calmMs, this.#world.nowMs + Math.max(effectMs ?? 0, answerMs));
    return () => {
      isCancelled = true;
      this.count('cancelled');
    };
  }

  #courseOf(
    fate: Fate,
    timeoutMs: number,
  ): { effectMs?: number; answerMs: number; error?: string } {
    const random = this.#random;
    const slowMs = (): number => random.range(0, Math.min(timeoutMs / 2, random.pick(SLOW_MS_MAX)));
    const hopMs = (): number => (fate === 'slow' ? slowMs() : random.range(0.1, PROMPT_MS_MAX));
    const effectMs = hopMs();
    const answerMs = effectMs + hopMs();
    const timeout = { answerMs: timeoutMs, error: 'no answer' };
    const loss = random.chance(0.25)
      ? timeout
      : { answerMs: answerMs + slowMs(), error: 'connection reset' };
    switch (fate) {
      case 'prompt':
      case 'slow':
        return { effectMs, answerMs };
      case 'refused':
      case 'forbidden':
        return { answerMs, error: fate };
      case 'deadConnections':
        return timeout;
      case 'lostRequests':
        return loss;
      case 'lostReplies':
        return { effectMs, ...loss };
      case 'lateReplies':
        return { effectMs, answerMs: Math.min(timeoutMs, answerMs + 2 * slowMs()) };
      case 'lateRequests':
        return { effectMs: loss.answerMs + 2 * slowMs(), ...loss };
      default:
        return fate satisfies never;
    }
  }
}

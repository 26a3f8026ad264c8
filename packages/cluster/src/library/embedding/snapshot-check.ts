import { inspect } from 'node:util';
import { withoutMarks } from '../../shared/codecs/format.ts';
import type { StateMachine } from '../../shared/state-machine.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import { chunksOf, isThenable } from './machine.ts';
import { hashOf } from './structural-hash.ts';

const { checkedCommandsMax, checkedBytesMax, checkedQueriesMax } = EMBEDDING_LIMITS;

/** Each check follows this many times as many commands as the previous one. */
const GROWTH = 4;
/** A snapshot that this many commands have not changed is suspect. */
const UNCHANGED_COMMANDS_MAX = 16;

type Chunks = readonly Uint8Array[];
type Checked<Query> = Pick<
  StateMachine<unknown, unknown, Query>,
  'snapshot' | 'restore' | 'query' | 'digest'
>;

/**
 * Tests a state machine's `snapshot` and `restore` long before the log is large enough to need
 * them.
 *
 * There is only one instance, so it is restored in place. A bug in these methods may therefore
 * damage the state in memory, which is why only the empty state and the first commands of a new log
 * are tested. The methods throw if a test fails.
 */
export class SnapshotCheck<Query> {
  readonly #machine: Checked<Query>;
  readonly #warn: (message: string) => void;
  /** The snapshot of the empty state; undefined once checking has ended. */
  #empty: Chunks | undefined;
  #commands = 0;
  #dueAt = 1;
  #hasChanged = false;
  /** The latest queries. Their answers must survive a restore. */
  #queries: Query[] = [];

  /** Checks the empty state at once. */
  constructor(machine: Checked<Query>, warn: (message: string) => void) {
    this.#machine = machine;
    this.#warn = warn;
    this.#empty = this.#take();
    if (this.#empty !== undefined) this.#restore(this.#empty);
  }

  get isDue(): boolean {
    return this.#empty !== undefined && this.#commands >= this.#dueAt;
  }

  onCommand(): void {
    this.#commands += 1;
  }

  onQuery(query: Query): void {
    if (this.#empty === undefined) return;
    this.#queries = [...this.#queries.slice(1 - checkedQueriesMax), query];
  }

  end(): void {
    this.#empty = undefined;
    this.#queries = [];
  }

  check(): void {
    const empty = this.#empty;
    const chunks = this.#take();
    if (empty === undefined || chunks === undefined) return this.end();
    this.#dueAt = this.#commands * GROWTH;
    if (fingerprint(chunks) === fingerprint(empty)) this.#onUnchanged();
    else this.#roundTrip(chunks, empty);
    if (this.#dueAt > checkedCommandsMax) this.end();
  }

  /** Restoring it would prove nothing, and would erase a state that the snapshot has missed. */
  #onUnchanged(): void {
    if (this.#hasChanged || this.#commands < UNCHANGED_COMMANDS_MAX) return;
    this.#warn(
      `snapshot() returns the same after ${this.#commands} commands as before the first. ` +
        'Any state that it leaves out is lost when the log is compacted',
    );
    this.end();
  }

  #roundTrip(chunks: Chunks, empty: Chunks): void {
    this.#hasChanged = true;
    const stable = this.#probes()
      .map((probe) => ({ ...probe, before: probe.read() }))
      .filter(({ read, before }) => read() === before);
    const fields = fieldHashes(this.#machine);
    this.#restore(empty);
    if (fingerprint(this.#take() ?? []) === fingerprint(chunks)) {
      throw new Error('restore() does not replace the state: it keeps the old contents');
    }
    this.#restore(chunks);
    const changed = stable.find(({ read, before }) => read() !== before);
    if (changed !== undefined) {
      throw new Error(`${changed.name} differs after restore() was given the latest snapshot`);
    }
    this.#compareFields(fields);
  }

  /** Ways to observe the state. The caller skips those whose values are unstable. */
  #probes(): readonly { readonly name: string; readonly read: () => unknown }[] {
    const machine = this.#machine;
    const whole =
      machine.digest === undefined
        ? { name: 'snapshot()', read: () => fingerprint(this.#take() ?? []) }
        : { name: 'digest()', read: () => machine.digest?.() };
    const answers = this.#queries.map((query) => ({
      name: `the answer to the query ${inspect(query, { depth: 1, maxStringLength: 40 })}`,
      read: () => answerHash(machine, query),
    }));
    return [whole, ...answers];
  }

  /** Only a warning: a field may be a cache that `restore` rightly clears. */
  #compareFields(before: ReadonlyMap<string, number>): void {
    const after = fieldHashes(this.#machine);
    const name = [...before].find(([key, hash]) => after.get(key) !== hash)?.[0];
    if (name === undefined) return;
    this.#warn(
      `the field "${name}" differs after restore() was given the latest snapshot. ` +
        'If it is part of the state, snapshot() or restore() loses data',
    );
    this.end();
  }

  /** Returns undefined if the state is too large to check. */
  #take(): Chunks | undefined {
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for (const chunk of chunksOf(this.#machine)) {
      bytes += chunk.length;
      if (bytes > checkedBytesMax) return undefined;
      chunks.push(new Uint8Array(chunk));
    }
    return chunks;
  }

  #restore(chunks: Chunks): void {
    const sink = this.#machine.restore();
    checkSynchronous('restore()', sink);
    for (const chunk of chunks) checkSynchronous('restore().write()', sink.write(chunk.slice()));
    checkSynchronous('restore().end()', sink.end());
  }
}

function checkSynchronous(call: string, result: unknown): void {
  if (isThenable(result)) throw new TypeError(`${call} returned a promise: it must be synchronous`);
}

/** Ignores the order of the bytes, because a restored collection may be in another order. */
function fingerprint(chunks: Chunks): string {
  const counts = new Uint32Array(256);
  for (const chunk of withoutMarks(chunks))
    for (const byte of chunk) counts[byte] = (counts[byte] ?? 0) + 1;
  return counts.join();
}

function answerHash<Query>(machine: Checked<Query>, query: Query): number {
  try {
    const answer = machine.query?.(query);
    if (!isThenable(answer)) return hashOf(answer);
    answer.then(undefined, () => undefined);
    return 0;
  } catch (error) {
    return hashOf(error);
  }
}

/** Hashes the public fields that hold objects. A number is more often a counter than state. */
function fieldHashes(machine: object): ReadonlyMap<string, number> {
  const fields = Object.entries(machine).filter(([, value]) => typeof value === 'object');
  return new Map(fields.map(([name, value]) => [name, hashOf(value)]));
}

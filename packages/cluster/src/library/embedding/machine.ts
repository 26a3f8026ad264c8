import { isUint8Array } from 'node:util/types';
import { kindOf } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import { databaseFactsOf } from '../database-facts.ts';
import { assert } from '../../shared/assert.ts';
import { withoutMarks } from '../../shared/codecs/format.ts';
import { isClusterError } from '../../shared/errors.ts';
import { FIRST_VERSION } from '../../shared/membership/self-report.ts';
import { isDurable } from '../../shared/state-machine.ts';
import type {
  AnyStateMachine,
  CommandContext,
  RestoreSink,
  StateMachine,
} from '../../shared/state-machine.ts';
import { frameSnapshot, SnapshotPieces } from './snapshot-frames.ts';
import { hashOfChunks, hashOfText } from './structural-hash.ts';

/** The outcome of applying a command. */
export type Applied<Result> =
  | { readonly outcome: 'done'; readonly result: Result }
  | { readonly outcome: 'rejected'; readonly error: Error };

/** The log or a snapshot needs a newer state machine than this node has. */
export class VersionTooLow extends Error {}

/** Without `requiredVersion`, a field named `version` belongs to the program and is ignored. */
export function declaredVersion(
  machine: Pick<StateMachine<never>, 'version' | 'requiredVersion'>,
): number {
  return machine.requiredVersion === undefined ? FIRST_VERSION : (machine.version ?? FIRST_VERSION);
}

/** Wraps the user's state machine with its codec, version checks and snapshot framing. */
export class Machine<Command, Result, Query, Answer> {
  readonly version: number;
  readonly isDurable: boolean;
  readonly #machine: AnyStateMachine<Command, Result, Query, Answer>;
  readonly #shouldCompare: ((command: Command) => boolean) | undefined;
  #isCompared = true;
  #hasChanged = false;
  #versionUsed = FIRST_VERSION;
  #restoring: SnapshotPieces | undefined;

  constructor(machine: AnyStateMachine<Command, Result, Query, Answer>) {
    this.#machine = machine;
    this.version = declaredVersion(machine);
    this.isDurable = isDurable(machine);
    if (isDurable(machine)) this.#shouldCompare = machine.shouldCompare?.bind(machine);
  }

  /** The highest version that a command in the state has needed. */
  get versionUsed(): number {
    return this.#versionUsed;
  }

  /** True if replicas compare the result of the latest `apply`. */
  get isCompared(): boolean {
    return this.#isCompared;
  }

  /** False unless the state is known to hold no data. A durable one may have opened some. */
  get isBlank(): boolean {
    return this.isDurable
      ? databaseFactsOf(this.#machine)?.isBlank?.() === true
      : !this.#hasChanged;
  }

  /** True while the state is being replaced and must not be read. */
  get isRestoring(): boolean {
    return this.#restoring !== undefined;
  }

  /** False if a member's version is no reason to refuse a command that needs `version`. */
  mustWaitFor(id: NodeId, version: number, phase: 'reporting' | 'reported'): boolean {
    const machine = this.#machine;
    if (!isDurable(machine) || machine.isNewcomer === undefined) return true;
    // A member that lacks a version that is already in use could not run anyway.
    return version > this.#versionUsed && (phase === 'reporting' || !machine.isNewcomer(id));
  }

  get answersQueries(): boolean {
    return this.#machine.query !== undefined;
  }

  /** @throws the codec's errors; TypeError if the result is not a Uint8Array */
  encode(command: Command): Uint8Array {
    const { codec } = this.#machine;
    const bytes: unknown = codec === undefined ? command : codec.encode(command);
    if (isUint8Array(bytes)) return bytes;
    if (codec !== undefined) throw new TypeError('codec.encode() must return a Uint8Array');
    throw new TypeError('commands must be Uint8Arrays if the state machine has no codec');
  }

  /** @throws the errors of `requiredVersion`; RangeError for a version that this node lacks */
  requiredVersion(command: Command): number {
    const version = this.#machine.requiredVersion?.(command) ?? FIRST_VERSION;
    if (Number.isInteger(version) && version >= FIRST_VERSION && version <= this.version) {
      return version;
    }
    const range = `an integer from 1 to the state machine's version, ${this.version}`;
    throw new RangeError(`requiredVersion() returned ${version}, and must return ${range}`);
  }

  /** Records that the next command or snapshot needs `version`. Throws VersionTooLow. */
  require(version: number): void {
    if (version > this.version) {
      const message = `version ${version} of the state machine is needed, and this is version ${this.version}`;
      throw new VersionTooLow(message);
    }
    if (version > this.#versionUsed) this.#versionUsed = version;
  }

  /** @throws any error of the state machine except CommandRejected; it stops the node */
  apply(bytes: Uint8Array, context: CommandContext): Applied<Result> {
    const { codec } = this.#machine;
    // Copy, because the state machine may keep a view and the batch's buffer is reused.
    // A pooled copy is cheaper, but a state in memory could pin the whole pool with it.
    const own = this.isDurable ? Buffer.from(bytes) : new Uint8Array(bytes);
    const command = codec === undefined ? (own as Command) : codec.decode(own);
    this.#hasChanged = true;
    this.#isCompared = this.#shouldCompare?.(command) ?? true;
    try {
      const result = this.#machine.apply(command, context);
      if (!isThenable(result)) return { outcome: 'done', result };
    } catch (error) {
      if (isClusterError(error, 'COMMAND_REJECTED')) return { outcome: 'rejected', error };
      throw error;
    }
    throw new TypeError('apply() returned a promise: it must be synchronous');
  }

  /** @throws the state machine's errors */
  query(query: Query): Answer {
    return this.#machine.query?.(query) as Answer;
  }

  snapshot(): Iterator<Uint8Array> {
    return frameSnapshot(chunksOf(this.#inMemory), this.#versionUsed);
  }

  beginRestore(): void {
    this.#hasChanged = true;
    const sink: RestoreSink = this.#inMemory.restore();
    this.#restoring = new SnapshotPieces(sink, (version) => this.require(version));
  }

  restorePiece(piece: Uint8Array): void {
    this.#restoring?.write(piece);
  }

  endRestore(): void {
    this.#restoring?.end();
    this.#restoring = undefined;
  }

  /** Hashes `digest()` if there is one, else a full snapshot. */
  hashState(): number {
    if (this.#machine.digest !== undefined) return hashOfText(this.#machine.digest());
    return hashOfChunks(withoutMarks(chunksOf(this.#inMemory)));
  }

  get #inMemory(): StateMachine<Command, Result, Query, Answer> {
    const machine = this.#machine;
    assert(!isDurable(machine), "DurableState handles a durable state machine's snapshots");
    return machine;
  }
}

/**
 * Calls `snapshot()` at the first pull. Throws a TypeError unless it yields bytes synchronously.
 */
export function* chunksOf(machine: Pick<StateMachine, 'snapshot'>): Generator<Uint8Array, void> {
  const chunks: unknown = machine.snapshot();
  const rule = 'it must synchronously return an array or a generator of Uint8Arrays';
  if (typeof chunks !== 'object' || chunks === null || !(Symbol.iterator in chunks)) {
    const what = isThenable(chunks) ? 'a promise' : kindOf(chunks);
    throw new TypeError(`snapshot() returned ${what}: ${rule}`);
  }
  for (const chunk of chunks as Iterable<unknown>) {
    if (!isUint8Array(chunk)) throw new TypeError(`snapshot() yielded ${kindOf(chunk)}: ${rule}`);
    yield chunk;
  }
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === 'object' && value !== null && 'then' in value;
}

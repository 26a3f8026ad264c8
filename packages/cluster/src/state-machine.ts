import type { LogIndex, NodeId, Term } from '@bellwether/raft';

/** Metadata of a command. Identical on every node. */
export interface CommandContext {
  readonly index: LogIndex;
  /** The term of the leader that ordered the command; never decreases along the log. */
  readonly term: Term;
  /** The node that proposed the command. */
  readonly origin: NodeId;
  /**
   * Time at which the leader ordered the command, in ms since 1970. Never decreases along the log.
   */
  readonly timeMs: number;
}

/** Encodes commands for the log. All nodes must be able to decode every command that it keeps. */
export interface Codec<T> {
  /** If this throws, `propose` rejects with BAD_COMMAND and nothing is written. */
  encode(value: T): Uint8Array;
  /** @param bytes a private copy, so the result may keep references into it */
  decode(bytes: Uint8Array): T;
}

/** Receives a snapshot's chunks, exactly as `StateMachine.snapshot` yielded them. */
export interface RestoreSink {
  write(chunk: Uint8Array): void;
  /** Called after the last chunk. */
  end(): void;
}

/**
 * A program's replicated state. It must be deterministic: the same commands in the same order must
 * give the same state and results, on every node and in every run. Take the time from the context,
 * and use no randomness or local state.
 *
 * All methods except `query` must be synchronous. An exception from `apply` (other than
 * CommandRejected) or from `restore` stops the node with STATE_MACHINE_FAILED, because a
 * half-changed state cannot be trusted. An exception from `snapshot` is reported, and the snapshot
 * is retried later.
 */
export interface StateMachine<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
> {
  /**
   * A positive integer; raise it for each new kind of command. Used only with `requiredVersion`.
   */
  readonly version?: number;
  /** Without a codec, commands are Uint8Arrays. */
  readonly codec?: Codec<Command>;
  /**
   * Returns the lowest `version` that can execute this command (default: 1). `propose` rejects the
   * command with VERSION_NOT_SUPPORTED while any member has a lower one.
   */
  requiredVersion?(command: Command): number;
  /**
   * Executes one command synchronously. The result is passed to the proposer without copying, so do
   * not return an object that later commands modify.
   *
   * @param command the decoded command or, without a codec, a private copy of the proposed bytes
   * @throws CommandRejected to reject the command, before changing any state
   */
  apply(command: Command, context: CommandContext): Result;
  /** Answers a query without changing the state. An exception is passed to the caller of `read`. */
  query?(query: Query): Answer;
  /**
   * Returns the state at the time of the call, as chunks of any size. The first chunk is pulled at
   * once, the others one at a time. Commands are applied in between and must not appear in the
   * snapshot, so a generator must copy what it needs before its first `yield`.
   */
  snapshot(): Iterable<Uint8Array>;
  /** Discards the state, and returns a sink that rebuilds it from a snapshot. */
  restore(): RestoreSink;
  /**
   * Returns a string that is equal for equal states, for `compareReplicas: 'state'`. Without it,
   * snapshot bytes are compared, so equal states must then give identical snapshots.
   */
  digest?(): string;
}

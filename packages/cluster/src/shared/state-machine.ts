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

/** Helps a durable state machine whose `commit` can take long. */
export interface CommitContext {
  /** Aborts when the node stops, which waits for the commit to resolve or reject. */
  readonly signal: AbortSignal;
  /** The id by which `skipEntries` names one of the commands since the last commit. */
  entryId(index: LogIndex): string;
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
  /**
   * Without a codec, commands are Uint8Arrays. If `encode` or `requiredVersion` throws, `propose`
   * rejects with BAD_COMMAND. If `decode` or `digest` throws, the node stops.
   */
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

/**
 * A state machine that keeps its state in files, so that it need not fit in memory and is not
 * rebuilt at every start. It must be deterministic, like a StateMachine.
 *
 * The node calls `open`, and then `apply` for some commands followed by `commit`, again and again.
 * It waits for the promises of `open`, `commit`, `restore` and `close` before it calls any of these
 * or `apply`. Queries, `flush` and snapshots may overlap with them, except while it is closed.
 *
 * If `apply`, `commit` or `restore` throws with the code ENOSPC, EDQUOT or EMFILE, the node closes
 * and reopens the state machine, and retries until the disk has space. If `open`, `apply` or
 * `commit` throws StateDamaged, the node replaces the state with a peer's. Any other error of these
 * methods stops the node.
 */
export interface DurableStateMachine<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
> extends Omit<StateMachine<Command, Result, Query, Answer>, 'snapshot' | 'restore'> {
  /** Distinguishes it from a StateMachine. */
  readonly durable: true;
  /**
   * Opens or creates the state in `directory`, which exists and belongs to this state machine.
   *
   * @returns the index that is stored with the state, or 0 for a new state. Only later commands
   *   are applied
   */
  open(directory: string): LogIndex | Promise<LogIndex>;
  /**
   * Stores the changes since the last commit together with `index`, atomically: after a crash or a
   * power cut, `open` must find both or neither. They need not be flushed. Callers get their
   * results after this. `apply` may also commit early, with `context.index`. A long commit should
   * end when `context.signal` aborts.
   *
   * @param context absent after a restore, and while a log is replayed without a node
   */
  commit(index: LogIndex, context?: CommitContext): void | Promise<void>;
  /** Read after each `apply`. If true, `commit` follows before the next command. */
  readonly needsCommit?: boolean;
  /**
   * Makes all completed commits survive a power cut. The node then releases their log entries. It
   * is called again later after ENOSPC. Any error other than that or StateDamaged stops the node.
   */
  flush(): void | Promise<void>;
  /**
   * Returns the state as of the last commit, as chunks of any size. The first chunk is requested
   * at once, so a generator must pin the state before its first `await` or `yield`. Several
   * snapshots may be open. The iterator of an abandoned one is closed with `return()`. It must
   * throw if a missing file would make it incomplete.
   */
  snapshot(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /** Takes the place of `snapshot` in backups and recoveries, for example to compact the state. */
  snapshotForBackup?(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /**
   * Writes a snapshot's state into the empty `directory`, while the state machine is closed. The
   * node then flushes the files and calls `open`. It repeats a restore that was interrupted.
   *
   * @param chunks exactly as `snapshot` yielded them; the iteration throws if it is abandoned
   */
  restore(chunks: AsyncIterable<Uint8Array>, directory: string): Promise<void>;
  /**
   * Returns true if files of the open state were deleted, moved or replaced. The node then writes
   * the state back from `snapshot`, which must work without the files' names, and also while there
   * are uncommitted changes. Called every two seconds, and after errors. By default, the node
   * notices only a directory that is gone, replaced or empty.
   */
  hasLostFiles?(): boolean;
  /** Closes the files, and discards uncommitted changes. Also called after `open` has thrown. */
  close(): void | Promise<void>;
  /**
   * Selects the commands whose results `compareReplicas` compares. Comparing states needs `digest`.
   * Default: all.
   */
  shouldCompare?(command: Command): boolean;
  /** @internal True for a member that has never run, and whose version therefore does not count. */
  isNewcomer?(id: NodeId): boolean;
}

/** A state machine of either kind. */
export type AnyStateMachine<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
> =
  | StateMachine<Command, Result, Query, Answer>
  | DurableStateMachine<Command, Result, Query, Answer>;

/** A field named `durable` alone may belong to the program. */
export function isDurable<Command, Result, Query, Answer>(
  machine: AnyStateMachine<Command, Result, Query, Answer>,
): machine is DurableStateMachine<Command, Result, Query, Answer> {
  const { durable, open } = machine as Partial<DurableStateMachine>;
  return durable === true && typeof open === 'function';
}

import type { EventEmitter } from 'node:events';
import type {
  AppGroupOptions,
  CallOptions,
  Cluster,
  ClusterHost,
  ClusterOptions,
  ReadConsistency,
  RecoverOptions,
  WithDiscovery,
} from '@bellwether/cluster';

/** A column's value. An integer is a bigint only if a number cannot hold it exactly. */
export type SqlValue = null | number | bigint | string | Uint8Array;

/** A parameter's value. As in `node:sqlite`, a number is a REAL, and a bigint or a boolean an INTEGER. */
export type SqlInput = SqlValue | boolean;

/** Values for `?`, or for `:name`, `@name` and `$name` by their names, with or without the prefix. */
export type SqlParameters = readonly SqlInput[] | Readonly<Record<string, SqlInput>>;

/** Parameters as arguments: one for each `?`, or a single array or object. */
export type SqlArguments = readonly SqlInput[] | readonly [SqlParameters];

export type Row = Record<string, SqlValue>;

/** One SQL statement and its parameters. */
export interface Statement {
  readonly sql: string;
  readonly params?: SqlParameters | undefined;
}

/** The result of a statement that may write. */
export interface RunResult<R = Row> {
  /** The rows that an INSERT, UPDATE or DELETE changed; 0 for other statements. */
  readonly changes: number;
  /** The rowid of the last row that the statement inserted. Unspecified if it inserted none. */
  readonly lastInsertRowid: number | bigint;
  /** The rows of a RETURNING clause or a SELECT. */
  readonly rows: R[];
}

/** A result with rows as arrays, which keeps columns of the same name apart. */
export interface ResultSet extends RunResult<SqlValue[]> {
  readonly columns: readonly string[];
  /**
   * The declared type of each column, or ''. An undeclared one is 'REAL' if it has a whole number of
   * that type. Absent if the statement returns no columns.
   */
  readonly types?: readonly string[];
}

/** The database inside a transaction function. Its methods are synchronous. */
export interface Transaction {
  /** The cluster's time of this transaction, in ms since 1970, as in SQL's date functions. */
  readonly timeMs: number;
  run<R = Row>(sql: string, ...params: SqlArguments): RunResult<R>;
  all<R = Row>(sql: string, ...params: SqlArguments): R[];
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- as in `all`
  get<R = Row>(sql: string, ...params: SqlArguments): R | undefined;
}

/**
 * Synchronous transaction functions, by name. One may be run again after a conflict, so it should have
 * no other effects. One that throws is rolled back, and its caller receives the error.
 */
export type Transactions = Readonly<Record<string, (tx: Transaction, ...args: never[]) => unknown>>;

/** The arguments of a transaction function after the first. */
export type ArgumentsOf<F> = F extends (tx: Transaction, ...args: infer A) => unknown ? A : never;

/** A schema change: one or more statements, which run in one transaction. */
export type Migration = string | { readonly name: string; readonly sql: string };

/** Time limits in ms, which may be Infinity. */
export interface TimeLimits {
  /** Stops a statement with SQL_TIMED_OUT. Default: 10 s for most writes, and 5 minutes for a query. */
  readonly statementTimeoutMs?: number | undefined;
  /**
   * Rolls an interactive transaction back with TRANSACTION_TIMED_OUT. By default, that happens only
   * when it has held up other writes for 5 s, or has been idle for 5 minutes. One that has been
   * idle for 5 s may hold them up for only 1 s.
   */
  readonly transactionTimeoutMs?: number | undefined;
}

/**
 * The database inside an interactive transaction. It sees its own writes. If a call fails after the
 * callback has returned, the transaction rolls back.
 */
export interface InteractiveTransaction
  extends Omit<Queries, 'transaction' | 'begin' | 'with'>, Pick<Transaction, 'timeMs'> {
  /** Runs the callback in a savepoint. If it throws, only its own writes are rolled back. */
  transaction<R>(callback: (tx: InteractiveTransaction) => R): Promise<Awaited<R>>;
}

/**
 * A transaction that its caller ends. Disposing of it rolls it back, unless it has ended. A write
 * on the database itself waits for it.
 */
export interface OpenTransaction extends InteractiveTransaction {
  commit(): Promise<void>;
  /** Does nothing after the end. @throws SqlError TRANSACTION_CONFLICT if its reads were outdated */
  rollback(): Promise<void>;
  /** Sets the time limit of the transaction from now on, and that of its statements. */
  extend(timeoutMs: number): void;
  /** Runs `work` so that its calls on the database itself reject, as in a transaction's callback. */
  within<R>(work: () => R): R;
  [Symbol.asyncDispose](): Promise<void>;
}

/** Options for the calls of a `Queries` object. */
export interface QueryOptions extends CallOptions, TimeLimits {
  /** Default: 'linearizable'. */
  readonly consistency?: ReadConsistency | undefined;
  /**
   * For a database of an application: rejects with NO_MAJORITY, instead of waiting, during a known
   * outage. Stale reads continue. Default: the option `failFast` of `joinCluster`.
   */
  readonly failFast?: boolean | undefined;
  /** Its writes do not wait for more replicas to open the database. @internal */
  readonly isMigration?: boolean | undefined;
}

/**
 * The calls of a database. They work on any replica, and a write is executed exactly once. They
 * reject with an SqlError, which changed nothing, or with a ClusterError.
 */
export interface Queries<T extends Transactions = Transactions> {
  /** Executes one statement on every replica. */
  run<R = Row>(sql: string, ...params: SqlArguments): Promise<RunResult<R>>;
  /** Returns a statement's rows. A query runs locally, and a write with RETURNING as in `run`. */
  all<R = Row>(sql: string, ...params: SqlArguments): Promise<R[]>;
  /** Like `all`, but returns only the first row. */
  get<R = Row>(sql: string, ...params: SqlArguments): Promise<R | undefined>;
  /** Like `all`, with the result in the form that query builders need. */
  execute(statement: Statement): Promise<ResultSet>;
  /** Executes the statements atomically. If one fails, none has any effect. */
  batch(statements: readonly (string | Statement)[]): Promise<RunResult[]>;
  /** Like `batch`, with the results of `execute`. */
  executeBatch(statements: readonly Statement[]): Promise<ResultSet[]>;
  /** Executes a script of statements without parameters, atomically. */
  exec(script: string): Promise<void>;
  /**
   * Runs the callback once, in a serializable transaction, which commits unless the callback throws.
   * The writes of all replicas wait meanwhile; queries do not.
   */
  transaction<R>(callback: (tx: InteractiveTransaction) => R): Promise<Awaited<R>>;
  /** Runs a function of the `transactions` option, atomically. */
  transaction<Name extends keyof T & string>(
    name: Name,
    ...args: ArgumentsOf<T[Name]>
  ): Promise<ReturnType<T[Name]>>;
  /** Begins a transaction like that of a callback. */
  begin(): Promise<OpenTransaction>;
  /** Returns the same calls with other options. */
  with(options: QueryOptions): Queries<T>;
}

/** Writes that this replica has applied. They are visible to its stale reads. */
export interface Change {
  /** The tables that may have changed, also through triggers and foreign keys. */
  readonly tables: readonly string[];
  /** The log index of the last of these writes. */
  readonly index: number;
}

export interface DatabaseEvents {
  change: [change: Change];
  /**
   * This replica has stopped. Without a listener, `onFatal` or an application, it is an uncaught
   * exception.
   */
  error: [error: Error];
}

/** One replica of a replicated SQLite database. */
export interface Database<T extends Transactions = Transactions>
  extends Queries<T>, EventEmitter<DatabaseEvents> {
  /** The same calls with stale reads, which contact no other replica. */
  readonly stale: Queries<T>;
  /** The underlying node, for its status, leadership, members and certificates. Throws in a script. */
  readonly cluster: Omit<Cluster<never>, 'propose' | 'read'>;
  /** Writes an ordinary SQLite file that contains every write acknowledged before the call. */
  backup(file: string, options?: CallOptions): Promise<{ index: number; bytes: number }>;
  /** Stops this replica, and keeps its data. In an application, it votes until that closes. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** The options that do not depend on how the replicas find each other. */
export interface SqliteOptions<T extends Transactions = Transactions> extends TimeLimits {
  /** Statements that take this long are logged. Default: 1 s. */
  readonly slowStatementMs?: number | undefined;
  /** Applied once each, in order. Only append to this list. */
  readonly migrations?: readonly Migration[] | undefined;
  readonly transactions?: T | undefined;
  /** An SQLite file or a dump with which a new cluster starts. It is only read, and only once. */
  readonly importFrom?: string | undefined;
  /** Cancels the wait for a cluster, an import or migrations, which has no timeout. */
  readonly signal?: AbortSignal | undefined;
}

type NodeSettings = Omit<ClusterOptions, 'stateMachine' | 'checkSnapshots'>;

/**
 * All other settings of the node are the host's. Give the host what `openDatabase` would otherwise
 * set: `history: {}` and `retention: { entriesKept: 5_000_000 }`. On
 * shutdown, call `host.stop()`: a closed database cannot hand over its vote.
 */
interface GroupSettings {
  readonly clusterHost: ClusterHost;
  /** The name of the group, which is created if it does not exist. */
  readonly name: string;
  /** Receives the progress of an import and of migrations. */
  readonly onEvent?: ((text: string) => void) | undefined;
}

/** The ports, the secret and the directory are the application's. */
interface AppSettings extends Omit<AppGroupOptions, 'checkSnapshots'> {
  /** The result of `joinCluster` or `connectToCluster`. */
  readonly app: { readonly name: string; readonly groupHost: object };
  /** The database's name in the application. A replica creates it if it does not exist. */
  readonly name: string;
}

/** Where a replica runs: in an application, alone, under discovery, with peers, or on a host. */
export type DatabaseOptions<T extends Transactions = Transactions> = SqliteOptions<T> &
  (
    | AppSettings
    | (Partial<WithDiscovery<NodeSettings>> & { readonly dataDir: string })
    | NodeSettings
    | GroupSettings
  );

/** The options of `recoverCluster`, with the functions that the logs may call. */
export type RecoverDatabaseOptions = Omit<RecoverOptions, 'stateMachine' | 'stateMachineFor'> &
  Pick<SqliteOptions, 'transactions'>;

/** The options of `restoreTable`. */
export interface RestoreTableOptions {
  readonly table: string;
  /** An SQLite file with the earlier rows, such as a backup. It is only read. */
  readonly from: string;
  /** Restores only the rows that still exist, or only those that do not. Default: both. */
  readonly only?: 'changed' | 'deleted' | undefined;
  /** The columns to restore in the rows that still exist. Default: all. */
  readonly columns?: readonly string[] | undefined;
  /** Runs neither the table's triggers nor ON UPDATE actions. Default: false. */
  readonly skipTriggers?: boolean | undefined;
}

/** The numbers of rows that `restoreTable` has put back. */
export interface RestoredTable {
  readonly updated: number;
  readonly inserted: number;
}

/* What a node knows of a state machine that is a database. */

export interface DatabaseSchema {
  readonly tables: readonly string[];
  /** Oldest first. `appliedMs` is cluster time, in ms since 1970. */
  readonly migrations: readonly {
    readonly number: number;
    readonly name: string;
    readonly appliedMs: number;
  }[];
}

/** The part of a database that one compared result covers. */
export interface CheckedPart {
  /** Its name in messages, such as 'table orders'. */
  readonly subject: string;
  /** Hashes of that part, and of the outcomes of all writes so far. */
  readonly contents: number;
  readonly outcomes: number;
  /** The steps of a pass, from 0 to the last, cover the whole database. */
  readonly place:
    { readonly pass: number; readonly step: number; readonly isLast: boolean } | undefined;
}

/** The property `databaseFacts` of a database's state machine. Its methods do not throw. */
export interface DatabaseFacts {
  /** Why this replica applies no writes, although its peers may. */
  problem(): string | undefined;
  /** The size of this replica's files. */
  bytes(): number;
  /** Undefined while the file cannot be read. */
  schema(): DatabaseSchema | undefined;
  /** Such as 'SQLite 3.49.1'. Replicas with different engines may compute different values. */
  engine(): string;
  describeCheck(result: unknown): CheckedPart | undefined;
  isImporting(): boolean;
  /** True if no table has a row, apart from the lists of migrations. */
  isBlank?(): boolean;
}

export const databaseFactsOf = (stateMachine: object): DatabaseFacts | undefined =>
  (stateMachine as { databaseFacts?: DatabaseFacts }).databaseFacts;

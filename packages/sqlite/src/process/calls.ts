/* What the child process does for its parent. Both run the same release. */
import type { CommandContext } from '@bellwether/cluster';
import { TIME_LIMITS } from '../limits.ts';
import { useMemoryBytes } from '../memory.ts';
import { classify } from '../sql/classify.ts';
import type { BoundStatement, Command, TransactionHeader } from '../sql/command-codec.ts';
import { openConnection } from '../sql/connection.ts';
import { useDriver } from '../sql/driver.ts';
import { type ReadMethod, unbound } from '../sql/reader.ts';
import { Readers } from '../sql/readers.ts';
import type { Step, StepOutcome } from '../sql/rehearsal.ts';
import { type Outcome, Writer } from '../sql/writer.ts';
import { type Draft, fingerprintOf } from '../transactions/draft.ts';

export interface Read extends BoundStatement {
  readonly method: ReadMethod;
  readonly schemaGeneration: number;
  readonly timeMs: number | undefined;
}

/** The effects of the commands since `sync`. */
export interface Committed {
  readonly tables: readonly string[];
  readonly changedRows: number;
  readonly schema: 'same' | 'changed';
}

/** The parent flushes the WAL, and runs the checkpoints. */
const SETTINGS = `PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0;
  PRAGMA busy_timeout = ${TIME_LIMITS.lockedBlockMs}`;

export class Calls {
  readonly #commits = { schemaGeneration: 0, changedRows: 0, isSchemaVolatile: true };
  #file = '';
  #readers: Readers | undefined;
  #writer: Writer | undefined;
  #synced = { parentGeneration: 0, generation: 0, changedRows: 0 };

  open(driver: string, file: string, memoryBytes: number): void {
    useDriver(driver);
    useMemoryBytes(memoryBytes);
    this.#file = file;
  }

  read(read: Read): unknown {
    const file = this.#file;
    this.#commits.schemaGeneration = read.schemaGeneration;
    this.#readers ??= new Readers(file, openConnection(file, { readOnly: true }), this.#commits);
    return this.#readers.at(read.timeMs)[read.method](read.sql, unbound(read).params);
  }

  /** Catches up with the parent's writer. It precedes the calls below. */
  sync(parentGeneration: number): void {
    this.#writer?.reload(parentGeneration === this.#synced.parentGeneration ? 'same' : 'changed');
    if (this.#writer === undefined) {
      const connection = openConnection(this.#file);
      connection.exec(SETTINGS);
      this.#writer = new Writer(connection);
    }
    const { schemaGeneration: generation, executor } = this.#writer;
    this.#synced = { parentGeneration, generation, changedRows: executor.changedRows };
  }

  apply(command: Command, context: CommandContext): Outcome {
    return this.#writer!.apply(command, context);
  }

  commit(index: number): Committed {
    const writer = this.#writer!;
    return {
      tables: writer.commit(index),
      changedRows: writer.executor.changedRows - this.#synced.changedRows,
      schema: writer.schemaGeneration === this.#synced.generation ? 'same' : 'changed',
    };
  }

  begin(header: TransactionHeader): void {
    this.#writer!.rehearsal.begin(header);
  }

  step(step: Step, position: number): StepOutcome {
    return this.#writer!.rehearsal.step(step, position);
  }

  graceMsOf(sql: string): number {
    return this.#writer!.executor.graceMsOf(classify(sql));
  }

  /** Returns false, and stops, at the first write that has another result. */
  repeat(writes: Draft['steps']): boolean {
    return writes.every((step, at) => fingerprintOf(this.step(step, at)) === step.fingerprint);
  }

  end(how: 'keep' | 'undo'): void {
    this.#writer!.rehearsal.end(how);
  }

  discard(): void {
    this.#writer!.rehearsal.discard();
  }
}

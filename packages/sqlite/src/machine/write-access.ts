import { onceAborted } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import type { Store } from '../files/store.ts';
import { TIME_LIMITS } from '../limits.ts';
import { SqlProcess } from '../process/sql-process.ts';
import type { Writer } from '../sql/writer.ts';
import type { Log } from '../timing.ts';
import { ForeignLock } from './foreign-lock.ts';

/** A rehearsal stays open after its turn, until a turn for a write discards it. */
type Purpose = 'rehearsal' | 'write';

/** SQLite allows one writer. This gives turns to the log, rehearsals and work on the files. */
export class WriteAccess {
  readonly process: SqlProcess;
  readonly foreignLock: ForeignLock;
  /** True while the child process has an open rehearsal. */
  isProcessRehearsing = false;
  readonly #writer: Writer;
  /** The first is running. */
  readonly #turns: { readonly purpose: Purpose; readonly start: () => void }[] = [];
  #stopListening: (() => void) | undefined;
  #failure: ClusterError | undefined;

  constructor(store: Store, writer: Writer, log: Log) {
    this.process = new SqlProcess(store, log);
    this.foreignLock = new ForeignLock(store.files.path, log);
    this.#writer = writer;
    store.writing.exec(`PRAGMA busy_timeout = ${TIME_LIMITS.lockedBlockMs}`);
  }

  /** True if the writer may be used at once, without a turn. */
  get isFree(): boolean {
    return this.#turns.length === 0 && !this.isProcessRehearsing;
  }

  /** True if a turn that may change or pin the file runs or waits. */
  get isWriting(): boolean {
    return this.#turns.some(({ purpose }) => purpose === 'write');
  }

  /** Starts at once if no other turn runs. */
  async take<T>(purpose: Purpose, work: () => T | Promise<T>): Promise<T> {
    const started = new Promise<void>((start) => this.#turns.push({ purpose, start }));
    try {
      if (this.#turns.length > 1) await started;
      if (purpose === 'write' && this.isProcessRehearsing) await this.discardRehearsal();
      this.checkOpen();
      if (purpose === 'write') this.#writer.rehearsal.discard();
      return await work();
    } finally {
      this.#turns.shift();
      this.#turns[0]?.start();
    }
  }

  /** Repeats `attempt` while another program has locked the file. Call it during a turn. */
  patiently<T>(attempt: () => T | Promise<T>): Promise<T> {
    return this.foreignLock.outlast(() => {
      this.checkOpen();
      return attempt();
    });
  }

  async discardRehearsal(): Promise<void> {
    if (this.#failure === undefined) this.#writer.rehearsal.discard();
    if (!this.isProcessRehearsing) return;
    await this.process.call('discard').catch(() => this.process.end());
    this.isProcessRehearsing = false;
  }

  checkOpen(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** The node waits for a commit or a flush before it closes the database. */
  closeOn(signal: AbortSignal): void {
    this.#stopListening ??= onceAborted(signal, () => void this.close());
  }

  /** Ends the running turn, and refuses all others. */
  close(): Promise<void> {
    this.#stopListening?.();
    this.#failure ??= new ClusterError('STOPPED', 'the replica has closed its file');
    return this.process.close(this.#failure);
  }
}

import { fstatSync, statfsSync, statSync } from 'node:fs';
import { StateDamaged } from '@bellwether/cluster';
import { FILE_LIMITS } from '../limits.ts';
import { openConnection, type Connection } from '../sql/connection.ts';
import { Checkpointer } from './checkpointer.ts';
import { FileSet } from './file-set.ts';
import { removeScratchFiles } from './journals.ts';
import { Pin } from './pin.ts';
import { ReadAhead } from './read-ahead.ts';
import { Snapshot } from './snapshot.ts';
import { checkpointThread, withThread } from './sql-thread.ts';
import { Verifier } from './verifier.ts';
import { vacuum } from './vacuum.ts';

/** Commits are not flushed, but a power cut leaves a prefix of them. */
const SETTINGS = 'PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0';

/** An open database file: its connections, its checkpoints and its snapshots. */
export class Store {
  readonly writing: Connection;
  /** Sees only what has been committed. */
  readonly reading: Connection;
  readonly files: FileSet;
  readonly verifier: Verifier;
  readonly #checkpointer: Checkpointer;
  readonly #readAhead: ReadAhead;
  readonly #snapshots = new Set<Snapshot>();
  /** Set while writes pause for a checkpoint or a rewrite. */
  #pause: Promise<void> | undefined;
  /** Snapshots that begin when the pause ends, before the next commit. */
  readonly #deferred: (() => void)[] = [];
  #failure: unknown;

  private constructor(writing: Connection, reading: Connection, files: FileSet) {
    this.writing = writing;
    this.reading = reading;
    this.files = files;
    this.#readAhead = new ReadAhead(files.wal);
    this.verifier = new Verifier(files.path);
    this.#checkpointer = new Checkpointer(files, (error) => {
      // The WAL keeps what could not be copied, so the next checkpoint can try again.
      if (!isTemporary(error)) this.fail(error);
    });
  }

  /** Opens or creates the database. @throws StateDamaged; system errors */
  static async open(path: string): Promise<Store> {
    await FileSet.create(path);
    await removeScratchFiles(path);
    const walBytes = statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0;
    if (walBytes <= FILE_LIMITS.walKeptBytes) return Store.#connect(path);
    // The first connection after a crash reads the whole WAL. Checkpoints then shrink it in steps.
    return withThread(path, 'write', async (first) => {
      await first.exec('PRAGMA user_version');
      return Store.#connect(path);
    });
  }

  static async #connect(path: string): Promise<Store> {
    const writing = openConnection(path);
    let reading: Connection | undefined;
    try {
      const mode = writing.query('PRAGMA journal_mode = WAL')[0]![0];
      if (mode !== 'wal') throw new Error(`${path} cannot use a WAL: use a local file system`);
      writing.exec(`${SETTINGS}; SELECT count(*) FROM sqlite_schema`);
      const pageBytes = Number(writing.query('PRAGMA page_size')[0]![0]);
      reading = openConnection(path, { readOnly: true });
      return new Store(writing, reading, await FileSet.open(path, pageBytes));
    } catch (error) {
      reading?.close();
      writing.close();
      throw error;
    }
  }

  /** Records a failure outside a write, for `checkHealth` to throw. */
  fail(error: unknown): void {
    this.#failure ??= error;
  }

  checkHealth(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** @returns a promise if writes must pause until it resolves */
  afterCommit(): Promise<void> | undefined {
    const { frames } = this.files.position();
    const walBytes = frames * this.files.pageBytes;
    this.#readAhead.onWritten(walBytes);
    if (this.#snapshots.size > 0) this.#limitSnapshots(walBytes);
    if (this.#snapshots.size > 0) {
      this.#checkpointer.afterPinnedCommit(frames);
      return undefined;
    }
    const checkpoint = this.#checkpointer.afterCommit(frames);
    return checkpoint && this.#pauseFor(checkpoint);
  }

  /** The pages of the last commit, and the size of the file, which lacks what is in the WAL. */
  space(): { usedBytes: number; freeBytes: number; fileBytes: number } {
    const bytesOf = (pragma: string): number =>
      Number(this.reading.query(`PRAGMA ${pragma}`)[0]![0]) * this.files.pageBytes;
    const freeBytes = bytesOf('freelist_count');
    const fileBytes = fstatSync(this.files.database.fd).size;
    return { usedBytes: bytesOf('page_count') - freeBytes, freeBytes, fileBytes };
  }

  /** @throws ENOSPC */
  checkRoomFor(bytes: number): void {
    const { bavail, bsize } = statfsSync(this.files.path);
    if (bavail * bsize > bytes) return;
    const message = `the disk of ${this.files.path} needs ${bytes} bytes of free space`;
    throw Object.assign(new Error(message), { code: 'ENOSPC' });
  }

  /** Rewrites the file without its free space. Nothing may write meanwhile. */
  vacuum(): Promise<void> {
    const { path } = this.files;
    const rewrite = async (): Promise<void> => {
      await this.#checkpointer.close();
      this.files.checkIdentity();
      await withThread(path, 'write', (connection) => vacuum(connection, path));
      // The compactor repeats this step.
      await this.#shrink().catch(() => undefined);
    };
    return this.#pauseFor(rewrite());
  }

  /** Empties the WAL and truncates the file, unless they are read. Nothing may write meanwhile. */
  shrink(): Promise<void> {
    return this.#pauseFor(this.#shrink());
  }

  async #shrink(): Promise<void> {
    if (this.#snapshots.size > 0) return;
    await this.#checkpointer.close();
    this.files.checkIdentity();
    try {
      await emptyWal(this.files.path);
    } catch (error) {
      if (!isTemporary(error)) throw error;
      // The checkpoint needs room on a disk that the WAL may have filled.
      this.writing.exec('BEGIN IMMEDIATE');
      try {
        this.files.trimWal();
      } finally {
        this.writing.exec('ROLLBACK');
      }
      await emptyWal(this.files.path);
    }
  }

  #pauseFor(work: Promise<void>): Promise<void> {
    this.#pause = work.finally(() => {
      this.#pause = undefined;
      for (const begin of this.#deferred.splice(0)) begin();
    });
    return this.#pause;
  }

  /** Pins the state of the last commit. The WAL grows until `endSnapshot`. */
  beginSnapshot(): Promise<Snapshot> {
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        try {
          const snapshot = new Snapshot(this.files, this.#pin());
          this.#snapshots.add(snapshot);
          resolve(snapshot);
        } catch (error) {
          reject(error);
        }
      };
      if (this.#pause === undefined) begin();
      else this.#deferred.push(begin);
    });
  }

  endSnapshot(snapshot: Snapshot, why = 'it is no longer needed'): void {
    this.#snapshots.delete(snapshot);
    snapshot.end(new Error(`the snapshot of ${this.files.path} was abandoned: ${why}`));
  }

  /** Discards an open transaction. */
  async close(): Promise<void> {
    await Promise.allSettled([this.#pause, this.verifier.close()]);
    for (const snapshot of this.#snapshots) this.endSnapshot(snapshot, 'the database was closed');
    await this.#checkpointer.close();
    try {
      if (this.writing.inTransaction) this.writing.exec('ROLLBACK');
      this.files.checkIdentity();
      // Otherwise the last connection would do this work on the event loop.
      if (this.files.position().frames > 0) await emptyWal(this.files.path);
    } catch {
      // The WAL stays, and the next start finds whatever is wrong.
    }
    this.reading.close();
    this.writing.close();
    await this.files.close();
  }

  /** No connection can be opened to lost files. They are read as they are, and take no commit. */
  #pin(): Pin | undefined {
    const { lostPath, path } = this.files;
    if (lostPath !== undefined) {
      this.fail(new StateDamaged(`${lostPath} has been deleted or replaced`));
      return undefined;
    }
    this.checkHealth();
    this.files.checkIdentity();
    return new Pin(path);
  }

  #limitSnapshots(walBytes: number): void {
    for (const snapshot of this.#snapshots) {
      if (walBytes <= Math.max(FILE_LIMITS.pinnedWalBytesMax, snapshot.bytes)) continue;
      this.endSnapshot(snapshot, `it was read so slowly that the WAL grew to ${walBytes} bytes`);
    }
  }
}

function emptyWal(file: string): Promise<unknown> {
  const script = `PRAGMA busy_timeout = ${FILE_LIMITS.checkpointBusyMs};
    PRAGMA wal_checkpoint(TRUNCATE)`;
  return checkpointThread.run({ file, script });
}

/** A full disk, or a lock of another program. */
function isTemporary(error: unknown): boolean {
  return /^(?:ENOSPC|EDQUOT|SQLITE_BUSY)/.test(String((error as { code?: unknown }).code));
}

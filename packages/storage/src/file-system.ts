/**
 * The file system as the log uses it. Tests and the simulator inject a faulty one. The blocking
 * methods are used only at startup, for snapshots and when segments change. The write path uses
 * only `writeThrough`. System errors are thrown unchanged (with `code`, e.g. ENOSPC).
 */
export interface FileSystem {
  /**
   * Creates the directory and its parents, unless they exist. Each is durable only after
   * syncDirectory of its parent.
   */
  makeDirectory(path: string): void;
  /** The sorted names in the directory; empty if it does not exist. */
  list(path: string): string[];
  /** The file that has this name; undefined if there is none. */
  identify(path: string): FileId | undefined;
  open(path: string, mode: OpenMode): File;
  /** Replaces `to` if it exists. Durable only after syncDirectory. */
  rename(from: string, to: string): void;
  remove(path: string): void;
  /**
   * Makes creations, renames and removals in the directory durable, if the system supports that.
   */
  syncDirectory(path: string): void;
  /**
   * Locks the directory until the returned function is called or the process exits. Throws
   * StorageError `locked` if it is already locked.
   */
  lock(directory: string): () => void;
}

/** Compared with `===`. It survives a rename, and is not reused while the file is open. */
export type FileId = string | object;

/** 'create' creates an empty file, or truncates an existing one. */
export type OpenMode = 'read' | 'readWrite' | 'create';

export interface File {
  size(): number;
  /** Fills `buffer` from `position`; returns the bytes read, fewer only at the end of the file. */
  read(buffer: Uint8Array, position: number): number;
  /**
   * Reads without blocking, and from the device rather than the page cache where the system can.
   * `buffer` and `position` should be aligned to pages. Absent where `read` does not block.
   */
  readUncached?(buffer: Uint8Array, position: number, onRead: OnRead): void;
  /** Writes all of `bytes` at `position`, without flushing. */
  write(bytes: Uint8Array, position: number): void;
  /**
   * Writes all of `bytes` at `position` and makes them durable, without blocking. `bytes` must not
   * change until `onDone`. At most one call per file may be in progress.
   */
  writeThrough(bytes: Uint8Array, position: number, onDone: OnDone): void;
  /** Sets the size; new bytes are zero. */
  truncate(size: number): void;
  /** Makes everything written to this file durable; blocks. */
  sync(): void;
  /** The same without blocking. */
  syncLater(onDone: OnDone): void;
  close(): void;
}

/** `count` is 0 at the end of the file. */
export type OnRead = (error: Error | undefined, count: number) => void;

export type OnDone = (error: Error | undefined) => void;

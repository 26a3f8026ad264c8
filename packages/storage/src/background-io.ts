import { fdatasync, fsync, write } from 'node:fs';
import type { OnDone } from './file-system.ts';

/** One write of a log. */
export interface DurableWrite {
  readonly descriptor: number;
  /** Must not change until the write is done. */
  readonly bytes: Uint8Array;
  readonly position: number;
  /** False if the descriptor was opened with O_DSYNC; otherwise `fdatasync` follows the write. */
  readonly needsFlush: boolean;
}

/** Runs the system calls that wait for the disk off the caller's thread. Errors have a `code`. */
export interface BackgroundIo {
  /** Writes all of the bytes and makes them durable. */
  write(request: DurableWrite, onDone: OnDone): void;
  /** Calls `fsync`. However long that takes, it does not delay a `write`. */
  flush(descriptor: number, onDone: OnDone): void;
}

/** libuv's thread pool, which all threads of a process share. */
export const THREAD_POOL: BackgroundIo = {
  write: (request, onDone) => writeFrom(0, request, onDone),
  flush: (descriptor, onDone) => fsync(descriptor, (error) => onDone(error ?? undefined)),
};

/** The system may write fewer bytes than requested. */
function writeFrom(from: number, request: DurableWrite, onDone: OnDone): void {
  const { descriptor, bytes, position } = request;
  write(descriptor, bytes, from, bytes.length - from, position + from, (error, count) => {
    if (error !== null) onDone(error);
    else if (from + count < bytes.length) writeFrom(from + count, request, onDone);
    else if (request.needsFlush) fdatasync(descriptor, (failure) => onDone(failure ?? undefined));
    else onDone(undefined);
  });
}

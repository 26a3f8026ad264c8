import { closedError } from '../errors.ts';
import type { File, FileId, OnDone } from '../file-system.ts';
import type { WriteGate } from './write-gate.ts';

/** A file that is kept open, so that its content outlives its name. */
export class HeldFile {
  readonly path: string;
  #id: FileId;
  #file: File;
  /** The holder, and each open handle. */
  #users = 1;

  constructor(path: string, id: FileId, file: File) {
    this.path = path;
    this.#id = id;
    this.#file = file;
  }

  get id(): FileId {
    return this.#id;
  }

  /** Moves all handles to a file with the same content. No write may be in flight. */
  continueIn(id: FileId, file: File): void {
    this.#file.close();
    this.#id = id;
    this.#file = file;
  }

  /** Returns a handle that follows `continueIn`, and keeps the file open until it is closed. */
  share(gate: WriteGate): File {
    let isOpen = true;
    this.#users += 1;
    const writeThrough = (bytes: Uint8Array, position: number, onDone: OnDone): void => {
      if (!isOpen) throw closedError(this.path);
      this.#file.writeThrough(bytes, position, onDone);
    };
    return {
      size: () => this.#file.size(),
      read: (buffer, position) => this.#file.read(buffer, position),
      write: (bytes, position) => this.#file.write(bytes, position),
      writeThrough: (bytes, position, onDone) =>
        gate.pass((onWritten) => writeThrough(bytes, position, onWritten), onDone),
      truncate: (size) => this.#file.truncate(size),
      sync: () => this.#file.sync(),
      syncLater: (onDone) => this.#file.syncLater(onDone),
      close: () => {
        if (isOpen) this.release();
        isOpen = false;
      },
    };
  }

  release(): void {
    this.#users -= 1;
    if (this.#users === 0) this.#file.close();
  }
}

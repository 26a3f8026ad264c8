import { createWriteStream, fstatSync, mkdirSync, openSync, renameSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Writable } from 'node:stream';
import {
  copyOwner,
  followLinks,
  isOpenAs,
  PRIVATE_DIRECTORY,
  PRIVATE_FILE,
} from '@bellwether/storage';
import { isStillAt, onReopenLogs } from '../../common/log/reopen.ts';

export interface AuditFileOptions {
  readonly file: string;
  /** A file of this size is rotated. */
  readonly fileBytesMax: number;
  /** The number of rotated files to keep, at least 1. `file.1` is the newest. */
  readonly filesKept: number;
}

/** The limit of buffered output. Further lines are dropped, and the loss is logged. */
const UNWRITTEN_BYTES_MAX = 64 * 1024 * 1024;
/** The retry interval for a file that cannot be written. */
const RETRY_MS = 10_000;

/** An append-only text file with rotation. Writers never wait for the disk. */
export class AuditFile {
  readonly #options: AuditFileOptions;
  readonly #onError: (message: string, error?: unknown) => void;
  readonly #leaveReopening: () => void;
  #stream: Writable | undefined;
  #fd = -1;
  /** The regular file behind any links; undefined for a pipe or a device, which is not rotated. */
  #file: string | undefined;
  #bytes = 0;
  /** The mode of the previous file, so that an operator's chmod survives a rotation. */
  #mode: number = PRIVATE_FILE.mode;
  #lost = 0;
  #triedMs = 0;

  /**
   * @param onError called once for each reason why lines are lost
   * @throws the system's error when the file cannot be opened
   */
  constructor(options: AuditFileOptions, onError: (message: string, error?: unknown) => void) {
    this.#options = options;
    this.#onError = onError;
    this.#open();
    this.#leaveReopening = onReopenLogs(() => this.#followMove());
  }

  write(line: string): void {
    const stream = this.#stream ?? this.#reopen();
    if (stream === undefined || stream.writableLength > UNWRITTEN_BYTES_MAX) return this.#lose();
    if (this.#lost > 0) this.#onError(`${this.#lost} lines of the audit log were lost`);
    this.#lost = 0;
    stream.write(line);
    this.#bytes += Buffer.byteLength(line);
    if (this.#file !== undefined && this.#bytes >= this.#options.fileBytesMax)
      this.#rotate(this.#file);
  }

  /** Resolves when all is written. */
  close(): Promise<void> {
    this.#leaveReopening();
    const stream = this.#stream;
    this.#stream = undefined;
    return new Promise((resolve) => {
      if (stream === undefined) resolve();
      else if (isStandard(stream)) stream.write('', () => resolve());
      else stream.end(() => resolve());
    });
  }

  #lose(): void {
    if (this.#lost === 0) this.#onError('the audit log is dropping lines');
    this.#lost++;
  }

  #open(): Writable {
    const { file } = this.#options;
    // Under systemd, /dev/stdout is a socket, which cannot be opened by its path.
    const standard = [process.stdout, process.stderr].find(({ fd }) => isOpenAs(file, fd));
    const stream = standard ?? this.#openFile(file);
    stream.on('error', (error) => {
      if (this.#stream === stream) this.#stream = undefined;
      this.#triedMs = performance.now();
      this.#onError('the audit log cannot be written', error);
    });
    this.#stream = stream;
    return stream;
  }

  #openFile(file: string): Writable {
    mkdirSync(dirname(file), { ...PRIVATE_DIRECTORY, recursive: true });
    const fd = openSync(file, 'a', this.#mode);
    const stats = fstatSync(fd);
    this.#fd = fd;
    this.#bytes = stats.size;
    this.#mode = stats.mode & 0o777;
    this.#file = stats.isFile() ? followLinks(file) : undefined;
    return createWriteStream(file, { fd });
  }

  #reopen(): Writable | undefined {
    const nowMs = performance.now();
    if (nowMs - this.#triedMs < RETRY_MS) return undefined;
    this.#triedMs = nowMs;
    try {
      return this.#open();
    } catch {
      return undefined;
    }
  }

  /** Another program may have moved or truncated the file. After a failure, the old one is used. */
  #followMove(): boolean {
    if (this.#file === undefined) return true;
    const previous = this.#stream;
    try {
      if (previous !== undefined && isStillAt(this.#options.file, this.#fd)) {
        this.#bytes = fstatSync(this.#fd).size + previous.writableLength;
        return true;
      }
      this.#open();
      previous?.end();
      return true;
    } catch (error) {
      this.#onError('the audit log cannot be reopened', error);
      return false;
    }
  }

  /** Pending writes still reach the old file: it stays open under its new name. */
  #rotate(file: string): void {
    const { filesKept } = this.#options;
    try {
      for (let number = filesKept - 1; number >= 1; number--) {
        moveIfThere(`${file}.${number}`, `${file}.${number + 1}`);
      }
      renameSync(file, `${file}.1`);
      this.#stream?.end();
      this.#open();
      copyOwner(`${file}.1`, file);
    } catch (error) {
      this.#onError('the audit log cannot be rotated', error);
      // Avoids a retry on every line.
      this.#bytes = 0;
    }
  }
}

const isStandard = (stream: Writable): boolean =>
  stream === process.stdout || stream === process.stderr;

function moveIfThere(from: string, to: string): void {
  try {
    renameSync(from, to);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

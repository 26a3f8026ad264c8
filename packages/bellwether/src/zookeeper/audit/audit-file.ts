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

export interface AuditFileOptions {
  readonly file: string;
  /** A file that has become this long is put aside. */
  readonly fileBytesMax: number;
  /** Files that are kept besides the one that is written, at least 1: `file.1` is the newest. */
  readonly filesKept: number;
}

/** Lines that the disk has not taken; more are lost, and said to be. */
const UNWRITTEN_BYTES_MAX = 64 * 1024 * 1024;
/** A file that can't be written is tried again after this. */
const RETRY_MS = 10_000;

/** A file that grows line by line, and is put aside when it is long. Nobody waits for the disk. */
export class AuditFile {
  readonly #options: AuditFileOptions;
  readonly #onTrouble: (message: string, error?: unknown) => void;
  #stream: Writable | undefined;
  /** The regular file behind any links; undefined for a pipe or a device, which is not rotated. */
  #file: string | undefined;
  #bytes = 0;
  /** Of the previous file, so that a mode which an operator has set survives a rotation. */
  #mode: number = PRIVATE_FILE.mode;
  #lost = 0;
  #triedMs = 0;

  /**
   * @param onTrouble told once of each reason for which lines are lost
   * @throws the system's error when the file can't be opened
   */
  constructor(options: AuditFileOptions, onTrouble: (message: string, error?: unknown) => void) {
    this.#options = options;
    this.#onTrouble = onTrouble;
    this.#open();
  }

  write(line: string): void {
    const stream = this.#stream ?? this.#reopen();
    if (stream === undefined || stream.writableLength > UNWRITTEN_BYTES_MAX) return this.#lose();
    if (this.#lost > 0) this.#onTrouble(`${this.#lost} lines of the audit log were lost`);
    this.#lost = 0;
    stream.write(line);
    this.#bytes += Buffer.byteLength(line);
    if (this.#file !== undefined && this.#bytes >= this.#options.fileBytesMax)
      this.#putAside(this.#file);
  }

  /** Resolves when all is written. */
  close(): Promise<void> {
    const stream = this.#stream;
    this.#stream = undefined;
    return new Promise((resolve) => {
      if (stream === undefined) resolve();
      else if (isStandard(stream)) stream.write('', () => resolve());
      else stream.end(() => resolve());
    });
  }

  #lose(): void {
    if (this.#lost === 0) this.#onTrouble('the audit log takes no lines');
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
      this.#onTrouble('the audit log can’t be written', error);
    });
    this.#stream = stream;
    return stream;
  }

  #openFile(file: string): Writable {
    mkdirSync(dirname(file), { ...PRIVATE_DIRECTORY, recursive: true });
    const fd = openSync(file, 'a', this.#mode);
    const stats = fstatSync(fd);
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

  /** What is still under way to the old file gets there: it is open, whatever its name. */
  #putAside(file: string): void {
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
      this.#onTrouble('the audit log can’t be put aside', error);
      // Not for each line again.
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

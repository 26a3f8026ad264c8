/*
 * The file `table` has the operations that build the tree, in frames: the length and the CRC-32 of
 * a list of operations, a byte that is 1 if it ends a checkpoint, and the list. The checksum covers
 * that byte too. Whatever follows the last checkpoint is ignored.
 */
import * as fs from 'node:fs';
import { type FileHandle, open, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { StateDamaged } from '@bellwether/cluster';
import { flushDirectory, PRIVATE_FILE } from '@bellwether/cluster/internal';
import { unlessGone } from '../errors.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import { decode, encode, inLists, type Operation } from './operations.ts';

const HEAD_BYTES = 8;

const tablePath = (directory: string): string => join(directory, 'table');

/** The lists of all complete checkpoints, each with the offset of its end. */
export function* readTable(directory: string): Generator<readonly [Operation[], number]> {
  const descriptor = unlessGone(() => fs.openSync(tablePath(directory), 'r'));
  if (descriptor === undefined) return;
  try {
    let length = 0;
    for (const [body, end] of framesOf(descriptor, fs.fstatSync(descriptor).size))
      if (body[0] === 1) length = end;
    for (const [body, end] of framesOf(descriptor, length)) yield [decode(body.subarray(1)), end];
  } finally {
    fs.closeSync(descriptor);
  }
}

function* framesOf(descriptor: number, size: number): Generator<readonly [Buffer, number]> {
  const head = Buffer.alloc(HEAD_BYTES);
  for (let at = 0; fs.readSync(descriptor, head, 0, HEAD_BYTES, at) === HEAD_BYTES;) {
    const length = head.readUInt32LE(0);
    if (length === 0 || at + HEAD_BYTES + length > size) return;
    const body = Buffer.alloc(length);
    fs.readSync(descriptor, body, 0, length, at + HEAD_BYTES);
    if (crc32(body) !== head.readUInt32LE(4)) return;
    yield [body, (at += HEAD_BYTES + length)];
  }
}

/** One call at a time. After an error, the same checkpoint may be written again. */
export class TableFile {
  readonly #directory: string;
  #file: FileHandle;
  #length: number;
  #compactLength: number;

  private constructor(directory: string, file: FileHandle, length: number) {
    this.#directory = directory;
    this.#file = file;
    this.#length = length;
    this.#compactLength = 0;
  }

  /** @param length the end of its last checkpoint */
  static async open(directory: string, length: number): Promise<TableFile> {
    const { O_RDWR, O_CREAT } = fs.constants;
    const file = await open(tablePath(directory), O_RDWR | O_CREAT, PRIVATE_FILE.mode);
    if (length === 0) await flushDirectory(directory);
    return new TableFile(directory, file, length);
  }

  get isLong(): boolean {
    return this.#length > 2 * this.#compactLength + FOLDER_LIMITS.tableGrowthBytesMin;
  }

  get isLost(): boolean {
    const found = unlessGone(() => fs.statSync(tablePath(this.#directory)));
    return found?.ino !== fs.fstatSync(this.#file.fd).ino;
  }

  async append(operations: Iterable<Operation>): Promise<void> {
    await this.#file.truncate(this.#length);
    this.#length = await writeCheckpoint(this.#file, this.#length, operations);
  }

  async replace(operations: Iterable<Operation>): Promise<void> {
    const path = `${tablePath(this.#directory)}.new`;
    const directory = await open(this.#directory);
    let file: FileHandle | undefined;
    try {
      file = await open(path, 'w+', PRIVATE_FILE.mode);
      const length = await writeCheckpoint(file, 0, operations);
      await rename(path, tablePath(this.#directory));
      [this.#file, file] = [file, this.#file];
      this.#length = this.#compactLength = length;
      // The checkpoint cannot be repeated, and may not survive a power cut.
      await directory.sync().catch((cause: Error) => {
        throw new StateDamaged(`${this.#directory} cannot be flushed: ${cause.message}`);
      });
    } finally {
      await directory.close();
      await file?.close();
      await rm(path, { force: true });
    }
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/** The last operation is a `position`. Returns the new length. */
async function writeCheckpoint(file: FileHandle, at: number, operations: Iterable<Operation>) {
  for (const list of inLists(operations, FOLDER_LIMITS.chunkBytes)) {
    const isLast = list.at(-1)!.type === 'position';
    const frame = Buffer.concat([Buffer.alloc(HEAD_BYTES + 1, Number(isLast)), encode(list)]);
    frame.writeUInt32LE(frame.length - HEAD_BYTES, 0);
    frame.writeUInt32LE(crc32(frame.subarray(HEAD_BYTES)), 4);
    for (let done = 0; done < frame.length;)
      done += (await file.write(frame, done, frame.length - done, at + done)).bytesWritten;
    at += frame.length;
  }
  await file.datasync();
  return at;
}

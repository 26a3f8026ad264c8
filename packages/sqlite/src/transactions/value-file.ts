/* Keeps the parameters of a large transaction on disk, so that its size does not depend on memory. */
import { randomUUID } from 'node:crypto';
import { close, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import type { SqlValue } from '../types.ts';

type Values = readonly SqlValue[];

/** The values of consecutive statements, which are written and read together. */
export interface Block {
  offset: number;
  length: number;
}

const BLOCK_BYTES = 1024 * 1024;

/** The file has no name, so nothing is left of it after a crash. */
export class ValueFile {
  readonly #directory: string;
  #descriptor: number | undefined;
  #open = { block: { offset: 0, length: 0 }, lists: [] as Values[], bytes: 0 };
  #lastRead: { readonly block: Block; readonly lists: Values[] } | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Returns the arguments for `read`. @throws system errors */
  add(values: Values, bytes: number): [block: Block, at: number] {
    if (this.#open.bytes >= BLOCK_BYTES) this.#writeBlock();
    this.#open.bytes += bytes;
    return [this.#open.block, this.#open.lists.push(values) - 1];
  }

  read(block: Block, at: number): Values {
    if (block === this.#open.block) return this.#open.lists[at]!;
    if (block !== this.#lastRead?.block) {
      const bytes = Buffer.allocUnsafe(block.length);
      const length = readSync(this.#descriptor!, bytes, 0, block.length, block.offset);
      this.#lastRead = { block, lists: deserialize(bytes.subarray(0, length)) as Values[] };
    }
    return this.#lastRead.lists[at]!;
  }

  /** Freeing a large file takes time, so it happens in the background. */
  close(): void {
    if (this.#descriptor !== undefined) close(this.#descriptor, () => undefined);
    this.#descriptor = this.#lastRead = undefined;
  }

  #writeBlock(): void {
    const { block, lists } = this.#open;
    if (this.#descriptor === undefined) {
      const path = join(this.#directory, `transaction-${randomUUID()}`);
      this.#descriptor = openSync(path, 'wx+', 0o600);
      unlinkSync(path);
    }
    const bytes = serialize(lists);
    writeFileSync(this.#descriptor, bytes);
    block.length = bytes.length;
    this.#open = { block: { offset: block.offset + block.length, length: 0 }, lists: [], bytes: 0 };
  }
}

/*
 * The contents of all files, in the slots of `blocks-N`. A slot is written once, and is free again
 * when no state refers to it. So a crash cannot damage a checkpoint, and a snapshot needs no copy.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { StateDamaged } from '@bellwether/cluster';
import { flushDirectory, PRIVATE_FILE } from '@bellwether/cluster/internal';
import { assert } from '../assert.ts';
import { codeOf } from '../errors.ts';
import { Scratch } from '../garbage.ts';
import { BLOCK_BYTES } from '../limits.ts';
import { writeAll } from '../local/files.ts';
import { checksumOfBlock } from './edit.ts';
import { type Blocks, checksumOf, type Entry, leavesOf, slotOf } from './entry.ts';

/** 256 MiB. Part of the format. */
const SEGMENT_SLOTS = 2 ** 16;
const NAME = /^blocks-(\d+)$/;
const RUN_MAX = 256;

const datasync = promisify(fs.fdatasync);

export class BlockFiles {
  /** Slots that have been taken since the last sweep, and those in use after it. */
  added = 0;
  kept = 0;
  readonly #directory: string;
  readonly #segments = new Map<number, number>();
  readonly #unflushed = new Set<number>();
  readonly #unwritten = new Map<number, Buffer>();
  readonly #scratch = new Scratch();
  #flushedNames = 0;
  /** One byte for each slot. Slot 0 is never used. */
  #used = Uint8Array.of(1);
  /** No slot before it is free. */
  #cursor = 1;

  constructor(directory: string, entries: Iterable<Entry>) {
    this.#directory = directory;
    for (const name of fs.readdirSync(directory)) {
      const number = NAME.exec(name)?.[1];
      if (number !== undefined) this.#segments.set(+number, fs.openSync(this.#path(+number), 'r+'));
    }
    this.#used = new Uint8Array((Math.max(0, ...this.#segments.keys()) + 1) * SEGMENT_SLOTS);
    this.#used = this.#mark([entries]);
  }

  get unwrittenBytes(): number {
    return this.#unwritten.size * BLOCK_BYTES;
  }

  get hasLostFiles(): boolean {
    return [...this.#segments.values()].some((descriptor) => fs.fstatSync(descriptor).nlink === 0);
  }

  add(block: Buffer): number {
    let slot = this.#used.indexOf(0, this.#cursor);
    if (slot < 0) {
      slot = this.#used.length;
      const used = new Uint8Array(slot + SEGMENT_SLOTS);
      used.set(this.#used);
      this.#used = used;
    }
    assert(slot > 0 && !this.#unwritten.has(slot), 'a slot is written once');
    this.#used[slot] = 1;
    this.#cursor = slot + 1;
    this.added += 1;
    this.#unwritten.set(slot, this.#scratch.copy(block));
    return slot;
  }

  /** Writes what was added. It may be called again after an error. */
  write(): void {
    const slots = [...this.#unwritten.keys()];
    for (let at = 0; at < slots.length;) {
      const first = slots[at]!;
      const run = slots.slice(at, (at += runLength(first, RUN_MAX, (next) => slots[at + next])));
      const segment = Math.floor(first / SEGMENT_SLOTS);
      const blocks = run.map((slot) => this.#unwritten.get(slot)!);
      const [descriptor, position] = [this.#create(segment), positionOf(first)];
      this.#unflushed.add(segment);
      const done = fs.writevSync(descriptor, blocks, position);
      // After a short write, the next one throws the cause.
      if (done < run.length * BLOCK_BYTES)
        writeAll(descriptor, Buffer.concat(blocks).subarray(done), position + done);
      for (const slot of run) this.#unwritten.delete(slot);
    }
    this.#scratch.clear();
  }

  /** As `Files.read`, without looking at checksums. @throws StateDamaged */
  read(entry: Entry, firstBlock: number, into: Buffer): void {
    const count = into.length / BLOCK_BYTES;
    const stored = (at: number): number | undefined => {
      const slot = slotOf(entry, firstBlock + at);
      return this.#unwritten.has(slot) ? undefined : slot;
    };
    for (let at = 0; at < count;) {
      const slot = slotOf(entry, firstBlock + at);
      const start = at * BLOCK_BYTES;
      const isStored = slot !== 0 && !this.#unwritten.has(slot);
      at += isStored ? runLength(slot, count - at, (next) => stored(at + next)) : 1;
      if (isStored) this.#readRun(slot, into, start, at * BLOCK_BYTES - start);
      else if (slot === 0) into.fill(0, start, start + BLOCK_BYTES);
      else this.#unwritten.get(slot)!.copy(into, start);
    }
  }

  /** @throws StateDamaged */
  check(entry: Entry, firstBlock: number, bytes: Buffer): void {
    for (let start = 0, block = firstBlock; start < bytes.length; start += BLOCK_BYTES, block++) {
      const slot = slotOf(entry, block);
      if (slot === 0) continue;
      if (checksumOfBlock(bytes.subarray(start, start + BLOCK_BYTES)) !== checksumOf(entry, block))
        throw this.#damage(slot, 'has a wrong checksum');
    }
  }

  /** @throws StateDamaged, since a later flush could succeed without what this one has lost */
  async flush(): Promise<void> {
    const [segments, count] = [[...this.#unflushed], this.#segments.size];
    this.#unflushed.clear();
    for (const segment of segments) {
      await datasync(this.#segments.get(segment)!).catch((cause: Error) => {
        throw new StateDamaged(`${this.#path(segment)} cannot be flushed: ${cause.message}`);
      });
    }
    if (count > this.#flushedNames) await flushDirectory(this.#directory);
    this.#flushedNames = count;
  }

  /** Returns a function that frees the slots to which none of these entries refers now. */
  findUnused(lists: Iterable<Iterable<Entry>>): () => void {
    const live = this.#mark(lists);
    const taken = this.#used.slice();
    this.added = 0;
    return () => {
      for (let slot = 0; slot < taken.length; slot++)
        if (taken[slot]! > live[slot]!) this.#used[slot] = 0;
      this.#cursor = 1;
      this.#shorten();
    };
  }

  close(): void {
    for (const descriptor of this.#segments.values()) fs.closeSync(descriptor);
    this.#segments.clear();
  }

  #mark(lists: Iterable<Iterable<Entry>>): Uint8Array<ArrayBuffer> {
    const live = new Uint8Array(this.#used.length);
    this.kept = 0;
    for (const entries of lists) {
      for (const entry of entries) {
        for (const leaf of leavesOf(entry)) this.#markLeaf(live, leaf ?? []);
      }
    }
    live[0] = 1;
    return live;
  }

  #markLeaf(live: Uint8Array, leaf: Blocks): void {
    for (let at = 0; at < leaf.length; at += 2) {
      if (leaf[at]! >= live.length) throw this.#damage(leaf[at]!, 'is missing');
      live[leaf[at]!] = 1;
    }
    this.kept += leaf.length / 2;
  }

  /** Returns the free ends of the files to the file system, but keeps room for the next writes. */
  #shorten(): void {
    const lowest = this.#used.indexOf(0);
    for (const [segment, descriptor] of this.#segments) {
      const slots = this.#used.subarray(segment * SEGMENT_SLOTS, (segment + 1) * SEGMENT_SLOTS);
      const room = Math.floor(lowest / SEGMENT_SLOTS) === segment ? SEGMENT_SLOTS / 4 : 0;
      const bytes = (slots.lastIndexOf(1) + 1 + room) * BLOCK_BYTES;
      if (bytes < fs.fstatSync(descriptor).size) fs.ftruncateSync(descriptor, bytes);
    }
  }

  #readRun(slot: number, into: Buffer, start: number, length: number): void {
    const descriptor = this.#segments.get(Math.floor(slot / SEGMENT_SLOTS));
    try {
      if (descriptor !== undefined) {
        if (fs.readSync(descriptor, into, start, length, positionOf(slot)) === length) return;
      }
    } catch (error) {
      throw codeOf(error) === 'EIO' ? this.#damage(slot, 'cannot be read') : error;
    }
    throw this.#damage(slot, 'is missing');
  }

  #create(segment: number): number {
    if (!this.#segments.has(segment)) {
      this.#segments.set(segment, fs.openSync(this.#path(segment), 'w+', PRIVATE_FILE.mode));
    }
    return this.#segments.get(segment)!;
  }

  #path(segment: number): string {
    return join(this.#directory, `blocks-${segment}`);
  }

  #damage(slot: number, what: string): StateDamaged {
    const path = this.#path(Math.floor(slot / SEGMENT_SLOTS));
    return new StateDamaged(`the block at ${positionOf(slot)} of ${path} ${what}`);
  }
}

const positionOf = (slot: number): number => (slot % SEGMENT_SLOTS) * BLOCK_BYTES;

/** The number of slots from `first` on that follow each other in one file. */
function runLength(first: number, max: number, slotAt: (at: number) => number | undefined): number {
  let length = 1;
  while (length < max && (first + length) % SEGMENT_SLOTS > 0 && slotAt(length) === first + length)
    length += 1;
  return length;
}

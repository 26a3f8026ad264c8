import { assert } from '../assert.ts';
import { FolderError } from '../errors.ts';
import { Scratch } from '../garbage.ts';
import { BLOCK_BYTES, FOLDER_LIMITS } from '../limits.ts';
import { edit, type EditableFiles } from '../state/edit.ts';
import { type Attributes, blocksIn, type Entry, isSame, slotOf } from '../state/entry.ts';
import type { Outcome } from '../state/folder-state.ts';
import { type Edit, encode, inLists, type Operation, sizeOf } from '../state/operations.ts';
import { type Store, StoreClosed } from '../state/store.ts';

/** It must not keep the command beyond its result. */
export type Propose = (command: Uint8Array) => Promise<Outcome>;

/** It is not known what the cluster has received. The caller begins again. */
export class Interrupted extends Error {}

const STORED = Buffer.allocUnsafe(FOLDER_LIMITS.chunkBytes + BLOCK_BYTES);

/**
 * The edits of one session on their way to the cluster, and the draft as it will be with them. Only
 * its own commands change the store meanwhile, and nothing may be added while `send` runs.
 */
export class Outbox implements EditableFiles {
  /** Since its creation. */
  sentBytes = 0;
  comparedBytes = 0;
  edits = 0;
  writes = 0;
  readonly #store: Store;
  readonly #propose: Propose;
  readonly #session: number;
  readonly #entries = new Map<string, Entry | undefined>();
  readonly #scratch = new Scratch();
  /** The slot -1 is the first of these. */
  #blocks: Buffer[] = [];
  #unsent: Operation[] = [];
  #unsentBytes = 0;
  /** By the edits that have not been sent. */
  #added = { entries: 0, bytes: 0 };
  #sequence = 0;
  #hasDraft = false;
  #isSending = false;

  constructor(store: Store, propose: Propose, session: number) {
    this.#store = store;
    this.#propose = propose;
    this.#session = session;
  }

  get hasDraft(): boolean {
    return this.#hasDraft;
  }

  get isFull(): boolean {
    return this.#unsentBytes >= FOLDER_LIMITS.unsentBytesMax;
  }

  get(path: string): Entry | undefined {
    if (this.#store.isClosed) throw new StoreClosed();
    return this.#entries.has(path) ? this.#entries.get(path) : this.#store.get(path);
  }

  /** The caller removes what is below a directory first. */
  set(path: string, entry: Entry | undefined): void {
    const old = this.get(path);
    this.#added.entries += Number(entry !== undefined) - Number(old !== undefined);
    this.#added.bytes += (entry?.size ?? 0) - (old?.size ?? 0);
    this.#entries.set(path, entry);
  }

  add(block: Buffer): readonly [number, number] {
    if (this.#scratch.has(block)) return [-this.#blocks.push(block), 0];
    this.#unsentBytes += BLOCK_BYTES;
    return [-this.#blocks.push(this.#scratch.copy(block)), 0];
  }

  read(entry: Entry, firstBlock: number, into: Buffer): void {
    const count = into.length / BLOCK_BYTES;
    const slotAt = (at: number): number => slotOf(entry, firstBlock + at);
    for (let at = 0; at < count;) {
      const start = at;
      while (at < count && slotAt(at) >= 0) at += 1;
      const part = into.subarray(start * BLOCK_BYTES, at * BLOCK_BYTES);
      if (at > start) this.#store.readUnchecked(entry, firstBlock + start, part);
      else this.#blocks[-slotAt(at) - 1]!.copy(into, at++ * BLOCK_BYTES);
    }
  }

  /** @throws FolderError */
  put(path: string, attributes: Attributes): void {
    const old = this.get(path);
    if (old !== undefined && isSame(old, attributes)) return;
    this.#checkLimits(old, attributes);
    this.#edit({ type: 'put', path, ...attributes });
  }

  resize(path: string, size: number): void {
    const { kind, mode, uid, gid, mtimeUs, target } = this.get(path)!;
    this.put(path, { kind, mode, uid, gid, mtimeUs, size, target });
  }

  copy(from: string, path: string): void {
    this.#edit({ type: 'copy', path, from });
  }

  remove(path: string): void {
    if (this.get(path) !== undefined) this.#edit({ type: 'remove', path });
  }

  /** True if the draft has these bytes. They are at most a chunk, and within the file. */
  has(path: string, offset: number, bytes: Buffer): boolean {
    return this.#stored(path, offset, bytes.length).equals(bytes);
  }

  write(path: string, offset: number, bytes: Buffer): void {
    if (bytes.length > 0)
      this.#edit({ type: 'write', path, offset, bytes: this.#scratch.copy(bytes) });
  }

  /** Sends those of these bytes that the draft does not have, block by block. */
  update(path: string, offset: number, bytes: Buffer): void {
    const stored = this.#stored(path, offset, bytes.length);
    if (stored.equals(bytes)) return;
    const send = (from: number, to: number): void =>
      this.write(path, offset + from, bytes.subarray(from, to));
    let from = 0;
    for (let at = 0, end = 0; at < bytes.length; at = end) {
      end = Math.min(bytes.length, blocksIn(offset + at + 1) * BLOCK_BYTES - offset);
      if (bytes.compare(stored, at, end, at, end) !== 0) continue;
      send(from, at);
      from = end;
    }
    send(from, bytes.length);
  }

  /**
   * Resolves when a majority and this replica's store have the edits.
   *
   * @param version given to publish the draft
   * @throws Interrupted
   */
  async send(version?: number): Promise<void> {
    if (version !== undefined) this.#unsent.push({ type: 'publish', version });
    const session = this.#session;
    this.#isSending = true;
    const outcomes = Array.from(inLists(this.#unsent, FOLDER_LIMITS.commandBytes), (list) => {
      const first = { type: 'continue', session, sequence: this.#sequence++ } as const;
      const command = encode([first, ...list], this.#scratch.take);
      this.sentBytes += command.length;
      return this.#propose(command);
    });
    this.#unsent = [];
    this.#blocks = [];
    this.#entries.clear();
    this.#unsentBytes = 0;
    this.#added = { entries: 0, bytes: 0 };
    const results = await Promise.all(outcomes)
      .finally(() => (this.#isSending = false))
      .catch((cause: Error) => {
        throw new Interrupted(cause.message, { cause });
      });
    this.#scratch.clear();
    if (!results.every((it) => it.isAccepted)) throw new Interrupted('a change was not accepted');
    if (version !== undefined) this.#hasDraft = false;
  }

  #stored(path: string, offset: number, length: number): Buffer {
    const skipped = offset % BLOCK_BYTES;
    const blocks = STORED.subarray(0, blocksIn(skipped + length) * BLOCK_BYTES);
    this.read(this.get(path)!, Math.floor(offset / BLOCK_BYTES), blocks);
    this.comparedBytes += length;
    return blocks.subarray(skipped, skipped + length);
  }

  #edit(change: Edit): void {
    assert(!this.#isSending, 'the draft changes only between two sends');
    edit(this, change);
    this.#unsent.push(change);
    this.#unsentBytes += sizeOf(change);
    this.#hasDraft = true;
    this.edits += 1;
    if (change.type === 'write') this.writes += 1;
  }

  /** Directories come before the removals of their round, and so have some room beyond the limit. */
  #checkLimits(old: Entry | undefined, { kind, size }: Attributes): void {
    const { tree } = this.#store;
    const { entriesMax, bytesMax } = FOLDER_LIMITS;
    const growth = size - (old?.size ?? 0);
    const remedy = 'remove some files, or leave them out with --exclude';
    const room = entriesMax * (kind === 'directory' ? 1.1 : 1) - tree.size - this.#added.entries;
    if (old === undefined && room <= 0)
      throw new FolderError(`the folders have over ${entriesMax} files and directories: ${remedy}`);
    if (growth > 0 && tree.bytes + this.#added.bytes + growth > bytesMax)
      throw new FolderError(`the files have over ${bytesMax / 2 ** 30} GiB together: ${remedy}`);
  }
}

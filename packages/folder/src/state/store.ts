import { StateDamaged } from '@bellwether/cluster';
import { assert } from '../assert.ts';
import { isShortage } from '../errors.ts';
import { limitGarbage, onBuffersUsed } from '../garbage.ts';
import { BLOCK_BYTES, FOLDER_LIMITS } from '../limits.ts';
import { pace } from '../pace.ts';
import { BlockFiles } from './block-files.ts';
import { checksumOfBlock } from './edit.ts';
import type { Entry } from './entry.ts';
import { FolderState } from './folder-state.ts';
import { decode, encode, inLists, type Operation } from './operations.ts';
import { readTable, TableFile } from './table-file.ts';
import { Tree } from './tree.ts';

/** The store has been closed, as for a repair. The caller starts again with the next one. */
export class StoreClosed extends Error {}

/**
 * One replica's own copy of the folders, which the program never touches. Changes reach the table
 * only at a checkpoint. After a crash, the log has the rest.
 */
export class Store extends FolderState {
  /** Found by any reader. The state machine reports it at its next command. */
  damage: StateDamaged | undefined;
  readonly #blocks: BlockFiles;
  readonly #table: TableFile;
  readonly #pins = new Set<readonly Entry[]>();
  /** Encoded lists of the operations since the last checkpoint, and those not yet in a list. */
  #unsaved: Buffer[] = [];
  #unwritten: Operation[] = [];
  #written: Tree['position'];
  #saved: Promise<unknown> = Promise.resolve();
  #isSaving = false;
  #failure: Error | undefined;
  #isClosed = false;

  private constructor(tree: Tree, blocks: BlockFiles, table: TableFile) {
    super(tree);
    this.#blocks = blocks;
    this.#table = table;
    this.#written = tree.position;
  }

  /** @throws StateDamaged; system errors */
  static async open(directory: string): Promise<Store> {
    const tree = new Tree();
    let length = 0;
    for (const [operations, end] of readTable(directory)) {
      for (const operation of operations) tree.replay(operation);
      length = end;
      await pace();
    }
    const table = await TableFile.open(directory, length);
    try {
      return new Store(tree, new BlockFiles(directory, tree.entries()), table);
    } catch (error) {
      await table.close();
      throw error;
    }
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get hasLostFiles(): boolean {
    return this.#table.isLost || this.#blocks.hasLostFiles;
  }

  get unwrittenBytes(): number {
    return this.#blocks.unwrittenBytes;
  }

  add(block: Buffer): readonly [number, number] {
    return [this.#blocks.add(block), checksumOfBlock(block)];
  }

  /** @throws StateDamaged, StoreClosed */
  read(entry: Entry, firstBlock: number, into: Buffer): void {
    this.readUnchecked(entry, firstBlock, into);
    this.#noting(() => this.#blocks.check(entry, firstBlock, into));
  }

  /** For a comparison, in which a damaged block only counts as changed. */
  readUnchecked(entry: Entry, firstBlock: number, into: Buffer): void {
    if (this.#isClosed) throw new StoreClosed();
    this.#noting(() => this.#blocks.read(entry, firstBlock, into));
  }

  /** Keeps the blocks of these entries until the result is called. */
  pin(entries: readonly Entry[]): () => void {
    this.#pins.add(entries);
    return () => this.#pins.delete(entries);
  }

  override apply(operation: Operation): readonly Operation[] {
    assert(!this.#isClosed, 'a closed store does not change');
    const operations = super.apply(operation);
    this.#unwritten.push(...operations);
    return operations;
  }

  /** Writes the blocks, without a flush. After a full disk, it may be called again. */
  write(): void {
    if (this.#failure !== undefined) throw this.#failure;
    const bytes = this.unwrittenBytes;
    this.#blocks.write();
    onBuffersUsed(bytes);
    if (bytes >= FOLDER_LIMITS.commandBytes) limitGarbage();
    if (this.#unwritten.length > 0) this.#unsaved.push(encode(this.#unwritten));
    this.#unwritten = [];
    this.#written = this.tree.position;
    if (this.#isSweepDue && !this.#isSaving) this.checkpoint().catch(() => undefined);
  }

  /** Makes what has been written survive a power cut. */
  checkpoint(): Promise<void> {
    this.#isSaving = true;
    const saved = this.#saved.then(() => this.#save());
    this.#saved = saved.catch((error: Error) => {
      if (!isShortage(error)) this.#failure ??= error;
    });
    return saved.finally(() => (this.#isSaving = false));
  }

  /** The state at the first `next`. Each chunk is a list of operations. */
  async *snapshot(): AsyncGenerator<Buffer> {
    const frozen = this.tree.freeze();
    const unpin = this.pin(frozen.entries);
    try {
      for (const list of inLists(this.withBytes(frozen.operations()), FOLDER_LIMITS.chunkBytes)) {
        yield encode(list);
        onBuffersUsed(FOLDER_LIMITS.chunkBytes);
        await pace();
      }
    } finally {
      unpin();
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#saved;
    this.#blocks.close();
    await this.#table.close();
  }

  get #isSweepDue(): boolean {
    const { added, kept } = this.#blocks;
    const { sweepBytesMin, sweepShare } = FOLDER_LIMITS;
    return added > Math.max(sweepBytesMin / BLOCK_BYTES, kept * sweepShare);
  }

  async #save(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const lists = [...this.#unsaved];
    const position = this.#written;
    // Otherwise the tree is ahead of what this checkpoint records.
    const isExact = this.#unwritten.length === 0 && position === this.tree.position;
    const whole = isExact && this.#table.isLong ? this.tree.freeze() : undefined;
    const isSweep = isExact && this.#isSweepDue;
    const free = isSweep && this.#blocks.findUnused([this.tree.entries(), ...this.#pins]);
    function* operations(): Generator<Operation> {
      for (const list of lists) yield* decode(list);
      yield { type: 'position', ...position };
    }
    assert(this.#blocks.unwrittenBytes === 0 || !isExact, 'a checkpoint has all its blocks');
    await this.#blocks.flush();
    await (whole ? this.#table.replace(whole.operations()) : this.#table.append(operations()));
    this.#unsaved = this.#unsaved.slice(lists.length);
    if (free) free();
  }

  #noting(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (error instanceof StateDamaged) this.damage ??= error;
      throw error;
    }
  }
}

/* The state machine without its disk, so that the simulator can run it with blocks in memory. */
import { assert } from '../assert.ts';
import { BLOCK_BYTES } from '../limits.ts';
import { edit, type EditableFiles } from './edit.ts';
import { type Entry, withAttributes, withBlocks } from './entry.ts';
import { decode, type Operation, type Position } from './operations.ts';
import type { Tree } from './tree.ts';

/** The replicas compare these, and so their states. */
export interface Outcome {
  /** False if another replica has taken over, or an earlier command is missing. */
  readonly isAccepted: boolean;
  readonly session: number;
  readonly digest: number;
}

export abstract class FolderState implements EditableFiles {
  readonly tree: Tree;

  constructor(tree: Tree) {
    this.tree = tree;
  }

  abstract add(block: Buffer): readonly [slot: number, checksum: number];

  abstract read(entry: Entry, firstBlock: number, into: Buffer): void;

  get(path: string): Entry | undefined {
    return this.tree.get(path);
  }

  set(path: string, entry: Entry | undefined): void {
    this.tree.set(path, entry);
  }

  /** @param command an encoded list of operations */
  execute(command: Uint8Array, index: number): Outcome {
    const { tree } = this;
    const { token } = tree.position;
    const operations = decode(command);
    const next = positionAfter(tree.position, operations[0], index);
    if (next !== undefined) for (const it of operations) if (it.type !== 'continue') this.apply(it);
    tree.position = { ...(next ?? tree.position), index };
    assert(tree.position.token >= token, 'the fencing token never falls');
    return { isAccepted: next !== undefined, session: tree.position.session, digest: tree.digest };
  }

  /** Returns operations that have the same effect, and no bytes. */
  apply(operation: Operation): readonly Operation[] {
    if (operation.type === 'blocks') throw new Error("the folder's data has misplaced blocks");
    if ('path' in operation) return edit(this, operation);
    this.tree.replay(operation);
    return operation.type === 'position' ? [] : [operation];
  }

  /** Turns the operations of a frozen tree into those of a snapshot. */
  *withBytes(operations: Iterable<Operation>): Generator<Operation> {
    let file: Entry | undefined;
    for (const operation of operations) {
      if (operation.type === 'put') file = withAttributes(undefined, operation);
      if (operation.type !== 'blocks') {
        yield operation;
        continue;
      }
      assert(file !== undefined, "a file's attributes precede its blocks");
      const { path, first, blocks } = operation;
      const bytes = Buffer.allocUnsafe((blocks.length / 2) * BLOCK_BYTES);
      const offset = first * BLOCK_BYTES;
      this.read(withBlocks(file, 0, blocks), 0, bytes);
      yield { type: 'write', path, offset, bytes: bytes.subarray(0, file.size - offset) };
    }
  }
}

/** Undefined if the command that begins with `first` must have no effect. */
function positionAfter(old: Position, first: Operation | undefined, index: number) {
  if (first?.type === 'begin' && first.token >= old.token)
    return { index, token: first.token, session: index, sequence: 0 };
  const isNext =
    first?.type === 'continue' && first.session === old.session && first.sequence === old.sequence;
  return isNext ? { ...old, sequence: old.sequence + 1 } : undefined;
}

import type { Session } from './session.ts';
import { SnapshotChunks } from './snapshot-chunks.ts';
import { SnapshotError } from './snapshot-error.ts';
import * as records from './snapshot-records.ts';
import type { ZnodeId } from './store/layout.ts';
import { NO_SLOT } from './store/slab.ts';
import { Tree, type ChangeObserver } from './tree.ts';
import { writeZnode } from './znode-record.ts';
import type { Znode } from './znode.ts';

const NO_TREE = new Tree();

/**
 * Writes a snapshot of the state at one index while later commands are being applied.
 *
 * Znodes are serialized in slices during a walk of the tree. A znode that is about to be changed or
 * deleted before its turn is serialized immediately. Each znode carries the number of the last
 * snapshot that included it, so it is written only once; znodes created in the meantime start with
 * that number. The buffered output grows with the changes between two slices, at most to the size
 * of the tree.
 */
export class SnapshotWriter implements ChangeObserver, Iterator<Uint8Array, undefined> {
  /** Cleared at the end, so that a finished writer does not keep a replaced tree in memory. */
  private tree: Tree;
  private readonly chunks: SnapshotChunks;
  /** The next znode of the walk. It advances before that znode can be deleted. */
  private cursor: ZnodeId;
  private readonly number: number;
  private readonly znodesTotal: number;
  private readonly sessionsTotal: number;
  /** The unwritten steps of the replacement in progress, in reverse order. */
  private readonly steps: Uint8Array[];
  private znodesWritten = 0;
  private state: 'running' | 'ended' | 'superseded' = 'running';

  constructor(
    tree: Tree,
    sessions: ReadonlyMap<number, Session>,
    steps: readonly Uint8Array[],
    index: number,
    chunkBytesMax: number,
  ) {
    this.tree = tree;
    this.steps = [...steps].reverse();
    this.chunks = new SnapshotChunks(chunkBytesMax);
    this.number = ++tree.snapshotNumber;
    this.znodesTotal = tree.znodes.size;
    this.sessionsTotal = sessions.size;
    this.cursor = tree.get('/')!.id;
    this.writeBeginning(sessions, index);
    tree.observer = this;
  }

  beforeChange(znode: Znode): void {
    if (znode.snapshotNumber !== this.number) this.write(znode);
    if (znode.id === this.cursor) this.pass(znode);
  }

  /**
   * Returns the next chunk, which may overwrite earlier ones. Throws SnapshotError `superseded`.
   */
  next(): IteratorResult<Uint8Array, undefined> {
    if (this.state === 'superseded') {
      throw new SnapshotError(
        'superseded',
        'the state was replaced, or another snapshot was started',
      );
    }
    while (!this.chunks.hasReady && this.state === 'running') this.writeNext();
    const chunk = this.chunks.next();
    return chunk === undefined ? { done: true, value: undefined } : { done: false, value: chunk };
  }

  /** Abandons the snapshot. */
  return(): IteratorResult<Uint8Array, undefined> {
    if (this.state === 'running') this.stop('ended');
    while (this.chunks.next() !== undefined);
    return { done: true, value: undefined };
  }

  /** Cancels the snapshot, so that `next` throws. */
  supersede(): void {
    if (this.state === 'running' || this.chunks.hasReady) this.stop('superseded');
  }

  private stop(state: 'ended' | 'superseded'): void {
    this.state = state;
    if (this.tree.observer === this) this.tree.observer = undefined;
    this.tree = NO_TREE;
    this.steps.length = 0;
  }

  private version(): number {
    const { plain, adopted, replaced } = records.SnapshotVersion;
    if (this.tree.zxidLead > 0 || this.steps.length > 0) return replaced;
    return this.tree.adopted.size > 0 ? adopted : plain;
  }

  private writeBeginning(sessions: ReadonlyMap<number, Session>, index: number): void {
    records.writeHeaderRecord(this.chunks.record, index, this.version());
    if (this.tree.zxidLead > 0) records.writeLeadRecord(this.chunks.record, this.tree.zxidLead);
    this.chunks.commit();
    for (const list of this.tree.acls.lists()) {
      records.writeAclRecord(this.chunks.record, list);
      this.chunks.commit();
    }
    for (const session of sessions.values()) {
      records.writeSessionRecord(this.chunks.record, session);
      this.chunks.commit();
    }
  }

  private writeNext(): void {
    if (this.cursor === NO_SLOT) this.writeStepOrEnd();
    else this.pass(this.tree.znodes.at(this.cursor));
  }

  private pass(znode: Znode): void {
    this.cursor = this.tree.znodes.links.after(znode, NO_SLOT);
    const isWritten = znode.snapshotNumber === this.number;
    if (!isWritten) this.write(znode);
  }

  private write(znode: Znode): void {
    znode.snapshotNumber = this.number;
    writeZnode(this.chunks, znode);
    this.znodesWritten++;
  }

  private writeStepOrEnd(): void {
    const step = this.steps.pop();
    if (step === undefined) return this.writeEnd();
    records.writeStepRecord(this.chunks.record, step);
    this.chunks.commit();
  }

  private writeEnd(): void {
    if (this.znodesWritten !== this.znodesTotal) {
      throw new Error(`the snapshot has ${this.znodesWritten} of ${this.znodesTotal} znodes`);
    }
    records.writeEndRecord(this.chunks.record, this.znodesTotal, this.sessionsTotal);
    this.chunks.commit();
    this.chunks.flush();
    this.stop('ended');
  }
}

/** Yields a copy of each chunk. */
export function copiesOf(lent: Iterator<Uint8Array>): Iterator<Uint8Array> {
  return {
    next() {
      const next = lent.next();
      return next.done === true ? next : { done: false, value: next.value.slice() };
    },
    return: () => lent.return?.() ?? { done: true, value: undefined },
  };
}

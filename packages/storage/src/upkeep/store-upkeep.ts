import type { LogIndex } from '@bellwether/raft';
import type { StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import type { LogMap } from '../log-map.ts';
import type { LogWriter } from '../log-writer.ts';
import type { Segment } from '../segment.ts';
import type { Owner } from '../segment-header.ts';
import type { SnapshotStore } from '../snapshot-store.ts';
import { checkSegment } from './file-checks.ts';
import type { ScrubTarget } from './scrubber.ts';
import type { Damage, LogUpkeep } from './upkeep.ts';

interface Parts {
  readonly fileSystem: FileSystem;
  readonly owner: Owner;
  readonly map: LogMap;
  readonly writer: LogWriter;
  readonly snapshots: SnapshotStore;
  readonly truncatePrefix: (index: LogIndex) => void;
}

/** Maintenance of a LogStore. A damaged segment is repaired by dropping the log up to its end. */
export class StoreUpkeep implements LogUpkeep {
  onDamage: LogUpkeep['onDamage'] = () => {};
  onSharedDamage: LogUpkeep['onSharedDamage'] = () => {};
  readonly #parts: Parts;
  /** The newest damaged segment. Older ones are dropped with it. */
  #newest: { readonly segment: Segment; readonly error: StorageError } | undefined;
  /** The sequence number of the last prepared segment that was found damaged. */
  #recreatedSequence = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get fullDisk(): Error | undefined {
    return this.#parts.writer.fullDisk;
  }

  get damage(): Damage | undefined {
    const { map, snapshots } = this.#parts;
    if (this.#newest === undefined) return snapshots.damageWith(undefined);
    const { segment, error } = this.#newest;
    if (map.segments.includes(segment)) {
      return snapshots.damageWith({ error, index: this.#lastIndexIn(segment) });
    }
    this.#newest = undefined;
    return snapshots.damageWith(undefined);
  }

  get isIntact(): boolean {
    const { map, writer } = this.#parts;
    if (this.damage !== undefined || writer.isRemovingDamaged) return false;
    const last = writer.prepared ?? map.segments.at(-1);
    return (last?.sequence ?? 0) >= this.#recreatedSequence;
  }

  report(error: StorageError): void {
    const { map, snapshots, writer } = this.#parts;
    if (snapshots.markDamaged(error)) return this.onDamage(error);
    if (writer.prepared?.path === error.file) {
      this.#recreatedSequence = writer.prepared.sequence;
      this.onDamage(error);
      return writer.prepareAgain();
    }
    const segment = map.segments.find(({ path }) => path === error.file);
    if (segment === undefined || segment.isDamaged) return;
    segment.isDamaged = true;
    if (segment.sequence > (this.#newest?.segment.sequence ?? 0)) this.#newest = { segment, error };
    this.onDamage(error);
  }

  dropDamaged(unneededIndex: LogIndex): void {
    const { snapshots, writer, truncatePrefix } = this.#parts;
    const { damage } = this;
    if (damage?.index === Infinity) return writer.roll();
    if (damage === undefined || damage.isOfSnapshot) return;
    const isUnneeded = damage.index <= Math.min(unneededIndex, snapshots.newest.index);
    if (isUnneeded) truncatePrefix(damage.index);
  }

  retry(): void {
    this.#parts.writer.retry();
  }

  stopWaiting(): void {
    this.#parts.writer.stopWaiting();
  }

  scrubTargets(): readonly ScrubTarget[] {
    const { map, snapshots, writer } = this.#parts;
    const segments = [...map.segments, ...(writer.prepared ? [writer.prepared] : [])];
    const targets = segments.map((segment) => this.#targetOf(segment));
    return [...snapshots.scrubTargets((error) => this.report(error)), ...targets];
  }

  #targetOf(segment: Segment): ScrubTarget {
    const { fileSystem, owner, map, writer } = this.#parts;
    const isUnused = segment === writer.prepared;
    return {
      fileSystem,
      path: segment.path,
      isWanted: () =>
        isUnused
          ? segment === writer.prepared
          : map.segments.includes(segment) && !segment.isDamaged,
      check: () => checkSegment(segment, owner, isUnused ? 'unused' : writer.durableEnd(segment)),
      onDamage: (error) => this.report(error),
    };
  }

  /** The last entry in this segment or an earlier one; Infinity while it is being written. */
  #lastIndexIn(segment: Segment): LogIndex {
    const { segments, firstIndex } = this.#parts.map;
    if (segment === segments.at(-1)) return Infinity;
    const live = segments.findLast((each) => each.sequence <= segment.sequence && each.count > 0);
    return live?.lastIndex ?? firstIndex - 1;
  }
}

import type { SnapshotMetadata } from '@bellwether/raft';
import { assert } from './assert.ts';
import type { StorageError } from './errors.ts';
import type { FileSystem } from './file-system.ts';
import { isSnapshotName, snapshotName } from './format.ts';
import { renameLegacySnapshots } from './legacy-names.ts';
import type { StorageLimits } from './limits.ts';
import { SnapshotReader } from './snapshot-reader.ts';
import { SnapshotWriter } from './snapshot-writer.ts';
import { checkSnapshot } from './upkeep/file-checks.ts';
import type { ScrubTarget } from './upkeep/scrubber.ts';
import type { Damage } from './upkeep/upkeep.ts';

const NO_SNAPSHOT: SnapshotMetadata = {
  index: 0,
  term: 0,
  membership: { voters: [], votersOutgoing: [], learners: [] },
};

export interface SnapshotStoreOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly clusterId: string;
  readonly limits: StorageLimits;
}

/** The snapshot files of a directory: tracks the newest, and replaces it atomically. */
export class SnapshotStore {
  readonly #options: SnapshotStoreOptions;
  /** The existing files, oldest first. */
  #names: string[];
  readonly #open = new Set<SnapshotWriter>();
  #newest: SnapshotMetadata = NO_SNAPSHOT;
  #writers = 0;
  /** Damage found in the newest snapshot. */
  #damage: StorageError | undefined;
  #isClosed = false;

  /** `names` lists the directory. Throws if the newest snapshot is damaged. */
  constructor(options: SnapshotStoreOptions, names: readonly string[]) {
    this.#options = options;
    this.#names = names.filter(isSnapshotName).sort();
    const reader = this.openNewest();
    if (reader === undefined) return;
    this.#newest = reader.metadata;
    reader.close();
    this.#removeOld();
  }

  get newest(): SnapshotMetadata {
    return this.#newest;
  }

  openNewest(): SnapshotReader | undefined {
    const name = this.#names.at(-1);
    if (name === undefined) return undefined;
    const { fileSystem, clusterId } = this.#options;
    return SnapshotReader.open(fileSystem, this.#path(name), clusterId);
  }

  /** @returns true if this is the first error about the newest snapshot */
  markDamaged(error: StorageError): boolean {
    const name = this.#names.at(-1);
    if (name === undefined || error.file !== this.#path(name) || this.#damage) return false;
    this.#damage = error;
    return true;
  }

  /** Combines the damage of the newest snapshot with that of the log's entries. */
  damageWith(ofEntries: Omit<Damage, 'isOfSnapshot'> | undefined): Damage | undefined {
    if (this.#damage === undefined) return ofEntries && { ...ofEntries, isOfSnapshot: false };
    const index = Math.max(this.#newest.index, ofEntries?.index ?? 0);
    return { error: this.#damage, isOfSnapshot: true, index };
  }

  scrubTargets(onDamage: ScrubTarget['onDamage']): readonly ScrubTarget[] {
    const { fileSystem, clusterId } = this.#options;
    const newest = this.#newest;
    const isWanted = (): boolean => this.#newest === newest && !this.#damage && !this.#isClosed;
    return this.#names.slice(-1).map((name) => {
      const path = this.#path(name);
      const check = (size: number) => checkSnapshot(path, clusterId, size);
      return { fileSystem, path, isWanted, check, onDamage };
    });
  }

  renameLegacyFiles(): void {
    const { fileSystem, directory } = this.#options;
    this.#names = renameLegacySnapshots(fileSystem, directory, this.#names);
  }

  begin(metadata: SnapshotMetadata, name = snapshotName(metadata.index)): SnapshotWriter {
    assert(metadata.index > 0, 'a snapshot stands for at least one entry');
    const { fileSystem, directory, clusterId, limits } = this.#options;
    this.#writers += 1;
    for (const earlier of this.#open) if (earlier.isDone) this.#open.delete(earlier);
    const writer = new SnapshotWriter({
      fileSystem,
      clusterId,
      metadata,
      temporaryPath: `${directory}/snapshot-${metadata.index}.${this.#writers}.tmp`,
      chunkBytesMax: limits.snapshotChunkBytesMax,
      onFlushed: (flushed) => this.#onFlushed(flushed, name),
    });
    this.#open.add(writer);
    return writer;
  }

  close(): void {
    this.#isClosed = true;
    for (const writer of this.#open) writer.abort();
    this.#open.clear();
  }

  #onFlushed(writer: SnapshotWriter, name: string): void {
    this.#open.delete(writer);
    const { fileSystem, directory } = this.#options;
    const { index } = writer.metadata;
    // A received snapshot may have overtaken this one.
    if (index < this.#newest.index) return fileSystem.remove(writer.temporaryPath);
    fileSystem.rename(writer.temporaryPath, this.#path(name));
    fileSystem.syncDirectory(directory);
    if (this.#names.at(-1) !== name) this.#names.push(name);
    this.#newest = writer.metadata;
    this.#damage = undefined;
    this.#removeOld();
  }

  #removeOld(): void {
    const { fileSystem, limits } = this.#options;
    while (this.#names.length > limits.snapshotsKept) {
      // A removal that reports an error may have happened. The next start removes what is left.
      fileSystem.remove(this.#path(this.#names.shift() as string));
    }
  }

  #path(name: string): string {
    return `${this.#options.directory}/${name}`;
  }
}

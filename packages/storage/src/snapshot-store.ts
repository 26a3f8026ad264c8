import type { SnapshotMetadata } from '@bellwether/raft';
import { assert } from './assert.ts';
import type { FileSystem } from './file-system.ts';
import { isSnapshotName, snapshotName } from './format.ts';
import { renameLegacySnapshots } from './legacy-names.ts';
import type { StorageLimits } from './limits.ts';
import { SnapshotReader } from './snapshot-reader.ts';
import { SnapshotWriter } from './snapshot-writer.ts';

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

/** The snapshot files of a directory: which is the newest, how the next one takes its place. */
export class SnapshotStore {
  readonly #options: SnapshotStoreOptions;
  /** The files that are there, oldest first. */
  #names: string[];
  readonly #open = new Set<SnapshotWriter>();
  #newest: SnapshotMetadata = NO_SNAPSHOT;
  #writers = 0;

  /** `names` is what is in the directory. Throws when the newest snapshot is damaged. */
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
    for (const writer of this.#open) writer.abort();
    this.#open.clear();
  }

  #onFlushed(writer: SnapshotWriter, name: string): void {
    this.#open.delete(writer);
    const { fileSystem, directory } = this.#options;
    const { index } = writer.metadata;
    // A received snapshot may have overtaken this one.
    if (index <= this.#newest.index) return fileSystem.remove(writer.temporaryPath);
    fileSystem.rename(writer.temporaryPath, this.#path(name));
    fileSystem.syncDirectory(directory);
    this.#names.push(name);
    this.#newest = writer.metadata;
    this.#removeOld();
  }

  #removeOld(): void {
    const { fileSystem, limits } = this.#options;
    while (this.#names.length > limits.snapshotsKept) {
      fileSystem.remove(this.#path(this.#names[0] as string));
      this.#names.shift();
    }
  }

  #path(name: string): string {
    return `${this.#options.directory}/${name}`;
  }
}

import type { LogIndex } from '@bellwether/raft';
import { openNewestSnapshot, RealFileSystem, type SnapshotReader } from '@bellwether/storage';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { EarlyOutcome, ToService } from '../../shared/messages.ts';

/**
 * Feeds the newest snapshot to the service straight from its file, while the consensus process is
 * still loading its code and checking the log. Only the consensus holds the directory lock, so it
 * decides whether the result counts (see Restorer) and reports any damage. Here, damage only ends
 * the attempt.
 */
export class EarlyRestore {
  readonly index: LogIndex;
  readonly #buffer = new Uint8Array(LIMITS.snapshotChunkBytesMax);
  #reader: SnapshotReader | undefined;

  /** Returns undefined if no snapshot can be opened. */
  static open({
    dataDirectory,
    clusterId,
  }: Pick<ConsensusOptions, 'dataDirectory' | 'clusterId'>): EarlyRestore | undefined {
    try {
      const reader = openNewestSnapshot(new RealFileSystem(), dataDirectory, clusterId);
      return reader && new EarlyRestore(reader);
    } catch {
      return undefined;
    }
  }

  private constructor(reader: SnapshotReader) {
    this.#reader = reader;
    this.index = reader.metadata.index;
  }

  get isUnderWay(): boolean {
    return this.#reader !== undefined;
  }

  /** Feeds one chunk per event loop turn. `onEnd` is not called after `stop`. */
  run(deliver: (message: ToService) => void, onEnd: (outcome: EarlyOutcome) => void): void {
    let chunks = 0;
    const step = (reader: SnapshotReader): EarlyOutcome | undefined => {
      try {
        const chunk = reader.readChunk(this.#buffer);
        if (chunk === undefined) return chunks > 0 ? 'whole' : 'failed';
        // The first chunk is the preamble.
        deliver(chunks++ === 0 ? { type: 'restoreBegin' } : { type: 'restoreChunk', chunk });
        return undefined;
      } catch {
        return 'failed';
      }
    };
    const turn = (): void => {
      if (this.#reader === undefined) return;
      const outcome = step(this.#reader);
      if (outcome === undefined) return void setImmediate(turn);
      this.stop();
      onEnd(outcome);
    };
    setImmediate(turn);
  }

  stop(): void {
    this.#reader?.close();
    this.#reader = undefined;
  }
}

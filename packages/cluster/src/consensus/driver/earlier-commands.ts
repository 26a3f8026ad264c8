import type { Entry, LogIndex, LogReader, NodeId } from '@bellwether/raft';
import { isFileDamage } from '@bellwether/storage';
import {
  commandIncarnation,
  commandOrigin,
  commandSequence,
  commandTimeMs,
} from '../../shared/command.ts';
import { LIMITS } from '../../shared/limits.ts';

/**
 * Searches a new leader's log of earlier terms, which holds everything of those terms that will
 * ever commit. Only the tail is searched. If that is not enough, the commands take the normal path
 * and wait for the term's first entry to commit.
 */
export class EarlierCommands {
  readonly #log: LogReader;

  constructor(log: LogReader) {
    this.#log = log;
  }

  /**
   * Returns the newest sequence of this origin and incarnation between the indexes, both exclusive:
   * 0 if there is none, undefined if the range is too long or has been compacted.
   */
  newestSequence(
    whose: { readonly origin: NodeId; readonly incarnation: number },
    after: LogIndex,
    before: LogIndex,
  ): number | undefined {
    let newest = 0;
    const isRead = this.#forEach(after, before, (data) => {
      if (commandOrigin(data) !== whose.origin) return;
      if (commandIncarnation(data) === whose.incarnation) newest = commandSequence(data);
    });
    return isRead ? newest : undefined;
  }

  /** Returns the latest timestamp in the range, in ms since 1970; 0 and undefined as above. */
  newestTimeMs(after: LogIndex, before: LogIndex): number | undefined {
    let newest = 0;
    const isRead = this.#forEach(after, before, (data) => (newest = commandTimeMs(data)));
    return isRead ? newest : undefined;
  }

  #forEach(after: LogIndex, before: LogIndex, onCommand: (data: Uint8Array) => void): boolean {
    const log = this.#log;
    if (after + 1 < log.firstIndex()) return false;
    if (before - after - 1 > LIMITS.earlierEntriesMax) return false;
    let bytesLeft: number = LIMITS.earlierBytesMax;
    for (let from = after + 1; from < before && bytesLeft >= 0;) {
      const entries = this.#read(from, before - 1);
      if (entries === undefined) return false;
      for (const { kind, data } of entries) {
        bytesLeft -= data.length;
        if (kind === 'command') onCommand(data);
      }
      from += entries.length;
    }
    return bytesLeft >= 0;
  }

  /** Returns undefined for damaged entries. The delivery will report them. */
  #read(from: LogIndex, to: LogIndex): readonly Entry[] | undefined {
    try {
      return this.#log.entries(from, to, LIMITS.committedBytesMax);
    } catch (error) {
      if (isFileDamage(error)) return undefined;
      throw error;
    }
  }
}

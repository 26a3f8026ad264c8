import type { Entry, LogIndex, Membership, Term } from '@bellwether/raft';
import { decodeMembership } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import { hashBytes } from '../random.ts';

const READ_BYTES_MAX = 1 << 16;

export interface MirroredEntry {
  readonly term: Term;
  readonly hash: number;
  /** Set only for membership entries. */
  readonly membership: Membership | undefined;
}

/** A hash of an entry's kind, term and data. */
function hashOf(entry: Entry): number {
  return hashBytes(entry.data, hashBytes(Uint8Array.of(entry.term, entry.kind.length)));
}

function mirrorOf(entry: Entry): MirroredEntry {
  const decoded = entry.kind === 'membership' ? decodeMembership(entry.data) : undefined;
  const membership = decoded?.outcome === 'decoded' ? decoded.membership : undefined;
  return { term: entry.term, hash: hashOf(entry), membership };
}

/**
 * A copy of one node's log as last observed, so that only new entries are checked after an event.
 * Entries before the last unchanged one are assumed unchanged; a periodic full scan verifies that.
 */
export class LogMirror {
  #entries: (MirroredEntry | undefined)[] = [];
  #lastIndex: LogIndex = 0;
  #lastTerm: Term = 0;

  /** True once any entry has been observed. */
  get hasEntries(): boolean {
    return this.#lastIndex > 0;
  }

  get(index: LogIndex): MirroredEntry | undefined {
    return this.#entries[index];
  }

  /** Returns the membership in effect before `index`, from the log or else the snapshot. */
  membershipBefore(index: LogIndex, log: Log): Membership | undefined {
    const { index: snapshotIndex, membership } = log.snapshot();
    for (let at = index - 1; at >= log.firstIndex(); at--) {
      const found = this.#entries[at]?.membership;
      if (found !== undefined) return found;
    }
    return snapshotIndex > 0 && snapshotIndex < index ? membership : undefined;
  }

  isCurrent(log: Log): boolean {
    const lastIndex = log.lastIndex();
    return lastIndex === this.#lastIndex && log.term(lastIndex) === this.#lastTerm;
  }

  /** Reads the new entries, and calls `onEntry` for each in order. */
  update(log: Log, onEntry: (entry: Entry, mirrored: MirroredEntry) => void): void {
    let from = Math.min(this.#lastIndex, log.lastIndex());
    while (from >= log.firstIndex() && this.#entries[from]?.term !== log.term(from)) from -= 1;
    this.#read(log, Math.max(from + 1, log.firstIndex()), onEntry);
  }

  /** Reads all entries. */
  readAll(log: Log, onEntry: (entry: Entry, mirrored: MirroredEntry) => void): void {
    this.#read(log, log.firstIndex(), onEntry);
  }

  #read(log: Log, from: LogIndex, onEntry: (entry: Entry, mirrored: MirroredEntry) => void): void {
    this.#lastIndex = log.lastIndex();
    this.#lastTerm = log.term(this.#lastIndex);
    this.#entries.length = Math.min(this.#entries.length, this.#lastIndex + 1);
    for (let next = from; next <= this.#lastIndex;) {
      for (const entry of log.entries(next, this.#lastIndex, READ_BYTES_MAX)) {
        const mirrored = mirrorOf(entry);
        this.#entries[entry.index] = mirrored;
        onEntry(entry, mirrored);
        next = entry.index + 1;
      }
    }
  }
}

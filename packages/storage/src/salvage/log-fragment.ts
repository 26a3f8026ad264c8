import type { Entry, EntryId, LogIndex, Term } from '@bellwether/raft';
import type { Extent } from './intact-records.ts';

/** Consecutive entries of one term. The extent may hold more, which were replaced. */
export interface Piece extends Extent {
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly term: Term;
}

export type ReadExtent = (extent: Extent) => readonly Entry[];

const PIECE_BYTES_MAX = 1024 * 1024;

/** Consecutive entries that were part of one node's log at the same time. */
export class LogFragment {
  /** The entry before the first one. */
  readonly baseIndex: LogIndex;
  readonly #baseTerm: Term | undefined;
  readonly #read: ReadExtent;
  readonly #pieces: Piece[] = [];

  constructor(baseIndex: LogIndex, baseTerm: Term | undefined, read: ReadExtent) {
    this.baseIndex = baseIndex;
    this.#baseTerm = baseIndex === 0 ? 0 : baseTerm;
    this.#read = read;
  }

  get end(): EntryId {
    const last = this.#pieces.at(-1);
    return { index: last?.lastIndex ?? this.baseIndex, term: last?.term ?? this.#baseTerm ?? 0 };
  }

  /** Returns undefined for an entry outside the fragment. */
  termAt(index: LogIndex): Term | undefined {
    if (index <= this.baseIndex) return index === this.baseIndex ? this.#baseTerm : undefined;
    return this.#pieces.find(({ lastIndex }) => lastIndex >= index)?.term;
  }

  /**
   * True if its later entries follow `id` in some leader's log: it has that entry, or the next one
   * of the same term (Log Matching; Raft, section 5.3).
   */
  continues({ index, term }: EntryId): boolean {
    if (index < this.baseIndex || index >= this.end.index) return false;
    return (this.termAt(index) ?? this.termAt(index + 1)) === term;
  }

  /** The entries after `index`. @throws StorageError when a file has changed since it was scanned */
  *entriesAfter(index: LogIndex): Generator<Entry> {
    for (const piece of this.#pieces) {
      if (piece.lastIndex <= index) continue;
      const first = Math.max(piece.firstIndex, index + 1);
      yield* this.#read(piece).filter((it) => it.index >= first && it.index <= piece.lastIndex);
    }
  }

  /** The piece replaces all entries from its first index on. */
  add(piece: Piece): void {
    const pieces = this.#pieces;
    while ((pieces.at(-1)?.firstIndex ?? 0) >= piece.firstIndex) pieces.pop();
    const last = pieces.pop();
    if (last === undefined) pieces.push(piece);
    else if (areAdjacent(last, piece)) {
      pieces.push({ ...last, lastIndex: piece.lastIndex, length: last.length + piece.length });
    } else pieces.push({ ...last, lastIndex: piece.firstIndex - 1 }, piece);
  }
}

const areAdjacent = (one: Piece, next: Piece): boolean =>
  one.path === next.path &&
  one.offset + one.length === next.offset &&
  one.lastIndex + 1 === next.firstIndex &&
  one.term === next.term &&
  one.length < PIECE_BYTES_MAX;

/** Replays one group's records into fragments; each gap in the records begins a new fragment. */
export class FragmentBuilder {
  readonly fragments: LogFragment[] = [];
  /** The highest values of all hard states. */
  term: Term = 0;
  commit: LogIndex = 0;
  readonly #read: ReadExtent;
  #open: LogFragment | undefined;

  constructor(read: ReadExtent) {
    this.#read = read;
  }

  add(piece: Piece): void {
    const open = this.#open;
    const before = piece.firstIndex - 1;
    const fits = open !== undefined && before >= open.baseIndex && before <= open.end.index;
    (fits ? open : this.#begin(before, undefined)).add(piece);
  }

  /** A second copy of older entries, which replaces nothing. */
  addCopy(piece: Piece): void {
    const copy = new LogFragment(piece.firstIndex - 1, undefined, this.#read);
    copy.add(piece);
    this.fragments.unshift(copy);
  }

  /**
   * Records that the log ends with this entry. If it does not, a new empty fragment starts there.
   */
  endsWith({ index, term }: EntryId): void {
    const end = this.#open?.end;
    if (end?.index !== index || end.term !== term) this.#begin(index, term);
  }

  onHardState({ term, commit }: { readonly term: Term; readonly commit: LogIndex }): void {
    this.term = Math.max(this.term, term);
    this.commit = Math.max(this.commit, commit);
  }

  onGap(): void {
    this.#open = undefined;
  }

  #begin(index: LogIndex, term: Term | undefined): LogFragment {
    this.#open = new LogFragment(index, term, this.#read);
    this.fragments.push(this.#open);
    return this.#open;
  }
}

/* A summary of a log's committed entries that outlasts compaction. See docs/internals/identity.md. */
import type { Entry, EntryId, LogIndex, SnapshotMetadata, Term } from '@bellwether/raft';
import { crcOfRange, isFileDamage, type Log } from '@bellwether/storage';
import { LIMITS } from '../limits.ts';
import { isCount, isRecord } from '../membership/json.ts';
import { fieldOfContext, withFields } from '../membership/members-codec.ts';

/**
 * The entries of one term, from `first` on. A disk that has forgotten a vote can give a term two
 * leaders, so the term's first command, which has a timestamp, is named by index and checksum.
 */
export type Stretch = readonly [term: Term, first: LogIndex, command?: LogIndex, checksum?: number];

export interface Lineage {
  /** The latest terms, oldest first. */
  readonly stretches: readonly Stretch[];
  readonly last: LogIndex;
  /** In a greeting: the terms of the entries after `last`, which may not be committed. */
  readonly tail?: readonly Stretch[] | undefined;
}

const VERSION = 1;
/** In place of a command's index: the beginning of the term cannot be read. */
const UNKNOWN = 0;
/** Covers the header of a command. */
const CHECKED_BYTES = 256;
/** The entries before a term's first command are its no-op and changes of the membership. */
export const SEARCHED_ENTRIES = 16;

export const lastEntryOf = ({ stretches, last }: Lineage): EntryId => ({
  index: last,
  term: stretches.at(-1)?.[0] ?? 0,
});

export function stretchAt({ stretches, last }: Lineage, index: LogIndex): Stretch | undefined {
  return index > last ? undefined : stretches.findLast(([, first]) => first <= index);
}

/**
 * The first index at which the two have committed different terms, or have entries of one term from
 * two leaders. Raft would take the latter for equal, committed or not.
 */
export function firstDifference(one: Lineage, other: Lineage): LogIndex | undefined {
  const ofTerms = [...one.stretches, ...other.stretches].flatMap(([, first]) => {
    const [a, b] = [stretchAt(one, first), stretchAt(other, first)];
    return a !== undefined && b !== undefined && a[0] !== b[0] ? first : [];
  });
  const byTerm = ({ stretches, tail = [] }: Lineage): Map<Term, Stretch> =>
    new Map([...stretches, ...tail].map((stretch) => [stretch[0], stretch]));
  const theirs = byTerm(other);
  const ofLeaders = [...byTerm(one)].flatMap(
    ([term, own]) => partingOf(own, theirs.get(term)) ?? [],
  );
  const first = Math.min(...ofTerms, ...ofLeaders);
  return first === Infinity ? undefined : first;
}

function partingOf(own: Stretch, other: Stretch = own): LogIndex | undefined {
  const [, first, command, checksum] = own;
  const [, otherFirst, otherCommand, otherChecksum] = other;
  if (command === UNKNOWN || otherCommand === UNKNOWN) return undefined;
  if (first !== otherFirst) return Math.min(first, otherFirst);
  if (command === undefined || otherCommand === undefined) return undefined;
  const isSame = command === otherCommand && checksum === otherChecksum;
  return isSame ? undefined : Math.min(command, otherCommand);
}

/** True if the lineage has another entry at that index. */
export function contradicts(lineage: Lineage, entry: Entry | EntryId): boolean {
  const [term = entry.term, , command, checksum] = stretchAt(lineage, entry.index) ?? [];
  if (term !== entry.term) return true;
  return command === entry.index && 'data' in entry && checksum !== checksumOf(entry);
}

/** A snapshot of an older release has no lineage, or that of an earlier snapshot. */
export function lineageOfSnapshot({ index, term, membership }: SnapshotMetadata): Lineage {
  const field = fieldOfContext(membership.context, 'lineage');
  const stored = isRecord(field) && field['version'] === VERSION ? lineageIn(field) : undefined;
  if (stored?.last === index) return stored;
  return { stretches: index === 0 ? [] : [[term, index, UNKNOWN]], last: index };
}

/** Adds the lineage to a snapshot that is about to be taken of `log`. */
export function withLineage(snapshot: SnapshotMetadata, log: Log): SnapshotMetadata {
  const { index, membership } = snapshot;
  if (membership.context === undefined) return snapshot;
  const lineage = { version: VERSION, ...lineageOfLog(log, index) };
  const context = withFields(membership.context, { lineage });
  return { ...snapshot, membership: { ...membership, context } };
}

/**
 * @param last an index that the log has
 * @param known an earlier result, which saves reading
 */
export function lineageOfLog(log: Log, last: LogIndex, known?: Lineage): Lineage {
  const snapshot = log.snapshot();
  const start = known && known.last >= snapshot.index ? known : lineageOfSnapshot(snapshot);
  if (last <= start.last) return start;
  const added: Stretch[] = [];
  const earlier = [...start.stretches];
  for (let end = last; end > start.last;) {
    if (added.length === LIMITS.lineageTerms) return { stretches: added, last };
    const term = log.term(end);
    const from = firstOfTerm(log, start.last + 1, end);
    const begun = from === start.last + 1 && earlier.at(-1)?.[0] === term && earlier.pop();
    added.unshift(withCommand(begun || [term, from], log, from, end));
    end = from - 1;
  }
  return { stretches: [...earlier, ...added].slice(-LIMITS.lineageTerms), last };
}

function firstOfTerm(log: Log, lowest: LogIndex, index: LogIndex): LogIndex {
  const term = log.term(index);
  let [low, high] = [lowest, index];
  while (low < high) {
    const middle = low + Math.floor((high - low) / 2);
    if (log.term(middle) === term) high = middle;
    else low = middle + 1;
  }
  return low;
}

function withCommand(stretch: Stretch, log: Log, from: LogIndex, to: LogIndex): Stretch {
  const [term, first, command] = stretch;
  if (command !== undefined) return stretch;
  try {
    const end = Math.min(to, first + SEARCHED_ENTRIES);
    for (let index = Math.max(from, first + 1); index <= end; index += 1) {
      const [entry] = log.entries(index, index, 0);
      if (entry?.kind === 'command') return [term, first, index, checksumOf(entry)];
    }
    return stretch;
  } catch (error) {
    if (!isFileDamage(error)) throw error;
    return [term, first, UNKNOWN];
  }
}

const checksumOf = ({ data }: Entry): number =>
  crcOfRange(data, 0, Math.min(data.length, CHECKED_BYTES));

export function lineageIn(value: unknown): Lineage | undefined {
  if (!isRecord(value)) return undefined;
  const { last } = value;
  const stretches = stretchesIn(value['stretches']);
  return stretches && isCount(last)
    ? { stretches, last, tail: stretchesIn(value['tail']) }
    : undefined;
}

const stretchesIn = (value: unknown): Stretch[] | undefined =>
  Array.isArray(value) && value.every(isStretch) ? value.slice(-LIMITS.lineageTerms) : undefined;

const isStretch = (value: unknown): value is Stretch =>
  Array.isArray(value) && value.length >= 2 && value.every(isCount);

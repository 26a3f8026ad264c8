import type { Entry, EntryId, Membership, NodeId } from '@bellwether/raft';
import { decodeMembership } from '@bellwether/raft';
import type { IntactSnapshot, LogFragment, SalvagedLog } from '@bellwether/storage';
import { contradicts, firstDifference, lineageOfSnapshot } from '../../shared/history/lineage.ts';

/** One directory's copy of a group. */
export interface Copy extends SalvagedLog {
  readonly directory: string;
  /** Undefined if the copy, even if intact, may lack entries that its node acknowledged. */
  readonly voterId: NodeId | undefined;
}

interface Link {
  readonly directory: string;
  readonly fragment: LogFragment;
}

/** A snapshot or the empty state, followed by log fragments that each continue the previous one. */
export interface Chain {
  readonly snapshot: IntactSnapshot | undefined;
  readonly links: readonly Link[];
  readonly end: EntryId;
  /** The directories that contribute to it. */
  readonly from: readonly string[];
}

const START: EntryId = { index: 0, term: 0 };

/** Positive if `a` is more up to date (Raft, section 5.4.1). */
export const compareEnds = (a: EntryId, b: EntryId): number => a.term - b.term || a.index - b.index;

/**
 * The most up-to-date log that can be assembled from the copies: one node's fragment may bridge the
 * damage in another's. Undefined when nothing is usable.
 */
export function bestChain(copies: readonly Copy[]): Chain | undefined {
  const links = copies.flatMap(({ directory, fragments }) =>
    fragments.map((fragment) => ({ directory, fragment })),
  );
  const starts: Chain[] = copies.flatMap(({ snapshot, directory }) =>
    snapshot === undefined ? [] : [{ snapshot, links: [], end: snapshot, from: [directory] }],
  );
  const [best] = [...starts, { snapshot: undefined, links: [], end: START, from: [] }]
    .map((start) => extended(start, links))
    .sort((a, b) => compareEnds(b.end, a.end) || a.from.length - b.from.length || newer(b, a));
  return best?.end.index === 0 ? undefined : best;
}

const newer = (a: Chain, b: Chain): number => (a.snapshot?.index ?? 0) - (b.snapshot?.index ?? 0);

function extended(start: Chain, links: readonly Link[]): Chain {
  for (let chain = start; ;) {
    const { end, from } = chain;
    const isUsed = ({ directory }: Link): number => Number(from.includes(directory));
    const [next] = links
      .filter(({ fragment }) => fragment.continues(end))
      .sort((a, b) => compareEnds(b.fragment.end, a.fragment.end) || isUsed(b) - isUsed(a));
    if (next === undefined) return chain;
    chain = {
      snapshot: chain.snapshot,
      links: [...chain.links, next],
      end: next.fragment.end,
      from: [...new Set([...from, next.directory])],
    };
  }
}

/** The entries after its snapshot. @throws StorageError */
export function* entriesOf({ snapshot, links }: Chain): Generator<Entry> {
  let index = snapshot?.index ?? 0;
  for (const { fragment } of links) {
    yield* fragment.entriesAfter(index);
    index = fragment.end.index;
  }
}

/** The membership in force at its end; undefined if it names none. */
export function membershipOf(chain: Chain): Membership | undefined {
  let membership = chain.snapshot?.membership;
  for (const { kind, data } of entriesOf(chain)) {
    const decoding = kind === 'membership' ? decodeMembership(data) : undefined;
    if (decoding?.outcome === 'decoded') membership = decoding.membership;
  }
  return membership?.voters.length === 0 ? undefined : membership;
}

/** The newest entry that a copy is known to have had, usable or not. */
export function endOf({ snapshot, fragments }: SalvagedLog): EntryId {
  const end = fragments.at(-1)?.end ?? START;
  return snapshot !== undefined && compareEnds(snapshot, end) > 0 ? snapshot : end;
}

/** True if two copies have different entries at an index that both know to be committed. */
export function contradict(one: SalvagedLog, other: SalvagedLog): boolean {
  const index = Math.min(one.commit, other.commit);
  const [a, b] = [one, other].map((copy) => committedEntry(copy, index));
  if (a === undefined || b === undefined) return contradictSnapshots(one, other, a ?? b);
  return a.term !== b.term || Buffer.compare(a.data, b.data) !== 0;
}

/** @param entry committed in one of the copies, and compacted in the other */
function contradictSnapshots(one: SalvagedLog, other: SalvagedLog, entry?: Entry): boolean {
  const lineages = [one, other].flatMap(({ snapshot }) =>
    snapshot ? lineageOfSnapshot(snapshot) : [],
  );
  const [a, b] = lineages;
  if (a !== undefined && b !== undefined && firstDifference(a, b) !== undefined) return true;
  return entry !== undefined && lineages.some((lineage) => contradicts(lineage, entry));
}

/** Only the last fragment is free of entries that were replaced later. */
function committedEntry(log: SalvagedLog, index: number): Entry | undefined {
  const fragment = log.hasIntactEnd ? log.fragments.at(-1) : undefined;
  if (fragment === undefined || index <= fragment.baseIndex) return undefined;
  const [entry] = fragment.entriesAfter(index - 1);
  return entry;
}

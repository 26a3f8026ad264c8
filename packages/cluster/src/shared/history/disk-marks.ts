/* What a disk says about itself, and what its peers remember. See docs/internals/identity.md. */
import type { LogIndex } from '@bellwether/raft';
import { isCount, isRecord } from '../membership/json.ts';
import type { DiskRepair } from './history-status.ts';

/** Names one disk of a node. */
export interface DiskIdentity {
  readonly id: string;
  /** Each repair draws a new id, with a generation above all that the peers know. */
  readonly generation: number;
}

/** How far a disk has come. */
export interface DiskMark extends DiskIdentity {
  /** Counts the starts on this disk. */
  readonly starts: number;
  /** A random name of the latest start, which tells two copies of a disk apart. */
  readonly run: number;
  /** The default group's entries up to here are committed, and on this disk. */
  readonly index: LogIndex;
  /** The durable records in the journal of the named groups, if there is one. */
  readonly records?: number | undefined;
  /** The address in the node's configuration. */
  readonly address?: string | undefined;
}

/** The membership has only the identity. */
export type KnownDisk = DiskIdentity | DiskMark;

/** The ways in which a disk can lack what its node has promised. */
export type Outdated = 'replaced' | 'rolledBack';

/** The content of the file `disk`. */
export interface DiskRecord extends DiskIdentity {
  readonly starts: number;
  /** The names of the latest starts, newest first. */
  readonly runs: readonly number[];
  /** The start in which the present journal began. A lost one is the groups' own matter. */
  readonly journalSince?: number | undefined;
  /** Set from a peer's proof until the disk has a new identity. */
  readonly outdated?: Outdated | undefined;
  readonly repair?: DiskRepair | undefined;
}

/**
 * Compares a disk with what a peer knows of its node.
 *
 * @param lastIndex the end of the default group's log
 * @param records the end of the journal
 */
export function outdatedBy(
  known: KnownDisk,
  own: DiskRecord,
  lastIndex: LogIndex,
  records = Infinity,
): Outdated | undefined {
  if (known.generation < own.generation) return undefined;
  // A first disk that has only lost its file has another id, but the whole log.
  if (known.id !== own.id && known.generation > 0) return 'replaced';
  if (!('run' in known)) return undefined;
  if (known.index > lastIndex) return 'rolledBack';
  if (known.id !== own.id) return undefined;
  const isSameJournal = known.starts >= (own.journalSince ?? Infinity);
  if (isSameJournal && (known.records ?? 0) > records) return 'rolledBack';
  const run = own.runs[own.starts - known.starts] ?? known.run;
  return known.starts > own.starts || run !== known.run ? 'rolledBack' : undefined;
}

/** Rises with every write to the disk. */
export const progressOf = ({ index, records = 0 }: DiskMark): number => index + records;

const countIn = (value: unknown): number | undefined => (isCount(value) ? value : undefined);

const TEXT_CHARS_MAX = 300;
const isText = (value: unknown): value is string =>
  typeof value === 'string' && value.length <= TEXT_CHARS_MAX;

export function diskIdentityIn(value: unknown): DiskIdentity | undefined {
  if (!isRecord(value)) return undefined;
  const { id, generation } = value;
  return isText(id) && isCount(generation) ? { id, generation } : undefined;
}

export function diskMarkIn(value: unknown): DiskMark | undefined {
  const identity = diskIdentityIn(value);
  if (identity === undefined || !isRecord(value)) return undefined;
  const { starts, run, index, address } = value;
  if (!isCount(starts) || !isCount(run) || !isCount(index)) return undefined;
  return {
    ...identity,
    starts,
    run,
    index,
    records: countIn(value['records']),
    address: isText(address) ? address : undefined,
  };
}

export function diskRecordIn(value: unknown): DiskRecord | undefined {
  const identity = diskIdentityIn(value);
  if (identity === undefined || !isRecord(value)) return undefined;
  const { starts, runs } = value;
  if (!isCount(starts) || !Array.isArray(runs) || !runs.every(isCount)) return undefined;
  const outdated = (['replaced', 'rolledBack'] as const).find((it) => it === value['outdated']);
  return {
    ...identity,
    starts,
    runs,
    journalSince: countIn(value['journalSince']),
    outdated,
    repair: repairIn(value['repair']),
  };
}

function repairIn(value: unknown): DiskRepair | undefined {
  if (!isRecord(value) || !isCount(value['atMs'])) return undefined;
  const found = (['empty', 'damaged', 'outdated'] as const).find((it) => it === value['found']);
  return found && { found, atMs: value['atMs'] };
}

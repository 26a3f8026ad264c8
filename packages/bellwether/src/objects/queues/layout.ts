/*
 * The znodes of an application's queue, below `/apps/APP/queues/NAME`. `entries` and `taken` are
 * those of the client's recipe, which can therefore put and take items too. An item's data is its
 * value as JSON, and all else about it is in its name. docs/internals/queues.md has the reasons.
 */
import { decodeName, decodeRecord, encodeName } from '../app-znodes.ts';

/** The queue's own znode holds `{"format":2}`. Format 1 left it empty, and had no tags. */
export const QUEUE_FORMAT = 2;

export const QUEUE_FOLDERS = [
  /** `entry-PRIORITY-[TAG-]SEQUENCE`: items that wait or run. */
  'entries',
  /** An ephemeral for each running entry, with the same name. */
  'taken',
  /** The same, but persistent, so that it outlasts a crash. */
  'runs',
  /** `DUE-PRIORITY-TAG`: items with a delay or a back-off. */
  'delayed',
  /** `DUE-PRIORITY-TAG`: items that are blamed for the death of their last process. */
  'suspects',
  /** `EXPIRY-PRIORITY-TAG`: the failed set. */
  'failed',
  /** The keys that make a put a duplicate. */
  'keys',
  /** `EXPIRY-KEY`: the keys whose items are done. */
  'done',
  /** An ephemeral for each process that takes items. */
  'workers',
  /** An ephemeral for each run under `clusterConcurrency`. */
  'slots',
] as const;
export type QueueFolder = (typeof QUEUE_FOLDERS)[number];

/** The folders whose children are items. */
export const ITEM_FOLDERS = ['entries', 'delayed', 'suspects', 'failed'] as const;
export type ItemFolder = (typeof ITEM_FOLDERS)[number];

/** A child that exists while the queue is paused. */
export const PAUSED = 'paused';
/** A child that exists once an item was put with `replace`. Such an item has no znode in `keys`. */
export const REPLACING = 'replacing';
/** A child that holds `QueueTotals`. */
export const TOTALS = 'totals';

export const PRIORITY_DEFAULT = 100;
export const PRIORITY_MAX = 999;

/** What an item's name records. */
export interface ItemFacts {
  readonly priority: number;
  /** Absent only in a put without a delay, whose sequence number becomes its id. */
  readonly id?: string | undefined;
  readonly key?: string | undefined;
  /** 1 if it takes the place of the earlier items with its key. */
  readonly replaces?: number | undefined;
  /** The put's own limit of attempts. */
  readonly attemptsMax?: number | undefined;
  /** The runs that have ended, and those of them that do not count against the limit. */
  readonly attempts?: number | undefined;
  readonly excused?: number | undefined;
  /** The runs that lost their process or session, and those for which the item was blamed. */
  readonly deaths?: number | undefined;
  readonly crashes?: number | undefined;
  /** The time of the put. Present once the item has moved; until then it is the znode's ctime. */
  readonly putMs?: number | undefined;
  /** In `delayed`: the length of the delay or back-off. In `entries`: a delay that is yet to begin. */
  readonly waitMs?: number | undefined;
  /** After a crash: when its process was last alive, and when the crash was noticed. */
  readonly startedMs?: number | undefined;
  readonly noticedMs?: number | undefined;
}

const TEXTS = { i: 'id', k: 'key' } as const;
const NUMBERS = {
  r: 'replaces',
  m: 'attemptsMax',
  a: 'attempts',
  e: 'excused',
  d: 'deaths',
  c: 'crashes',
  p: 'putMs',
  w: 'waitMs',
  s: 'startedMs',
  n: 'noticedMs',
} as const;
const FIELDS = Object.entries({ ...TEXTS, ...NUMBERS });

const TIME_DIGITS = 15;
const SEQUENCE_DIGITS = 10;
const SEQUENCES = 10 ** SEQUENCE_DIGITS;
const ENTRY = /^entry-(\d{3})-(?:(.+)-)?(\d{10})$/;
const TIMED = /^\d{15}-(\d{3})-(.+)$/;

const padded = (value: number, digits: number): string => String(value).padStart(digits, '0');

/** A letter and a value for each fact, joined by dots, which `encodeName` escapes. */
function tagOf(facts: ItemFacts): string {
  let tag = '';
  for (const [letter, field] of FIELDS) {
    const value = facts[field];
    if (value !== undefined) tag += `.${letter}${encodeName(String(value))}`;
  }
  return tag.slice(1);
}

/** Ignores unknown letters. */
function readTag(tag: string): Partial<ItemFacts> {
  const facts: Record<string, string | number> = {};
  for (const part of tag.split('.')) {
    const [letter, value] = [part.charAt(0), decodeName(part.slice(1))];
    if (letter in TEXTS) facts[TEXTS[letter as keyof typeof TEXTS]] = value;
    else if (letter in NUMBERS) facts[NUMBERS[letter as keyof typeof NUMBERS]] = Number(value) || 0;
  }
  return facts;
}

/** Without a sequence number, the prefix for a sequential create. */
export function entryName(facts: ItemFacts, sequence?: number): string {
  const tag = tagOf(facts);
  const end = sequence === undefined ? '' : padded(sequence, SEQUENCE_DIGITS);
  return `entry-${padded(facts.priority, 3)}-${tag && `${tag}-`}${end}`;
}

/** Infinity becomes the last time that fits. */
const timePrefix = (atMs: number): string =>
  padded(Math.min(Math.max(0, Math.ceil(atMs)), 10 ** TIME_DIGITS - 1), TIME_DIGITS);

/** The name of an item in `delayed`, `suspects` or `failed`. */
export function timedName(atMs: number, facts: ItemFacts): string {
  return `${timePrefix(atMs)}-${padded(facts.priority, 3)}-${tagOf(facts)}`;
}

export const doneName = (expiryMs: number, key: string): string =>
  `${timePrefix(expiryMs)}-${encodeName(key)}`;

export const keyOfDone = (name: string): string => decodeName(name.slice(TIME_DIGITS + 1));

/** The time with which a name begins. A name of another program is never due. */
export function timeOf(name: string): number {
  return /^\d{15}-/.test(name) ? Number(name.slice(0, TIME_DIGITS)) : Infinity;
}

/** Reads the name of an item in any folder. One that another program chose becomes its id. */
export function factsOf(name: string): ItemFacts & { readonly id: string } {
  const [, priority, tag, sequence] = ENTRY.exec(name) ?? TIMED.exec(name) ?? [];
  const id = sequence === undefined ? name : String(Number(sequence));
  const facts = { priority: Number(priority ?? PRIORITY_MAX), id };
  return tag === undefined ? facts : Object.assign(facts, readTag(tag));
}

const KEY = /^(?:entry|\d{15})-\d{3}-(?:i[^.]*\.)?k([^.]*)/;

/** The encoded key in an item's name. It is several times faster than `factsOf`. */
export function keyTextOf(name: string): string | undefined {
  const isEntry = name.startsWith('e');
  return KEY.exec(isEntry ? name.slice(0, -SEQUENCE_DIGITS - 1) : name)?.[1];
}

/** True for an entry that is still as `put` has added it. */
export const isNewEntry = (name: string): boolean => !/^entry-\d{3}-i/.test(name);

/** Orders entries by priority, then by arrival. Names of other programs come last. */
export function rankOfEntry(name: string): number {
  const [, priority = PRIORITY_MAX, , sequence = SEQUENCES - 1] = ENTRY.exec(name) ?? [];
  return Number(priority) * SEQUENCES + Number(sequence);
}

export const priorityOfRank = (rank: number): number => Math.floor(rank / SEQUENCES);
export const sequenceOfRank = (rank: number): number => rank % SEQUENCES;
export const firstRankOf = (priority: number): number => priority * SEQUENCES;

/** In each folder, the name with the lowest number has been due for longest. */
export const AGE_ORDERS = {
  entries: (name: string) => sequenceOfRank(rankOfEntry(name)),
  delayed: timeOf,
};

/** The name of the entry without a tag that has this rank. */
export const plainEntryName = (rank: number): string =>
  `entry-${padded(priorityOfRank(rank), 3)}-${padded(sequenceOfRank(rank), SEQUENCE_DIGITS)}`;

/**
 * How a run ended without success: its function threw, it timed out, its consumer released it, its
 * worker stopped, its replica lost contact with the cluster, or its process died.
 */
export type FailureReason = 'error' | 'timeout' | 'released' | 'stopped' | 'lost' | 'crashed';

export interface FailureRecord {
  readonly atMs: number;
  readonly reason: FailureReason;
  readonly message: string;
  readonly stack?: string | undefined;
  /** The name of the replica that ran the item. */
  readonly replica: string;
}

/** A failed item's data: its last failure on one line, and then its value. */
export function encodeFailed(failure: FailureRecord, value: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from(`${JSON.stringify(failure)}\n`), value]);
}

export function decodeFailed(data: Buffer): { failure: FailureRecord; value: Buffer } {
  const start = data.indexOf('\n') + 1;
  const record = decodeRecord<FailureRecord>(data.subarray(0, start));
  const unknown = { atMs: 0, reason: 'error', message: 'unknown', replica: '' } as const;
  return { failure: { ...unknown, ...record }, value: data.subarray(start) };
}

/** What a queue's consumers add up, about once a second. A crash loses its last second. */
export interface QueueTotals {
  readonly done: number;
  /** Runs that ended without success, whether or not the item had attempts left. */
  readonly failedRuns: number;
  /** Items that entered the failed set, and those that left it at the end of their retention. */
  readonly failedItems: number;
  readonly expiredItems: number;
  readonly lastSuccessMs?: number | undefined;
  readonly lastFailure?: FailureRecord | undefined;
  /**
   * Since when the oldest item that could run has waited; absent if there is none. It is current
   * only while the queue has workers, and saves readers the listing of a long queue.
   */
  readonly oldestMs?: number | undefined;
}

export function decodeTotals(data: Buffer | undefined): QueueTotals {
  const zero = { done: 0, failedRuns: 0, failedItems: 0, expiredItems: 0 };
  return { ...zero, ...decodeRecord<QueueTotals>(data) };
}

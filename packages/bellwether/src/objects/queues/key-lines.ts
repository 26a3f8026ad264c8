/*
 * Several items may have one key, after `replace` or `forgetKey`. They run one at a time, and never
 * an earlier one after a later one. No transaction enforces that: every consumer sees a prefix of
 * one history, in which an item appears before all that it keeps waiting.
 */
import { factsOf, isNewEntry, keyTextOf, rankOfEntry, sequenceOfRank } from './layout.ts';

export type LiveFolder = 'entries' | 'delayed' | 'suspects';

/** An item that is neither done nor failed. */
export interface LiveItem {
  readonly folder: LiveFolder;
  readonly name: string;
  /** Entries come first, in the order of their arrival. */
  readonly sequence: number;
  readonly isNew: boolean;
  readonly hasRun: boolean;
  /** True for a new entry that was put with `replace`. */
  readonly replaces: boolean;
  readonly awaitsDelay: boolean;
}

/** An entry that was put with `replace`, and the waiting items whose place it takes, in order. */
export interface Replacement {
  readonly latest: LiveItem;
  readonly earlier: readonly LiveItem[];
}

export interface Entries {
  /** Those that have a marker or a run. */
  readonly started: ReadonlySet<string>;
  /** Keeps an entry that has not started from being claimed, or allows that again. */
  holdBack(name: string, isHeldBack: boolean): void;
}

/** The items of each key. A change costs time only for the items with its key. */
export class KeyLines {
  /** By key. */
  readonly replacements = new Map<string, Replacement>();
  readonly #entries: Entries;
  /** The name of a key's only item, if that is an ordinary entry, as most are. */
  readonly #single = new Map<string, string>();
  /** The items of the other keys, by name. */
  readonly #lines = new Map<string, Map<string, LiveItem>>();
  readonly #changed = new Set<string>();

  constructor(entries: Entries) {
    this.#entries = entries;
  }

  /** Repeating a change has no effect. */
  update(folder: LiveFolder, name: string, change: 'add' | 'delete'): void {
    const key = keyTextOf(name);
    if (key === undefined) return;
    let line = this.#lines.get(key);
    if (line === undefined) {
      const only = this.#single.get(key);
      if (change === 'delete') return void (only === name && this.#single.delete(key));
      // The tag `w` is that of a delay.
      const isOrdinary = folder === 'entries' && !name.includes('.w');
      if (isOrdinary && (only ?? name) === name) return void this.#single.set(key, name);
      line = new Map(only === undefined ? [] : [[only, liveItemOf('entries', only)]]);
      this.#single.delete(key);
      this.#lines.set(key, line);
    }
    if (change === 'add') line.set(name, liveItemOf(folder, name));
    else line.delete(name);
    this.#changed.add(key);
  }

  onStartedChanged(name: string): void {
    const key = this.#lines.size === 0 ? undefined : keyTextOf(name);
    if (key !== undefined && this.#lines.has(key)) this.#changed.add(key);
  }

  /** Brings the replacements and the held-back entries up to date. */
  settle(): void {
    if (this.#changed.size === 0) return;
    for (const key of this.#changed) this.#settle(key, this.#lines.get(key)!);
    this.#changed.clear();
  }

  #settle(key: string, line: ReadonlyMap<string, LiveItem>): void {
    const { started } = this.#entries;
    const items = [...line.values()].sort((one, other) => one.sequence - other.sequence);
    const waiting = items.filter(({ name }) => !started.has(name));
    const replacement = replacementAmong(waiting);
    const isBusy = replacement !== undefined || waiting.length < items.length;
    const next = isBusy ? undefined : (waiting.find(({ hasRun }) => hasRun) ?? waiting[0]);
    for (const it of waiting) {
      if (it.folder === 'entries') this.#entries.holdBack(it.name, it !== next);
    }
    if (replacement === undefined) this.replacements.delete(key);
    else this.replacements.set(key, replacement);
    if (items.length === 0) this.#lines.delete(key);
  }
}

function liveItemOf(folder: LiveFolder, name: string): LiveItem {
  const { attempts = 0, replaces: tag, waitMs } = factsOf(name);
  const isNew = folder === 'entries' && isNewEntry(name);
  const replaces = isNew && tag !== undefined;
  const sequence = sequenceOfRank(rankOfEntry(name));
  const awaitsDelay = replaces && waitMs !== undefined;
  return { folder, name, sequence, isNew, hasRun: attempts > 0, replaces, awaitsDelay };
}

function replacementAmong(waiting: readonly LiveItem[]): Replacement | undefined {
  const latest = waiting.findLast(({ replaces }) => replaces);
  if (latest === undefined) return undefined;
  const earlier = waiting.filter((it) => !it.isNew || it.sequence < latest.sequence);
  return earlier.length > 0 || latest.awaitsDelay ? { latest, earlier } : undefined;
}

/*
 * Several items may have one key, after `replace` or `forgetKey`. They run one at a time, and never
 * an earlier one after a later one. No transaction enforces that: every consumer sees a prefix of
 * one history, in which an item appears before all that it keeps waiting.
 */
import { factsOf, isNewEntry, keyTextOf, rankOfEntry, sequenceOfRank } from './layout.ts';

export type LiveFolder = 'entries' | 'delayed' | 'suspects';

export interface Place {
  readonly folder: LiveFolder;
  readonly name: string;
}

/** An entry that was put with `replace`, and the waiting items whose place it takes. */
export interface Replacement {
  readonly name: string;
  readonly earlier: readonly Place[];
}

const sequenceOf = (name: string): number => sequenceOfRank(rankOfEntry(name));
const isReplacing = (name: string): boolean => isNewEntry(name) && name.includes('.r1');
const hasRun = ({ name }: Place): boolean => (factsOf(name).attempts ?? 0) > 0;
const awaitsDelay = (name: string): boolean =>
  isReplacing(name) && factsOf(name).waitMs !== undefined;

/** The items of each key that are neither done nor failed. */
export class KeyLines {
  readonly #started: ReadonlySet<string>;
  /** The only item of a key. For an entry, as most are, its name suffices. */
  readonly #single = new Map<string, string | Place>();
  /** The keys with several items, or with one whose delay is yet to begin. */
  readonly #lines = new Map<string, Map<string, LiveFolder>>();
  #heldBack: ReadonlySet<string> | undefined;

  /** @param started the entries that have a marker or a run */
  constructor(started: ReadonlySet<string>) {
    this.#started = started;
  }

  /** The entries that must not be claimed. */
  get heldBack(): ReadonlySet<string> {
    return (this.#heldBack ??= new Set(
      [...this.#lines.values()].flatMap((it) => this.#heldBackIn(it)),
    ));
  }

  replacements(): Replacement[] {
    return [...this.#lines.values()].flatMap((line) => this.#replacementsIn(placesOf(line)));
  }

  onStartedChanged(): void {
    if (this.#lines.size > 0) this.#heldBack = undefined;
  }

  /** Repeating a change has no effect. */
  update(folder: LiveFolder, name: string, change: 'add' | 'delete'): void {
    const key = keyTextOf(name);
    if (key === undefined) return;
    let line = this.#lines.get(key);
    if (line === undefined) {
      const stored = this.#single.get(key);
      const only: Place | undefined =
        typeof stored === 'string' ? { folder: 'entries', name: stored } : stored;
      const isOnly = only?.name === name && only.folder === folder;
      if (change === 'delete') return void (isOnly && this.#single.delete(key));
      if (isOnly) return;
      line = new Map(only && [[only.name, only.folder]]);
    }
    if (change === 'add') line.set(name, folder);
    else line.delete(name);
    this.#store(key, line);
  }

  #store(key: string, line: Map<string, LiveFolder>): void {
    const [name, folder] = line.entries().next().value ?? [];
    if (line.size > 1 || (folder === 'entries' && awaitsDelay(name!))) {
      this.#single.delete(key);
      this.#lines.set(key, line);
      this.#heldBack = undefined;
      return;
    }
    if (this.#lines.delete(key)) this.#heldBack = undefined;
    if (folder !== undefined)
      this.#single.set(key, folder === 'entries' ? name! : { folder, name: name! });
  }

  #heldBackIn(line: ReadonlyMap<string, LiveFolder>): string[] {
    const places = placesOf(line);
    const entries = places.filter(({ folder }) => folder === 'entries');
    const isUnsettled = this.#replacementsIn(places).length > 0;
    const first =
      places.find(({ name }) => this.#started.has(name)) ??
      entries.find(hasRun) ??
      places.find(hasRun) ??
      entries[0];
    return entries.filter((it) => isUnsettled || it !== first).map(({ name }) => name);
  }

  #replacementsIn(places: readonly Place[]): Replacement[] {
    const waiting = places.filter(({ name }) => !this.#started.has(name));
    const latest = waiting.findLast(
      ({ folder, name }) => folder === 'entries' && isReplacing(name),
    );
    if (latest === undefined) return [];
    const isLater = ({ folder, name }: Place): boolean =>
      folder === 'entries' && isNewEntry(name) && sequenceOf(name) >= sequenceOf(latest.name);
    const earlier = waiting.filter((it) => !isLater(it));
    return earlier.length > 0 || awaitsDelay(latest.name) ? [{ name: latest.name, earlier }] : [];
  }
}

/** Entries are in the order of their arrival. */
function placesOf(line: ReadonlyMap<string, LiveFolder>): Place[] {
  return Array.from(line, ([name, folder]) => ({ folder, name, sequence: sequenceOf(name) })).sort(
    (one, other) => one.sequence - other.sequence,
  );
}

import { type ClientError, isClientError } from '@bellwether/client';
import { pause, retry, untilAdmitted } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { decodeName, encodeName } from '../app-znodes.ts';
import type { AppContext } from '../context.ts';
import { objectPath } from '../object-path.ts';
import { inAnySession, listChildren, nextTurn } from './calls.ts';
import { EntryTable, type ParsedValues } from './entry-table.ts';
import { DATA_LIMITS } from './limits.ts';
import { type Entry, NOT_JSON, parseEntry } from './map-entry.ts';
import { type Freshness, type MapReader, readerOf, type Stored } from './map-reader.ts';

/** An entry's znode as a read found it: absent, present, or unreadable. */
export type Found =
  | undefined
  | { readonly entry: Entry; readonly version: number; readonly error?: undefined }
  | { readonly error: ClientError };

interface Written {
  readonly key: string;
  readonly path: string;
  readonly after: Entry | undefined;
}

/** Receives each change of the copy. An entry may have expired. */
export type OnChange = (key: string, after: Entry | undefined, before: Entry | undefined) => void;

/** This replica's copy of one map. Only its reader's callbacks change it, so it never goes back. */
export class MapCopy {
  readonly path: string;
  /** Names the map in messages. */
  readonly source: string;
  /** Includes expired entries until they are deleted. */
  readonly entries: EntryTable;
  readonly reader: MapReader;
  readonly #context: AppContext;
  readonly #onChange: OnChange;
  /** Keys that have changed since they were last requested. */
  readonly #stale = new Set<string>();
  #isFetching = false;

  constructor(context: AppContext, name: string, parsed: ParsedValues, onChange: OnChange) {
    this.entries = new EntryTable(parsed);
    this.path = objectPath(context, 'map', name);
    this.source = `map ${JSON.stringify(name)}`;
    this.reader = readerOf(context);
    this.#context = context;
    this.#onChange = onChange;
  }

  pathOf(key: string): string {
    return `${this.path}/${encodeName(key)}`;
  }

  /** Fetches a key in the background. Changes that arrive meanwhile share the next request. */
  markStale(key: string): void {
    this.#stale.add(key);
    if (!this.#isFetching) void this.#fetchStale();
  }

  /** Reads all keys again. */
  async reload(): Promise<void> {
    const { client } = this.#context;
    await untilAdmitted(client);
    const listing = listChildren(client, this.path);
    // Only after earlier replies have been applied does the copy have every key that may be gone.
    const names = await this.reader.inOrder(listing, (listed) => listed);
    const keys = new Set([...this.entries.keys(), ...names.map(decodeName)]);
    while (keys.size > 0) {
      await this.read(take(keys, DATA_LIMITS.fetchKeysMax), 'server');
      if (keys.size > 0) await nextTurn();
    }
  }

  /** Reads keys, and updates the copy. */
  read(keys: readonly string[], freshness: Freshness): Promise<readonly Found[]> {
    const paths = keys.map((key) => this.pathOf(key));
    return this.reader.read(paths, freshness, (znodes) =>
      znodes.map((znode, i) => this.onRead(keys[i]!, znode)),
    );
  }

  /** Updates the copy when a write succeeds. Call it in the turn in which the write is sent. */
  written(commit: Promise<unknown>, changes: readonly Written[]): Promise<unknown> {
    if (this.reader.isAheadOfReplies) return commit.then(() => this.readWritten(changes));
    return this.reader.inOrder(commit, () => {
      for (const { key, after } of changes) this.#put(key, after, this.entries.peek(key));
    });
  }

  /** Updates the copy after a write that later ones may have overtaken. */
  async readWritten(changes: readonly Written[]): Promise<void> {
    const paths = changes.map(({ path }) => path);
    const apply = (znodes: readonly Stored[]): void =>
      changes.forEach(({ key, after }, i) => {
        this.#stale.delete(key);
        this.onRead(key, znodes[i], after);
      });
    try {
      await inAnySession(() => this.reader.read(paths, 'server', apply));
    } catch (cause) {
      // The write must neither be repeated, nor be acknowledged while the copy lacks it.
      const message = `${this.source} was changed, but the change could not be read`;
      throw new ClusterError('OUTCOME_UNKNOWN', message, { indeterminate: true, cause });
    }
  }

  /**
   * Updates the copy from within a callback of its reader.
   *
   * @param likely an entry that saves parsing if the znode holds it
   */
  onRead(key: string, znode: Stored, likely?: Entry): Found {
    if (znode === undefined || znode.error !== undefined) {
      this.#put(key, undefined, this.entries.peek(key));
      if (znode !== undefined) this.#context.reportError(znode.error, this.source);
      return znode;
    }
    const before = this.entries.peek(key);
    likely ??= before;
    const entry = likely?.text === znode.text ? likely : parseEntry(znode.text);
    if (entry === NOT_JSON) {
      const message = `${this.pathOf(key)} does not hold JSON, so the map omits it`;
      this.#context.reportError(new ClusterError('BAD_COMMAND', message), this.source);
    }
    this.#put(key, entry === NOT_JSON ? undefined : entry, before);
    return { entry, version: znode.version };
  }

  #put(key: string, entry: Entry | undefined, before: Entry | undefined): void {
    if (before?.text === entry?.text) return;
    this.entries.set(key, entry);
    this.#onChange(key, entry, before);
  }

  async #fetchStale(): Promise<void> {
    const { client } = this.#context;
    this.#isFetching = true;
    while (this.#stale.size > 0) {
      await nextTurn();
      const keys = take(this.#stale, DATA_LIMITS.fetchKeysMax);
      try {
        await retry(client, () => this.read(keys, 'server'));
      } catch (error) {
        if (isClientError(error, 'closed')) return;
        this.#context.reportError(error, this.source);
        for (const key of keys) this.#stale.add(key);
        await pause(client, undefined, DATA_LIMITS.failurePauseMs);
      }
    }
    this.#isFetching = false;
  }
}

/** Removes the first keys from a set. */
export function take(keys: Set<string>, countMax: number): string[] {
  if (keys.size <= countMax) {
    const all = [...keys];
    keys.clear();
    return all;
  }
  const taken: string[] = [];
  for (const key of keys) {
    keys.delete(key);
    if (taken.push(key) === countMax) break;
  }
  return taken;
}

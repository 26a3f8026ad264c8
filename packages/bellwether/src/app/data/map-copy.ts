import { type Client, type ClientError, isClientError, type ReadAnswer } from '@bellwether/client';
import { pause, retry } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { decodeName, encodeName } from '../../common/app-znodes.ts';
import type { AppContext } from '../context.ts';
import { objectPath } from '../object-path.ts';
import { listChildren } from './calls.ts';
import { DATA_LIMITS } from './limits.ts';
import { type Entry, parseEntry } from './map-entry.ts';

/** An entry's znode as a read found it: absent, present, or unreadable. */
export type Found =
  | undefined
  | { readonly entry: Entry; readonly version: number; readonly error?: undefined }
  | { readonly error: ClientError };

/** Receives each change of the copy. An entry may have expired. */
export type OnChange = (key: string, after: Entry | undefined, before: Entry | undefined) => void;

/**
 * This replica's copy of one map. It is changed only by replies to this client's reads and writes,
 * in the order of the requests. Servers execute them in that order, so the copy never goes back,
 * and no zxids are compared: it also follows a cluster that has restarted from an older state.
 */
export class MapCopy {
  readonly path: string;
  /** Names the map in messages. */
  readonly source: string;
  /** Includes expired entries until they are deleted. */
  readonly entries = new Map<string, Entry>();
  readonly #context: AppContext;
  readonly #onChange: OnChange;
  /** Keys that have changed since they were last requested. */
  readonly #stale = new Set<string>();
  #isFetching = false;
  /** Settles when the replies to all earlier requests have been applied. */
  #applied: Promise<unknown> = Promise.resolve();

  constructor(context: AppContext, name: string, onChange: OnChange) {
    this.path = objectPath(context, 'map', name);
    this.source = `map ${JSON.stringify(name)}`;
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
    const listing = listChildren(client, this.path);
    // Only after earlier replies have been applied does the copy have every key that may be gone.
    const names = await this.#inOrder(listing, (listed) => listed);
    const keys = new Set([...this.entries.keys(), ...names.map(decodeName)]);
    while (keys.size > 0) await this.read(take(keys, DATA_LIMITS.fetchKeysMax));
  }

  /** Reads keys from the connected server, and updates the copy. */
  read(keys: readonly string[]): Promise<readonly Found[]> {
    const paths = keys.map((key) => this.pathOf(key));
    return this.#inOrder(readZnodes(this.#context.client, paths), (answers) =>
      answers.map((answer, i) => this.#onAnswer(keys[i]!, answer)),
    );
  }

  /** Updates the copy when a write succeeds. Call it in the turn in which the write is sent. */
  written(
    commit: Promise<unknown>,
    changes: readonly { readonly key: string; readonly after: Entry | undefined }[],
  ): Promise<void> {
    return this.#inOrder(commit, () => {
      for (const { key, after } of changes) this.#put(key, after);
    });
  }

  #inOrder<Reply, Result>(reply: Promise<Reply>, apply: (reply: Reply) => Result): Promise<Result> {
    // It may reject before its turn.
    reply.catch(() => undefined);
    const result = this.#applied.then(() => reply).then(apply);
    this.#applied = result.then(ignore, ignore);
    return result;
  }

  #onAnswer(key: string, answer: ReadAnswer): Found {
    if (answer.read !== 'data') {
      this.#put(key, undefined);
      if (answer.read !== 'error' || answer.error.code === 'noNode') return undefined;
      this.#context.reportError(answer.error, this.source);
      return { error: answer.error };
    }
    const text = answer.data.toString();
    const known = this.entries.get(key);
    const entry = known?.text === text ? known : parseEntry(text);
    if (entry.value === undefined) {
      const message = `${this.pathOf(key)} does not hold JSON, so the map omits it`;
      this.#context.reportError(new ClusterError('BAD_COMMAND', message), this.source);
    }
    this.#put(key, entry.value === undefined ? undefined : entry);
    return { entry, version: answer.stat.version };
  }

  #put(key: string, entry: Entry | undefined): void {
    const before = this.entries.get(key);
    if (before?.text === entry?.text) return;
    if (entry === undefined) this.entries.delete(key);
    else this.entries.set(key, entry);
    this.#onChange(key, entry, before);
  }

  async #fetchStale(): Promise<void> {
    const { client } = this.#context;
    this.#isFetching = true;
    while (this.#stale.size > 0) {
      const keys = take(this.#stale, DATA_LIMITS.fetchKeysMax);
      try {
        await retry(client, () => this.read(keys));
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

const ignore = (): void => undefined;

/** Removes the first keys from a set. */
export function take(keys: Set<string>, countMax: number): string[] {
  const taken: string[] = [];
  for (const key of keys) {
    keys.delete(key);
    if (taken.push(key) === countMax) break;
  }
  return taken;
}

/** Reads znodes in order, in one round trip. */
export async function readZnodes(
  client: Client,
  paths: readonly string[],
): Promise<readonly ReadAnswer[]> {
  const requests: Promise<readonly ReadAnswer[]>[] = [];
  for (let start = 0; start < paths.length; start += DATA_LIMITS.readsAtOnceMax) {
    const part = paths.slice(start, start + DATA_LIMITS.readsAtOnceMax);
    requests.push(client.multiRead(part.map((path) => ({ read: 'data', path }))));
  }
  return (await Promise.all(requests)).flat();
}

import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { ClientError, isClientError } from '../errors.ts';
import { checkOptions } from '../arguments.ts';
import type { DataAndStat } from '../operations/results.ts';
import { joinPath } from '../paths.ts';
import type { WatchStream } from '../watches/watch-stream.ts';
import { callSafely } from '../call-safely.ts';
import { Alarm } from './support/alarm.ts';
import { throwIfAborted } from './support/wait.ts';
import { retry } from './support/retry.ts';

/** A change to the cached tree. */
export type TreeChange =
  | { readonly type: 'set'; readonly path: string; readonly node: DataAndStat }
  | { readonly type: 'deleted'; readonly path: string };

/** The options of a tree cache. */
export interface TreeCacheOptions {
  /** Called for each change to the cache, including those of the initial read. */
  readonly onChange?: (change: TreeChange) => void;
  /**
   * Called once when the cache stops: with undefined if it or the client was closed, otherwise with
   * the server's error.
   */
  readonly onEnd?: (error: Error | undefined) => void;
}
const OPTIONS: KnownOptions<TreeCacheOptions> = { onChange: true, onEnd: true };

/** Maximum concurrent reads. */
const READS_MAX = 256;

/**
 * A cache of a znode and all its descendants, kept up to date by one recursive watch. Requires
 * ZooKeeper 3.6 or later.
 *
 * Guarantees: once `ready`, each cached value is one that the znode really had, and never goes back
 * in time. Changes to different znodes may be seen out of order, and changes in quick succession as
 * one. Znodes that this client may not read are omitted.
 *
 * While the client is suspended, the cache may be stale. The whole tree is read again after a
 * reconnect or in a new session.
 */
export class TreeCache {
  /** Resolves when the whole tree has been read; rejects when the servers refuse it. */
  readonly ready: Promise<void>;
  readonly #client: Client;
  readonly #root: string;
  readonly #options: TreeCacheOptions;
  readonly #nodes = new Map<string, DataAndStat>();
  readonly #controller = new AbortController();
  readonly #stream: WatchStream;
  readonly #alarm = new Alarm();
  /** Paths that have changed since they were last read. */
  readonly #changed = new Set<string>();
  #isAllStale = true;

  constructor(client: Client, path: string, options: TreeCacheOptions = NO_OPTIONS) {
    checkOptions(options, OPTIONS);
    this.#client = client;
    this.#root = path;
    this.#options = options;
    this.#stream = client.watch(path, { recursive: true, signal: this.#controller.signal });
    let onReady: () => void = () => undefined;
    let onFailed: (error: Error) => void = () => undefined;
    this.ready = new Promise((resolve, reject) => {
      onReady = resolve;
      onFailed = reject;
    });
    // Awaiting `ready` is optional: `onEnd` receives the error too.
    this.ready.catch(() => undefined);
    void this.#run(onReady, onFailed);
  }

  /** Returns the cached data and stat of one znode. */
  get(path: string): DataAndStat | undefined {
    return this.#nodes.get(path);
  }

  /** All cached znodes, by path. */
  get nodes(): ReadonlyMap<string, DataAndStat> {
    return this.#nodes;
  }

  /** Stops updating the cache. Its contents remain readable. */
  close(): void {
    this.#controller.abort(new ClientError('closed', { path: this.#root }));
  }

  async #run(onReady: () => void, onFailed: (error: Error) => void): Promise<void> {
    const error = await this.#follow(onReady);
    onFailed(error ?? new ClientError('closed', { path: this.#root }));
    const { onEnd } = this.#options;
    if (onEnd !== undefined) callSafely(onEnd, error);
  }

  /** Resolves when the cache stops: with the error, or with undefined if it was closed. */
  async #follow(onReady: () => void): Promise<Error | undefined> {
    const { signal } = this.#controller;
    try {
      await this.#stream.ready;
      const reading = this.#readChanges(onReady);
      await Promise.race([reading, this.#noteChanges()]);
      return undefined;
    } catch (error) {
      return signal.aborted || isClientError(error, 'closed') ? undefined : (error as Error);
    } finally {
      this.close();
    }
  }

  async #noteChanges(): Promise<void> {
    for await (const { type, path } of this.#stream) {
      if (type === 'gap') this.#isAllStale = true;
      else this.#changed.add(path);
      this.#alarm.ring();
    }
  }

  /** Changes that arrive during a read are batched into the next one. */
  async #readChanges(onReady: () => void): Promise<void> {
    const { signal } = this.#controller;
    for (;;) {
      throwIfAborted(signal);
      if (this.#isAllStale) {
        this.#isAllStale = false;
        this.#changed.clear();
        await this.#readAll();
        onReady();
      } else if (this.#changed.size > 0) {
        const paths = [...this.#changed];
        this.#changed.clear();
        await this.#readTree(paths, 'node');
      } else {
        await this.#alarm.wait(signal);
      }
    }
  }

  async #readAll(): Promise<void> {
    const known = new Set(this.#nodes.keys());
    for (const path of await this.#readTree([this.#root], 'below')) known.delete(path);
    await this.#readTree([...known], 'node');
  }

  /** Reads breadth-first, in batches. Returns the paths that exist. */
  async #readTree(paths: readonly string[], depth: 'node' | 'below'): Promise<readonly string[]> {
    const found: string[] = [];
    const open = [...paths];
    while (open.length > 0) {
      const batch = open.splice(0, READS_MAX);
      const reads = batch.map(async (path) => {
        const children = await this.#readNode(path, depth);
        if (children === undefined) return;
        found.push(path);
        for (const child of children) open.push(joinPath(path, child));
      });
      await Promise.all(reads);
    }
    return found;
  }

  /** Returns the children that must be read too, or undefined if the znode does not exist. */
  async #readNode(path: string, depth: 'node' | 'below'): Promise<readonly string[] | undefined> {
    const { signal } = this.#controller;
    const isNew = !this.#nodes.has(path);
    try {
      const read = (): Promise<DataAndStat> => this.#client.getData(path);
      const node = await retry(this.#client, read, signal);
      throwIfAborted(signal);
      this.#set(path, node);
      // A newly seen znode may already have children whose events were lost in a gap.
      if (depth === 'node' && !isNew) return [];
      if (node.stat.numChildren === 0) return [];
      const list = (): Promise<readonly string[]> =>
        this.#client.getChildren(path).then(({ children }) => children);
      return await retry(this.#client, list, signal);
    } catch (error) {
      const isLeftOut = isClientError(error, 'noAuth') && path !== this.#root;
      if (!isLeftOut && !isClientError(error, 'noNode')) throw error;
      this.#delete(path);
      return undefined;
    }
  }

  #set(path: string, node: DataAndStat): void {
    const before = this.#nodes.get(path)?.stat;
    const { stat } = node;
    if (before?.mzxid === stat.mzxid && before.pzxid === stat.pzxid) return;
    this.#nodes.set(path, node);
    this.#notify({ type: 'set', path, node });
  }

  #delete(path: string): void {
    if (this.#nodes.delete(path)) this.#notify({ type: 'deleted', path });
  }

  #notify(change: TreeChange): void {
    const { onChange } = this.#options;
    if (onChange !== undefined) callSafely(onChange, change);
  }
}

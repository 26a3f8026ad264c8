import { ClusterError } from '@bellwether/cluster';
import { checkOptions } from '../arguments.ts';
import { DATA_LIMITS } from '../data/limits.ts';
import type { SharedMap } from '../data/shared-map.ts';
import { ADAPTER_OPTIONS, type AdapterOptions, callOptionsOf } from './options.ts';

/** The store interface of Keyv 5, which Keyv 6 accepts too. Keyv calls these methods. */
export interface KeyvStore {
  /** Keyv 5 reads both fields. */
  readonly opts: { readonly dialect: string; readonly url: string };
  /** Set by Keyv 5, which prefixes its keys with it. */
  namespace?: string | undefined;
  /** Reads linearizably, so an entry that any replica has deleted is gone. */
  get<Value>(key: string): Promise<Value | undefined>;
  /** Reads linearizably. */
  has(key: string): Promise<boolean>;
  /** Stores a value that Keyv has serialized. */
  set(key: string, value: unknown, ttlMs?: number): Promise<boolean>;
  /** Resolves with true if there was an entry. */
  delete(key: string): Promise<boolean>;
  /** Deletes the entries of the namespace, or all if there is none. */
  clear(): Promise<void>;
  /** Yields the keys and values of a namespace, or all if there is none. */
  iterator<Value>(namespace?: string): AsyncGenerator<[string, Awaited<Value>], void>;
  /** The store emits no events: its errors are rejections. */
  on(event: string, listener: (...values: never[]) => void): KeyvStore;
}

/**
 * Returns a Keyv store that keeps its entries in a shared map.
 *
 * In Keyv 5, `clear()` deletes the keys with the namespace's prefix; with `useKeyPrefix: false`,
 * clear the map instead. To enable `iterator()`, set `cache.iterator =
 * cache.generateIterator(cache.store.iterator)`.
 *
 * @example
 * ```ts
 * import { joinCluster, keyvStore } from 'bellwether';
 * import { Keyv } from 'keyv';
 *
 * const app = await joinCluster({ dataDir: ':memory:' });
 * const cache = new Keyv({ store: keyvStore(app.map('cache')) });
 * ```
 */
export function keyvStore(map: SharedMap, options: AdapterOptions = {}): KeyvStore {
  if (typeof (map as Partial<SharedMap> | undefined)?.compareAndSet !== 'function') {
    throw new ClusterError('BAD_OPTIONS', "keyvStore() takes a map, such as app.map('cache')");
  }
  checkOptions(options, ADAPTER_OPTIONS, 'keyvStore');
  const waiting = callOptionsOf(options);
  const keysOf = async (namespace: string | undefined): Promise<string[]> => {
    // It reads the whole map, which may take longer than the default timeout.
    await map.sync({ ...waiting, timeoutMs: options.timeoutMs });
    return [...map.keys()].filter((key) => !namespace || key.startsWith(`${namespace}:`));
  };
  const store: KeyvStore = {
    opts: { dialect: 'bellwether', url: '' },
    get: async <Value>(key: string) => (await map.read(key, waiting)) as Value | undefined,
    has: async (key) => (await map.read(key, waiting)) !== undefined,
    async set(key, value, ttlMs) {
      if (typeof ttlMs === 'number' && ttlMs < 0) await map.delete(key, waiting);
      else await map.set(key, value, { ...waiting, ttlMs: ttlMs === 0 ? undefined : ttlMs });
      return true;
    },
    delete: async (key) => map.delete(key, waiting),
    async clear() {
      const keys = await keysOf(store.namespace);
      while (keys.length > 0) {
        await Promise.all(
          keys.splice(-DATA_LIMITS.batchKeysMax).map((key) => map.delete(key, waiting)),
        );
      }
    },
    async *iterator<Value>(namespace?: string) {
      for (const key of await keysOf(namespace)) {
        const value = map.get(key);
        if (value !== undefined) yield [key, value as Awaited<Value>];
      }
    },
    on: () => store,
  };
  return store;
}

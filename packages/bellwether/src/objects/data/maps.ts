import { NO_OPTIONS } from '@bellwether/basics';
import { isClientError } from '@bellwether/client';
import { retry } from '@bellwether/client/internal';
import { decodeName } from '../app-znodes.ts';
import type { AppContext } from '../context.ts';
import { NAME_LENGTH_MAX } from '../object-path.ts';
import { settlesWithin } from '../within.ts';
import { listChildren } from './calls.ts';
import { ParsedValues } from './entry-table.ts';
import { DATA_LIMITS } from './limits.ts';
import { type ChangeListener, followChanges } from './map-changes.ts';
import { MapState } from './map-state.ts';
import { type MapOptions, SharedMap } from './shared-map.ts';

/** All maps of an application. */
export interface Maps {
  /** Returns the map with this name, which is complete at once. Throws BAD_OPTIONS. */
  get<Value = unknown>(name: string, options?: MapOptions<Value>): SharedMap<Value>;
  /** Loads all maps, and keeps them up to date until the context closes. */
  load(): Promise<void>;
  /** Reads all maps again. */
  reload(): Promise<void>;
}

/** Returns the maps of the application, which are empty until they are loaded. */
export function createMaps(context: AppContext): Maps {
  const maps = new FollowedMaps(context);
  context.onClose(() => maps.close());
  return maps;
}

class FollowedMaps implements Maps, ChangeListener {
  readonly #context: AppContext;
  readonly #parsed = new ParsedValues();
  readonly #path: string;
  readonly #maps = new Map<string, { readonly state: MapState; readonly plain: SharedMap }>();
  readonly #closed = new AbortController();

  /** Gaps in the watch since the last reload began, plus one while that runs. */
  #reloadsDue = 0;

  constructor(context: AppContext) {
    this.#context = context;
    this.#path = `${context.root}/maps`;
  }

  get<Value>(name: string, options?: MapOptions<Value>): SharedMap<Value> {
    const { state, plain } = this.#open(name);
    return options === undefined ? (plain as SharedMap<Value>) : new SharedMap(state, options);
  }

  async load(): Promise<void> {
    await followChanges(this.#context, this.#path, this, this.#closed.signal);
    await this.reload();
  }

  /** Writes stay possible while the client is open, because other close hooks may need them. */
  async close(): Promise<void> {
    this.#closed.abort();
    const states = [...this.#maps.values()].map(({ state }) => state);
    for (const { sweeper } of states) sweeper.close();
    const idle = Promise.all(states.map(({ writer }) => writer.idle()));
    await settlesWithin(idle, DATA_LIMITS.closeMsMax);
  }

  #open(name: string): { readonly state: MapState; readonly plain: SharedMap } {
    let map = this.#maps.get(name);
    if (map !== undefined) return map;
    const state = new MapState(this.#context, name, this.#parsed);
    if (this.#closed.signal.aborted) state.sweeper.close();
    map = { state, plain: new SharedMap(state, NO_OPTIONS) };
    this.#maps.set(name, map);
    return map;
  }

  /** Returns undefined for a znode whose name no map can have. */
  #stateAt(znode: string): MapState | undefined {
    const name = decodeName(znode);
    return name.length > NAME_LENGTH_MAX ? undefined : this.#open(name).state;
  }

  onGap(): void {
    if (this.#reloadsDue++ === 0) void this.#reloadAfterGaps();
  }

  onChange(path: string): void {
    const start = this.#path.length + 1;
    const slash = path.indexOf('/', start);
    if (slash === -1 || path.includes('/', slash + 1)) return;
    this.#stateAt(path.slice(start, slash))?.copy.markStale(decodeName(path.slice(slash + 1)));
  }

  async #reloadAfterGaps(): Promise<void> {
    do {
      this.#reloadsDue = 1;
      await this.reload().catch((error: unknown) => this.onError(error));
    } while (--this.#reloadsDue > 0);
  }

  reload(): Promise<void> {
    const { client } = this.#context;
    const attempt = async (): Promise<void> => {
      const [, znodes] = await Promise.all([
        client.sync(this.#path),
        listChildren(client, this.#path),
      ]);
      for (const znode of znodes) this.#stateAt(znode);
      await Promise.all([...this.#maps.values()].map(({ state }) => state.copy.reload()));
    };
    return retry(client, attempt, this.#closed.signal);
  }

  onError(error: unknown): void {
    if (!isClientError(error, 'closed', 'aborted')) this.#context.reportError(error, 'maps');
  }
}

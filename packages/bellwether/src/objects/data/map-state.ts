import type { AppContext } from '../context.ts';
import type { Holds } from '../holds.ts';
import type { Outages } from '../outages.ts';
import { inAnySession } from './calls.ts';
import type { ParsedValues } from './entry-table.ts';
import { DATA_LIMITS } from './limits.ts';
import { MapCopy, type OnChange, take } from './map-copy.ts';
import { type Entry, unexpired } from './map-entry.ts';
import type { WriteRequest } from './map-transaction.ts';
import { MapWriter } from './map-writer.ts';
import { Sweeper } from './sweeper.ts';

/** Everything that this replica keeps for one map. All of the map's handles share it. */
export class MapState {
  readonly copy: MapCopy;
  readonly writer: MapWriter;
  readonly sweeper: Sweeper;
  readonly holds: Holds;
  readonly outages: Outages;
  readonly wallMs: () => number;
  /** By the function that the application passed. */
  readonly listeners = new Map<unknown, (...change: Parameters<OnChange>) => unknown>();
  readonly #context: AppContext;
  /** The keys of the copy that have an expiry. */
  readonly #expiring = new Set<string>();

  constructor(context: AppContext, name: string, parsed: ParsedValues) {
    this.#context = context;
    this.holds = context.holds;
    this.outages = context.outages;
    this.wallMs = context.wallMs;
    this.copy = new MapCopy(context, name, parsed, (...change) => this.#onChange(...change));
    this.writer = new MapWriter(context, this.copy);
    this.sweeper = new Sweeper(context, this.copy.source, () => this.#sweep());
  }

  /** The number of unexpired entries. */
  get size(): number {
    const { entries } = this.copy;
    let { size } = entries;
    for (const key of this.#expiring)
      if (unexpired(entries.peek(key), this.wallMs) === undefined) size--;
    return size;
  }

  /** Reads one entry linearizably. */
  async read(key: string): Promise<Entry | undefined> {
    const [found] = await inAnySession(() => this.copy.read([key], 'latest'));
    if (found?.error !== undefined) throw found.error;
    return unexpired(found?.entry, this.wallMs);
  }

  /** Brings the copy up to date with all writes that were acknowledged before the call. */
  async sync(): Promise<void> {
    const { client } = this.#context;
    await inAnySession(() => Promise.all([client.sync(this.copy.path), this.copy.reload()]));
  }

  /** Applies one write to many keys, a batch at a time. */
  async writeAll(keys: Set<string>, write: WriteRequest): Promise<void> {
    while (keys.size > 0) {
      const batch = take(keys, DATA_LIMITS.batchKeysMax);
      await Promise.all(batch.map((key) => this.writer.submit(key, write)));
    }
  }

  #onChange(key: string, after: Entry | undefined, before: Entry | undefined): void {
    if (after?.expiresAtMs === undefined) {
      this.#expiring.delete(key);
    } else {
      this.#expiring.add(key);
      this.sweeper.schedule(after.expiresAtMs);
    }
    if (this.listeners.size === 0) return;
    // The listeners share their value with later reads.
    const kept = this.copy.entries.get(key);
    // A listener may add listeners; they receive the next change.
    for (const listener of Array.from(this.listeners.values())) {
      const notify = async (): Promise<unknown> => {
        // A listener may read maps, which are incomplete until then.
        if (!this.outages.hasJoined) await this.#context.startup.joined;
        return listener(key, kept, before);
      };
      notify().catch((error: unknown) => this.#context.reportError(error, this.copy.source));
    }
  }

  /** An update that changes nothing deletes its entry if, and only if, that is still expired. */
  async #sweep(): Promise<void> {
    const nowMs = this.wallMs();
    const expired = new Set<string>();
    for (const key of this.#expiring) {
      const expiresAtMs = this.copy.entries.peek(key)!.expiresAtMs!;
      if (expiresAtMs <= nowMs) expired.add(key);
      else this.sweeper.schedule(expiresAtMs);
    }
    await this.writeAll(expired, { kind: 'update', apply: (it) => it, fence: undefined });
  }
}

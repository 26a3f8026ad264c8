import type { Client } from '../../client.ts';
import { isClientError } from '../../errors.ts';
import { joinPath } from '../../paths.ts';
import type { WatchOptions } from '../../watching-client.ts';
import { QueueItem } from '../queue-item.ts';
import { Alarm } from './alarm.ts';
import { Backlog } from './backlog.ts';
import { Hold, type WhenSuspended } from './hold.ts';
import { deleteSurely, persist } from './persist.ts';

/** Items of a long queue that are looked at together: others may have done them. */
const LOOKED_AT = 32;

/** Where a queue has its items, and the marks of those that are taken. */
export interface QueuePlaces {
  readonly entries: string;
  readonly taken: string;
}

/** The items of a queue, as one who takes them sees them. */
export class QueueEntries {
  readonly #client: Client;
  readonly #entries: string;
  readonly #taken: string;
  readonly #whenSuspended: WhenSuspended;
  readonly #backlog: Backlog;
  /** Under way: of a long queue one is enough for all who take at the same time. */
  #reading: Promise<void> | undefined;

  constructor(client: Client, { entries, taken }: QueuePlaces, whenSuspended: WhenSuspended) {
    this.#client = client;
    this.#entries = entries;
    this.#taken = taken;
    this.#whenSuspended = whenSuspended;
    this.#backlog = new Backlog(() => client.runtime.nowMs());
  }

  /** @param watch is left when there is none: on what may change that */
  async takeFirst(watch: WatchOptions): Promise<QueueItem | undefined> {
    for (;;) {
      const item = await this.#takeKnown();
      if (item !== undefined) return item;
      if (this.#reading === undefined || this.#backlog.isShort) return this.#takeListed(watch);
      await this.#reading;
    }
  }

  /** Takes an item from a long queue whose names were read lately. */
  async #takeKnown(): Promise<QueueItem | undefined> {
    const seen = new Set<string>();
    for (;;) {
      const names = this.#backlog.next(LOOKED_AT, seen);
      if (names.length === 0) return undefined;
      const [taken, ...stats] = await Promise.all([
        this.#client.getChildren(this.#taken),
        ...names.map((name) => this.#client.exists(joinPath(this.#entries, name))),
      ]);
      const there = names.filter((_name, i) => stats[i] !== null);
      for (const [i, name] of names.entries()) if (stats[i] === null) this.#backlog.drop(name);
      const item = await this.#takeOneOf(there, taken.children);
      if (item !== undefined) return item;
      for (const name of names) seen.add(name);
    }
  }

  async #takeListed(watch: WatchOptions): Promise<QueueItem | undefined> {
    const listing = this.#list(watch);
    const end = (): void => void (this.#reading = undefined);
    this.#reading = listing.then(end, end);
    const { first, taken } = await listing;
    return this.#takeOneOf(first, taken);
  }

  async #list(watch: WatchOptions): Promise<Record<'first' | 'taken', readonly string[]>> {
    const startedMs = this.#client.runtime.nowMs();
    const [entries, { children: taken }] = await Promise.all([
      this.#client.getChildren(this.#entries, watch),
      this.#client.getChildren(this.#taken, watch),
    ]);
    return { first: this.#backlog.fill(entries.children, taken.length, startedMs), taken };
  }

  /** The first that is free, and still is when it is asked for. */
  async #takeOneOf(
    names: readonly string[],
    taken: readonly string[],
  ): Promise<QueueItem | undefined> {
    const isTaken = new Set(taken);
    for (const name of names) {
      const item = isTaken.has(name) ? undefined : await this.#tryEntry(name);
      if (item !== undefined) return item;
    }
    return undefined;
  }

  async #tryEntry(name: string): Promise<QueueItem | undefined> {
    const takenPath = joinPath(this.#taken, name);
    const entryPath = joinPath(this.#entries, name);
    const id = this.#client.runtime.uuid();
    const { sessionNumber } = this.#client;
    const czxid = await this.#mark(takenPath, id);
    if (czxid === undefined) return undefined;
    const token = { path: takenPath, czxid, sessionNumber };
    try {
      const { data } = await persist(this.#client, () => this.#client.getData(entryPath));
      const guard = new Alarm();
      guard.ring();
      const hold = new Hold(this.#client, token, guard, this.#whenSuspended);
      return Hold.isStopped(hold) ? undefined : new QueueItem(this.#client, entryPath, data, hold);
    } catch (error) {
      await deleteSurely(this.#client, token);
      if (isClientError(error, 'noNode')) return undefined;
      throw error;
    }
  }

  /** undefined: somebody else has it. */
  async #mark(path: string, id: string): Promise<number | undefined> {
    try {
      return (await this.#client.create(path, id, { kind: 'ephemeral' })).stat.czxid;
    } catch (error) {
      if (isClientError(error, 'nodeExists')) return undefined;
      if (!isClientError(error) || !error.indeterminate) throw error;
    }
    // The answer was lost: the id tells whether it is ours.
    return persist(this.#client, async () => {
      await this.#client.sync(path);
      try {
        const { data, stat } = await this.#client.getData(path);
        return data.toString() === id && this.#client.owns(stat) ? stat.czxid : undefined;
      } catch (error) {
        if (isClientError(error, 'noNode')) return undefined;
        throw error;
      }
    });
  }
}

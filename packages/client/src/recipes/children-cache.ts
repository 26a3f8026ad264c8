import type { Client } from '../client.ts';
import { isClientError } from '../errors.ts';
import { checkNoOptions, type NoOptions } from '../arguments.ts';
import type { DataAndStat } from '../operations/results.ts';
import { joinPath } from '../paths.ts';
import type { WatchOptions } from '../watching-client.ts';
import type { Alarm } from './support/alarm.ts';
import { Follower } from './support/follower.ts';

/** Children by name, with their data. */
export type ChildrenByName = ReadonlyMap<string, DataAndStat>;

/**
 * A cache of a znode's children and their data. It is empty while the znode does not exist.
 *
 * Guarantees: those of `NodeCache`, for each child. Unchanged children are not read again. Uses one
 * watch on the znode and one on each child.
 */
export class ChildrenCache extends Follower<ChildrenByName> {
  constructor(client: Client, path: string, options?: NoOptions) {
    checkNoOptions(options);
    const reader = new ChildrenReader(client, path);
    super(client, (alarm) => reader.read(alarm));
  }
}

/** A value read with a watch. The watch may fire before the read completes. */
interface Copy<T> {
  isFresh: boolean;
  value: T;
}

class ChildrenReader {
  readonly #client: Client;
  readonly #path: string;
  #names: Copy<ReadonlySet<string>> = { isFresh: false, value: new Set() };
  readonly #children = new Map<string, Copy<DataAndStat | undefined>>();

  constructor(client: Client, path: string) {
    this.#client = client;
    this.#path = path;
  }

  async read(alarm: Alarm): Promise<ChildrenByName> {
    if (!this.#names.isFresh) await this.#readNames(alarm);
    const names = this.#names.value;
    for (const known of this.#children.keys()) {
      if (!names.has(known)) this.#children.delete(known);
    }
    const stale = [...names].filter((name) => this.#children.get(name)?.isFresh !== true);
    await Promise.all(stale.map((name) => this.#readChild(name, alarm)));
    const copies = new Map<string, DataAndStat>();
    for (const [name, { value }] of this.#children) if (value) copies.set(name, value);
    return copies;
  }

  async #readNames(alarm: Alarm): Promise<void> {
    const names: Copy<ReadonlySet<string>> = { isFresh: true, value: new Set() };
    const watch = watchOver(names, alarm);
    for (;;) {
      try {
        const { children } = await this.#client.getChildren(this.#path, watch);
        names.value = new Set(children);
        break;
      } catch (error) {
        if (!isClientError(error, 'noNode')) throw error;
      }
      if ((await this.#client.exists(this.#path, watch)) === null) break;
    }
    this.#names = names;
  }

  async #readChild(name: string, alarm: Alarm): Promise<void> {
    const child: Copy<DataAndStat | undefined> = { isFresh: true, value: undefined };
    const path = joinPath(this.#path, name);
    try {
      child.value = await this.#client.getData(path, watchOver(child, alarm));
    } catch (error) {
      // The child was deleted, so the watch on the children fires too.
      if (!isClientError(error, 'noNode')) throw error;
      child.isFresh = false;
    }
    this.#children.set(name, child);
  }
}

function watchOver(copy: Copy<unknown>, alarm: Alarm): WatchOptions {
  const onWatch = (): void => {
    copy.isFresh = false;
    alarm.ring();
  };
  return { ...alarm.watch, onWatch };
}

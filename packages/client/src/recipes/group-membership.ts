import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { checkOptions } from '../arguments.ts';
import { joinPath } from '../paths.ts';
import { ChildrenCache, type ChildrenByName } from './children-cache.ts';
import { keepEphemeral, type PersistentEphemeral } from './persistent-ephemeral.ts';
import type { Layout } from '@bellwether/protocol';
import type { ChangesOptions, Follower } from './support/follower.ts';
import { waitFor, type WaitOptions } from './support/wait.ts';

const PARTY = '__party__';

/** The options of a group. */
export interface GroupOptions {
  /**
   * `curator`: the znode is named after the member and holds its data (GroupMember). `kazoo`: the
   * znode has a unique name and holds the member's id (Party). Default: `curator`.
   */
  readonly layout?: Layout;
}
const OPTIONS: KnownOptions<GroupOptions> = { layout: ['kazoo', 'curator'] };

/** Members with their data, by id. */
export type Members = ReadonlyMap<string, Buffer>;

/**
 * Tracks the members of a group.
 *
 * Guarantees: a member is listed from `join` for as long as its client is connected, plus at most
 * one session timeout. A reader uses one watch on the group and one on each member, and each view
 * is newer than the previous one.
 *
 * While the client is suspended, the member stays listed and its views may be stale. If the session
 * is lost, the member disappears and rejoins automatically in the next session.
 */
export class GroupMembership {
  readonly #client: Client;
  readonly #path: string;
  readonly #layout: Layout;

  /** @param path the group's znode, created if missing; its children are the members */
  constructor(client: Client, path: string, options: GroupOptions = NO_OPTIONS) {
    checkOptions(options, OPTIONS);
    this.#client = client;
    this.#path = path;
    this.#layout = options.layout ?? 'curator';
  }

  /**
   * Joins as `id`, which must be unique. Close the result to leave the group.
   *
   * @param data visible to the other members; ignored with the kazoo layout
   */
  join(
    id: string,
    data: Uint8Array | string = '',
    options: WaitOptions = NO_OPTIONS,
  ): Promise<PersistentEphemeral> {
    const isParty = this.#layout === 'kazoo';
    const unique = this.#client.runtime.uuid().replaceAll('-', '');
    const name = isParty ? `${unique}${PARTY}` : id;
    const path = joinPath(this.#path, name);
    return keepEphemeral(this.#client, path, isParty ? id : data, options);
  }

  /** Reads the members from the connected server, which may lag behind the leader. */
  async members(options: WaitOptions = NO_OPTIONS): Promise<Members> {
    const cache = new ChildrenCache(this.#client, this.#path);
    try {
      await waitFor(this.#client, options, () => cache.ready, { path: this.#path });
      return this.#toMembers(cache.current ?? new Map());
    } finally {
      cache.close();
    }
  }

  /** Yields the members now, and again at each change. */
  async *changes(options: ChangesOptions = NO_OPTIONS): AsyncGenerator<Members, void> {
    const cache: Follower<ChildrenByName> = new ChildrenCache(this.#client, this.#path);
    try {
      for await (const children of cache.changes(options)) yield this.#toMembers(children);
    } finally {
      cache.close();
    }
  }

  #toMembers(children: ChildrenByName): Members {
    const members = new Map<string, Buffer>();
    for (const [name, { data }] of children) {
      if (this.#layout === 'curator') members.set(name, data);
      else if (name.includes(PARTY)) members.set(data.toString(), Buffer.alloc(0));
    }
    return members;
  }
}

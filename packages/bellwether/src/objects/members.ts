import { EventEmitter } from 'node:events';
import {
  NO_OPTIONS,
  type CallOptions,
  keepListenersContexts,
  rethrowLater,
} from '@bellwether/basics';
import type { DataAndStat } from '@bellwether/client';
import { withDeadline } from '@bellwether/client/internal';
import { ChildrenCache, PersistentEphemeral } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import { decodeName, decodeRecord, encodeName } from './app-znodes.ts';
import type { AppContext, ReplicaIdentity } from './context.ts';
import { encodeWhole } from './json.ts';
import { METADATA_BYTES_MAX } from './limits.ts';
import { rethrowPaced } from './refusals.ts';

/** A replica that has joined the application. */
export interface AppMember<Metadata = unknown> extends ReplicaIdentity {
  /** From the `metadata` option, or from the replica's latest `setMetadata`. */
  readonly metadata: Metadata;
  /** The start of its current session, by the cluster's clock. */
  readonly joinedAt: Date;
  /** True for this replica. */
  readonly isSelf: boolean;
}

/** Events of `app.members`. Changes in quick succession may be reported as one. */
export interface AppMembersEvents<Metadata = unknown> {
  /** A replica joined, or returned after its session expired. */
  join: [member: AppMember<Metadata>];
  /** A replica closed, or its session expired. */
  leave: [member: AppMember<Metadata>];
  /** A replica changed its metadata. */
  update: [member: AppMember<Metadata>];
  /** Follows the events above, with the new list. */
  change: [members: readonly AppMember<Metadata>[]];
}

/** The data of a member's znode. */
interface MemberRecord<Metadata = unknown> {
  readonly name: string;
  readonly metadata: Metadata;
  /** Set while it compares clocks and loads the maps. Earlier releases do not set it. */
  readonly isLoading?: true;
}

interface Entry<Metadata> {
  readonly member: AppMember<Metadata>;
  readonly znode: DataAndStat;
  /** The metadata as JSON. */
  readonly published: string | undefined;
  /** See `lastLoadedMs`. */
  readonly loadedMs: number;
}

/**
 * The replicas of an application. The list is a local copy, which may be stale while this replica
 * is cut off. A replica whose session expires leaves the list, and joins again by itself.
 */
export class AppMembers<Metadata = unknown> extends EventEmitter<AppMembersEvents<Metadata>> {
  readonly #context: AppContext;
  /** Undefined before the join, and in a script, which only reads the list. */
  #own: PersistentEphemeral | undefined;
  readonly #cache: ChildrenCache;
  /** The data that this replica last asked to publish. */
  #latest: Buffer;
  #entries = new Map<string, Entry<Metadata>>();
  #list: readonly AppMember<Metadata>[] = [];

  /** @internal Use `app.members`. */
  constructor(context: AppContext, metadata: unknown) {
    super({ captureRejections: true });
    keepListenersContexts(this);
    const { client, root, replica } = context;
    const data = encodeMember(replica, metadata, true);
    this.#context = context;
    this.#latest = data;
    this.#cache = new ChildrenCache(client, `${root}/members`);
    context.onClose(() => {
      this.#cache.close();
      // Not awaited: the end of the session deletes the znode too.
      this.#own?.close().catch(() => undefined);
    });
  }

  /** @internal Resolves when the list includes this replica. */
  async join(): Promise<void> {
    const { client, root, replica } = this.#context;
    const path = `${root}/members/${encodeName(replica.id)}`;
    if (!replica.isScript) this.#own = new PersistentEphemeral(client, path, this.#latest);
    await this.#own?.ready;
    await this.#untilListed();
    this.#follow().catch((error: unknown) => this.#context.reportError(error, 'members'));
  }

  /** @internal Tells the others that this replica has finished its join. */
  onLoaded(): void {
    const { name, metadata } = decodeRecord<MemberRecord>(this.#latest)!;
    this.#latest = Buffer.from(JSON.stringify({ name, metadata }));
    // Not awaited: only held-back work waits for it, and for a limited time.
    this.#own?.setData(this.#latest).catch(() => undefined);
  }

  /** @internal When a member last finished its join, by the cluster's clock. Infinity: not yet. */
  get lastLoadedMs(): number {
    return Math.max(0, ...Array.from(this.#entries.values(), ({ loadedMs }) => loadedMs));
  }

  /** The number of members. */
  get size(): number {
    return this.#list.length;
  }

  /** All members, this replica included, oldest first. The order is the same on every replica. */
  list(): readonly AppMember<Metadata>[] {
    return this.#list;
  }

  /** The member with this replica id, if it is there. */
  get(id: string): AppMember<Metadata> | undefined {
    return this.#entries.get(encodeName(id))?.member;
  }

  /**
   * Replaces this replica's metadata: any JSON value of up to 64 KiB. Resolves when `list()` shows
   * it. The write continues after an abort or timeout.
   */
  async setMetadata(metadata: Metadata, options: CallOptions = NO_OPTIONS): Promise<void> {
    const { client, replica, outages } = this.#context;
    const refusal = outages.refusal('setMetadata', NO_OPTIONS);
    if (refusal !== undefined) return rethrowLater(refusal);
    outages.checkJoined('setMetadata');
    const own = this.#own;
    if (own === undefined) {
      throw new ClusterError('BAD_OPTIONS', 'setMetadata: a script is not a member; use a map');
    }
    const data = encodeMember(replica, metadata);
    await withDeadline(client.runtime, options, async (signal) => {
      this.#latest = data;
      await own.setData(data, { signal });
      await this.#untilListed(signal);
    }).catch(rethrowPaced);
  }

  /** @internal Receives the rejections of async listeners. */
  override [EventEmitter.captureRejectionSymbol](error: Error, ..._event: unknown[]): void {
    this.#context.reportError(error, 'a listener of members');
  }

  async #untilListed(signal?: AbortSignal): Promise<void> {
    const name = encodeName(this.#context.replica.id);
    for await (const children of this.#cache.changes(signal === undefined ? {} : { signal })) {
      this.#update();
      if (this.#own === undefined || children.get(name)?.data.equals(this.#latest) === true) return;
    }
  }

  async #follow(): Promise<void> {
    for await (const _ of this.#cache.changes()) this.#update();
  }

  #update(): void {
    const before = this.#entries;
    const znodes = [...(this.#cache.current ?? [])];
    znodes.sort(([, a], [, b]) => a.stat.czxid - b.stat.czxid);
    this.#entries = new Map(znodes.map(([name, znode]) => [name, this.#entryOf(name, znode)]));
    const events: ['join' | 'leave' | 'update', AppMember<Metadata>][] = [];
    for (const [name, { member }] of before) {
      if (!this.#entries.has(name)) events.push(['leave', member]);
    }
    for (const [name, { member, published }] of this.#entries) {
      const old = before.get(name);
      if (old === undefined) events.push(['join', member]);
      else if (old.published !== published) events.push(['update', member]);
    }
    this.#list = Object.freeze([...this.#entries.values()].map(({ member }) => member));
    for (const [event, member] of events) this.#guard(() => this.emit(event, member));
    if (events.length > 0) this.#guard(() => this.emit('change', this.#list));
  }

  #entryOf(name: string, znode: DataAndStat): Entry<Metadata> {
    const known = this.#entries.get(name);
    if (known?.znode.stat.mzxid === znode.stat.mzxid) return known;
    const id = decodeName(name);
    const record = decodeRecord<MemberRecord<Metadata>>(znode.data);
    const published = JSON.stringify(record?.metadata) as string | undefined;
    const { ctime, mtime, czxid } = znode.stat;
    const earlier = known?.znode.stat.czxid === czxid ? known : undefined;
    const loadedMs = earlier?.loadedMs === Infinity ? mtime : (earlier?.loadedMs ?? ctime);
    const entry = { znode, published, loadedMs: record?.isLoading ? Infinity : loadedMs };
    if (earlier && earlier.published === published) return { ...entry, member: earlier.member };
    const member = {
      id,
      name: record?.name ?? id,
      metadata: record?.metadata as Metadata,
      joinedAt: new Date(ctime),
      isSelf: id === this.#context.replica.id,
    };
    return { ...entry, member };
  }

  #guard(emit: () => void): void {
    try {
      emit();
    } catch (error) {
      this.#context.reportError(error, 'a listener of members');
    }
  }
}

function encodeMember({ name }: ReplicaIdentity, metadata: unknown, isLoading?: true): Buffer {
  if (metadata !== undefined) encodeWhole(metadata, 'the metadata', METADATA_BYTES_MAX);
  return Buffer.from(JSON.stringify({ name, metadata, isLoading }));
}

import { NO_OPTIONS } from '@bellwether/basics';
import type { Client } from '../../client.ts';
import { isClientError } from '../../errors.ts';
import { joinPath, nameOf } from '../../paths.ts';
import type { WatchOptions } from '../../watching-client.ts';
import { Alarm } from './alarm.ts';
import {
  contenderName,
  sortContenders,
  type Contender,
  type Layout,
  type Role,
} from '@bellwether/protocol';
import { Hold, type Token, type WhenSuspended } from './hold.ts';
import { canHold, prepareHold } from './lease.ts';
import { untilAdmitted } from './pacing.ts';
import { throwIfAborted, waitFor, type WaitOptions } from './wait.ts';
import { ensureDeleted, isTransient, pause, retry } from './retry.ts';
import { blockedByHolder, childrenOf, Listing, listingOf } from './contenders.ts';
import { SharedPlaces } from './shared-places.ts';

/** Describes a wait queue and how a contender waits in it. */
export interface WaitQueueOptions {
  readonly path: string;
  readonly layout: Layout;
  readonly role: Role;
  /** Data that other clients can read about this contender. */
  readonly data: string | Uint8Array;
  readonly whenSuspended: WhenSuspended;
  /**
   * Selects the contender to wait for, or returns undefined if it is our turn.
   *
   * @param before the contenders ahead of us, in arrival order
   */
  readonly blocker: (before: readonly Contender[]) => Contender | undefined;
  /** The departures that trigger another check. Default: only the blocker's. */
  readonly wokenBy?: 'blocker' | 'anyone';
  /** Called when the queue's znode is missing, before another attempt. Default: `ensurePath`. */
  readonly createParent?: ((path: string) => Promise<void>) | undefined;
}

/** The key of `createParent` in the options of a lock or semaphore, where it is not public. */
export const CREATE_PARENT = Symbol('createParent');

export const createParentIn = (options: object): WaitQueueOptions['createParent'] =>
  Reflect.get(options, CREATE_PARENT) as WaitQueueOptions['createParent'];

/** Waits for the immediate predecessor. */
export function nearest(before: readonly Contender[]): Contender | undefined {
  return before.at(-1);
}

/** Waits for the nearest preceding writer, as readers do. */
export function nearestWriter(before: readonly Contender[]): Contender | undefined {
  return before.findLast(({ isReader }) => !isReader);
}

/** The result of checking our position in the queue. */
interface Seen {
  readonly isThere: boolean;
  readonly blocker: Contender | undefined;
}
const FIRST: Seen = { isThere: true, blocker: undefined };

/**
 * A position in a queue of ephemeral sequential znodes, the basis of locks and elections. Each
 * contender watches one other, which avoids a thundering herd. The znode's name has a unique
 * prefix, so it can be found if the create reply is lost, and is neither duplicated nor leaked.
 */
export class Place {
  /** Of its znode, without the sequence number. */
  readonly name: string;
  readonly #client: Client;
  readonly #options: WaitQueueOptions;
  /** Rings when our position should be checked again. */
  readonly #turn = new Alarm();
  /** Rings when our own znode may be gone. The hold takes it over. */
  #guard = new Alarm(this.#turn.ring);
  /** True if a create reply was lost, so that an unknown znode of ours may exist. */
  #isDoubtful = false;
  #token: Token | undefined;
  /** Our position right after the latest create, until used; undefined if it is unknown. */
  #listed: Seen | undefined;

  constructor(client: Client, options: WaitQueueOptions) {
    const { runtime } = client;
    const id = (options.layout === 'kazoo' ? runtime.shortId?.() : undefined) ?? runtime.uuid();
    this.#client = client;
    this.#options = options;
    this.name = contenderName(options.layout, options.role, id);
  }

  /** Waits for our turn. On abort, removes our znode and rejects with the signal's reason. */
  async wait(signal?: AbortSignal): Promise<Hold> {
    try {
      for (;;) {
        this.#token ??= await this.#create(signal);
        const hold = this.#isFree(this.#token)
          ? this.#take(this.#token)
          : await this.#waitAt(this.#token, signal);
        if (hold !== undefined) return hold;
        this.#token = undefined;
        this.#guard.close();
        this.#guard = new Alarm(this.#turn.ring);
        await untilAdmitted(this.#client, signal);
      }
    } catch (error) {
      await this.leave();
      throw error;
    } finally {
      this.#turn.close();
    }
  }

  /** Acquires without waiting. If it is not our turn, removes our znode and returns undefined. */
  async tryTake(signal?: AbortSignal): Promise<Hold | undefined> {
    try {
      const token = await this.#create(signal);
      this.#token = token;
      const seen = this.#isFree(token) ? FIRST : await this.#see(token, {}, signal);
      if (seen.isThere && seen.blocker === undefined) return this.#take(token);
      await this.leave();
      return undefined;
    } catch (error) {
      await this.leave();
      throw error;
    } finally {
      this.#turn.close();
    }
  }

  /** Deletes our znode, and any that a create with a lost reply may have left. */
  async leave(): Promise<void> {
    this.#guard.close();
    if (this.#token !== undefined) await ensureDeleted(this.#client, this.#token);
    if (this.#isDoubtful) await this.#deleteOthers(undefined);
  }

  async #create(signal?: AbortSignal): Promise<Token> {
    const { path, data, createParent } = this.#options;
    for (;;) {
      throwIfAborted(signal);
      this.#listed = undefined;
      const { sessionNumber, runtime } = this.#client;
      try {
        const kind = { kind: 'ephemeral', sequential: true, signal } as const;
        const creating = this.#client.create(joinPath(path, this.name), data, kind);
        // Replies arrive in order, so pipelining this acquires a free lock in one round trip.
        const listing = runtime.hasOnlyChild ? undefined : this.#tryList();
        const created = await creating;
        const token = { path: created.path, czxid: created.stat.czxid, sessionNumber };
        this.#listed = runtime.hasOnlyChild?.(path, token.czxid)
          ? FIRST
          : this.#positionIn(await (listing ?? this.#tryList()), token);
        return token;
      } catch (error) {
        if (isClientError(error) && error.indeterminate) this.#isDoubtful = true;
        if (isClientError(error, 'noNode')) {
          const create = () => createParent?.(path) ?? this.#client.ensurePath(path);
          await retry(this.#client, create, signal);
        } else if (!isTransient(error)) throw error;
        else await pause(this.#client, signal);
      }
      const found = this.#isDoubtful ? await this.#find(signal) : undefined;
      if (found !== undefined) return found;
    }
  }

  /** Finds a znode of ours whose create reply was lost. */
  #find(signal?: AbortSignal): Promise<Token | undefined> {
    return retry(
      this.#client,
      async () => {
        const { sessionNumber } = this.#client;
        const [first] = await this.#ownNames();
        if (first === undefined) return undefined;
        const path = joinPath(this.#options.path, first);
        const stat = await this.#client.exists(path);
        if (stat === null || !this.#client.owns(stat)) return undefined;
        return { path, czxid: stat.czxid, sessionNumber };
      },
      signal,
    );
  }

  /** Lists our znodes, oldest first. The sync ensures that a committed create is visible. */
  async #ownNames(): Promise<readonly string[]> {
    const { path } = this.#options;
    const [, children] = await Promise.all([
      this.#client.sync(path),
      childrenOf(this.#client, path),
    ]);
    const ours = children.filter((name) => this.#isOurs(name));
    return sortContenders(ours).map(({ name }) => name);
  }

  #isOurs(name: string): boolean {
    return name.startsWith(this.name);
  }

  /** Returns undefined if our znode is gone, because it expired or was deleted. */
  async #waitAt(token: Token, signal?: AbortSignal): Promise<Hold | undefined> {
    for (;;) {
      if (!this.#isOfSession(token)) return undefined;
      const seen = await this.#see(token, {}, signal);
      if (!seen.isThere) return undefined;
      if (seen.blocker === undefined) return this.#take(token);
      if (await this.#isToWait(token, seen.blocker, signal)) await this.#turn.wait(signal);
      throwIfAborted(signal);
    }
  }

  /** Watches the blocker. Returns false if it is already gone. */
  async #isToWait(token: Token, blocker: Contender, signal?: AbortSignal): Promise<boolean> {
    if (this.#options.wokenBy !== 'anyone') return this.#watch(blocker, signal);
    const seen = await this.#see(token, this.#turn.watch, signal);
    return seen.isThere && seen.blocker !== undefined;
  }

  /** Uses getData: on a missing znode, exists would set a watch that never fires. */
  #watch(blocker: Contender, signal?: AbortSignal): Promise<boolean> {
    const path = joinPath(this.#options.path, blocker.name);
    return retry(
      this.#client,
      async () => {
        try {
          await this.#client.getData(path, this.#turn.watch);
          return true;
        } catch (error) {
          if (isClientError(error, 'noNode')) return false;
          throw error;
        }
      },
      signal,
    );
  }

  /** True if the create has made us first, and a hold can begin without another request. */
  #isFree(token: Token): boolean {
    if (this.#listed === undefined || this.#listed.blocker !== undefined) return false;
    if (!this.#isOfSession(token) || !this.#isSessionConfirmed || !canHold(this.#client))
      return false;
    this.#listed = undefined;
    // The hold watches our znode in the background.
    this.#guard.ring();
    return true;
  }

  /** Checks the contenders ahead of us, and watches our own znode in case it is deleted. */
  #see(token: Token, watch: WatchOptions, signal?: AbortSignal): Promise<Seen> {
    const listed = this.#isOfSession(token) ? this.#listed : undefined;
    this.#listed = undefined;
    const see = async (): Promise<Seen> => {
      const [own, seen] = await Promise.all([
        this.#client.exists(token.path, this.#guard.watch),
        listed ?? this.#list(token, watch),
        this.#isSessionConfirmed ? undefined : this.#client.confirmSession(),
      ]);
      if (seen.blocker === undefined && !canHold(this.#client)) {
        await prepareHold(this.#client, signal);
        throwIfAborted(signal);
      }
      return { ...seen, isThere: seen.isThere && own !== null && this.#isOfSession(token) };
    };
    return retry(this.#client, see, signal);
  }

  #tryList(): Promise<Listing | undefined> {
    return listingOf(this.#client, this.#options.path).catch(() => undefined);
  }

  /** Returns undefined if the listing lacks our znode or has a duplicate, to force a new one. */
  #positionIn(listing: Listing | undefined, token: Token): Seen | undefined {
    if (listing === undefined || this.#hasDuplicate(listing, token)) return undefined;
    const seen = this.#seenIn(listing, token);
    return seen.isThere ? seen : undefined;
  }

  async #list(token: Token, watch: WatchOptions): Promise<Seen> {
    const { path } = this.#options;
    const listing = watch.onWatch
      ? new Listing(await childrenOf(this.#client, path, watch))
      : await listingOf(this.#client, path);
    // Delete the duplicate to avoid a deadlock: others may wait for it while we wait for them.
    if (this.#hasDuplicate(listing, token)) await this.#deleteOthers(nameOf(token.path));
    return this.#seenIn(listing, token);
  }

  #hasDuplicate({ children }: Listing, token: Token): boolean {
    const ours = nameOf(token.path);
    return children.some((name) => name !== ours && this.#isOurs(name));
  }

  #seenIn(listing: Listing, token: Token): Seen {
    const { role, blocker } = this.#options;
    const contenders = listing.contenders(role);
    const ours = nameOf(token.path);
    const position = contenders.findIndex(({ name }) => name === ours);
    const before = contenders.slice(0, Math.max(0, position));
    const others = before.filter(({ name }) => !this.#isOurs(name));
    return { isThere: position !== -1, blocker: blocker(others) };
  }

  #isOfSession(token: Token): boolean {
    return this.#client.sessionNumber === token.sessionNumber;
  }

  /** After a long wait, the session must be confirmed again before the hold can be trusted. */
  get #isSessionConfirmed(): boolean {
    const { runtime, sessionSafeUntilMs, sessionTimeoutMs } = this.#client;
    return sessionSafeUntilMs - runtime.nowMs() >= sessionTimeoutMs / 3;
  }

  #take(token: Token): Hold | undefined {
    const cleanUp = this.#isDoubtful ? () => this.#deleteOthers(undefined) : undefined;
    const whole: Token = cleanUp === undefined ? token : { ...token, cleanUp };
    const hold = new Hold(this.#client, whole, this.#guard, this.#options.whenSuspended);
    return Hold.isStopped(hold) ? undefined : hold;
  }

  async #deleteOthers(kept: string | undefined): Promise<void> {
    const { sessionNumber } = this.#client;
    const names = await retry(this.#client, () => this.#ownNames()).catch(
      (error: unknown): readonly string[] => {
        if (isClientError(error, 'closed', 'authFailed')) return [];
        throw error;
      },
    );
    const paths = names
      .filter((name) => name !== kept)
      .map((name) => joinPath(this.#options.path, name));
    await Promise.all(paths.map((path) => ensureDeleted(this.#client, { path, sessionNumber })));
  }
}

const PLACES = new SharedPlaces<Hold>();

/** Equal for callers that may share their places. */
export const keyOf = ({ path, layout, role, whenSuspended, data }: WaitQueueOptions): string =>
  [path, layout, role, whenSuspended, data].join('\0');

/** Waits in the queue until it is our turn, the signal aborts or the timeout expires. */
export function acquire(
  client: Client,
  queue: WaitQueueOptions,
  options: WaitOptions,
): Promise<Hold> {
  // A signal costs more CPU time than the requests for a free lock.
  if (options === NO_OPTIONS) return new Place(client, queue).wait();
  const wait = (signal: AbortSignal): Promise<Hold> =>
    PLACES.wait(client, keyOf(queue), signal, (own) => new Place(client, queue).wait(own));
  return waitFor(client, options, wait, {
    ...blockedByHolder(client, queue.path),
    discard: (hold) => hold.lose('acquired after the deadline'),
  });
}

/** Acquires if no contender blocks us; otherwise resolves with undefined. */
export function tryAcquire(
  client: Client,
  queue: WaitQueueOptions,
  options: WaitOptions,
): Promise<Hold | undefined> {
  if (options === NO_OPTIONS) return new Place(client, queue).tryTake();
  return waitFor(client, options, (signal) => new Place(client, queue).tryTake(signal), {
    path: queue.path,
    discard: (hold) => hold?.lose('acquired after the deadline'),
  });
}

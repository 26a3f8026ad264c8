/*
 * A window of a rate limit is the znode `<root>/rate-limits/<end in ms>-<windowMs>-<name>`, with
 * one child per key. A hit is an unconditional setData, whose reply has the child's new `version`.
 * A refund is a setAcl, which raises `aversion` in the same way. The difference is the count. So
 * hits never conflict, and a key takes one znode however often it is hit.
 */
import { type Client, isClientError, OPEN_ACL, type Stat } from '@bellwether/client';
import { ignoreError } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import type { AppContext } from '../context.ts';
import { inAnySession, nextTurn } from './calls.ts';
import { DATA_LIMITS } from './limits.ts';
import type { Receipts } from './receipts.ts';

/** One window of one rate limit. Its methods take the path of a key. */
export class RateWindow {
  readonly path: string;
  readonly endMs: number;
  readonly #client: Client;
  readonly #receipts: Receipts;
  /** Keys that this replica has created or tried to. Later requests are executed after that. */
  readonly #created = new Set<string>();
  /** The number of keys when this replica last added one. Undefined: the znode may not exist. */
  #keyCount: number | undefined;
  /** Creations that `#keyCount` does not include yet. */
  #creating = 0;
  /** The count that follows the creations of this turn. */
  #nextCount: Promise<void> | undefined;

  constructor({ client, receipts }: AppContext, path: string, endMs: number) {
    this.#client = client;
    this.#receipts = receipts;
    this.path = path;
    this.endMs = endMs;
  }

  /** Returns the key's hits, including this one. */
  async hit(path: string, keysMax: number): Promise<number> {
    for (let attempt = 1; ; attempt++) {
      const isNew = !this.#created.has(path);
      const isFull = isNew && (this.#keyCount ?? 0) + this.#creating >= keysMax;
      const creation = isNew && !isFull ? this.#create(path) : undefined;
      // A reset may have made room.
      if (isFull) void this.#countKeys();
      try {
        const hits = await this.#count(path);
        // The caller's next key must meet the new count.
        if (creation !== undefined) await creation;
        return Math.max(1, hits);
      } catch (error) {
        if (!isClientError(error, 'noNode')) throw error;
        this.#created.delete(path);
        const failure = await creation;
        if (isFull) {
          const message = `${this.path} has reached keysMax, ${keysMax}: new keys must wait`;
          throw new ClusterError('OVERLOADED', message);
        }
        if (attempt === DATA_LIMITS.hitAttemptsMax) throw failure ?? error;
        // The key was reset, or this is the first window of the application.
        await this.#client.ensurePath(this.path);
      }
    }
  }

  async read(path: string): Promise<number> {
    const [, stat] = await Promise.all([this.#client.sync(path), this.#client.exists(path)]);
    return stat === null ? 0 : Math.max(0, hitsOf(stat));
  }

  /** A transaction cannot hold a setAcl, so a refund has no receipt. */
  async refund(path: string): Promise<void> {
    try {
      const stat = await this.#client.outlasting(() => this.#client.setAcl(path, OPEN_ACL));
      // There was no hit to take back, so cancel the refund.
      if (hitsOf(stat) < 0) await inAnySession(() => this.#count(path));
    } catch (error) {
      if (!isClientError(error, 'noNode')) throw error;
    }
  }

  async reset(path: string): Promise<void> {
    this.#created.delete(path);
    const client = this.#client;
    const resetting = this.#receipts.write<unknown>({
      send: (sign) => sign?.(client.multi().delete(path)).commit() ?? client.delete(path),
      recover: async () => undefined,
    });
    await ignoreError('noNode', resetting);
  }

  /** After a lost reply, the result includes later hits, so it never allows too many. */
  #count(path: string): Promise<number> {
    const client = this.#client;
    return this.#receipts.write({
      async send(sign) {
        if (sign === undefined) return hitsOf(await client.setData(path, ''));
        return hitsOf((await sign(client.multi().setData(path, '')).commit())[0]);
      },
      recover: () =>
        inAnySession(() => this.read(path)).catch((cause: unknown) => {
          const message = `${path} has counted the hit, but its count could not be read`;
          throw new ClusterError('OUTCOME_UNKNOWN', message, { indeterminate: true, cause });
        }),
    });
  }

  /** Sends the requests that precede a key's first hit. Resolves with the error of its creation. */
  async #create(path: string): Promise<unknown> {
    if (this.#keyCount === undefined) this.#client.create(this.path, '').catch(() => undefined);
    this.#keyCount ??= 0;
    this.#created.add(path);
    this.#creating++;
    const creation = this.#client.create(path, '').then(
      () => undefined,
      (error: unknown) => error,
    );
    await (this.#nextCount ??= nextTurn().then(() => {
      this.#nextCount = undefined;
      return this.#countKeys();
    }));
    this.#creating--;
    return creation;
  }

  async #countKeys(): Promise<void> {
    const stat = await this.#client.exists(this.path).catch(() => undefined);
    if (stat !== undefined) this.#keyCount = stat?.numChildren ?? 0;
  }
}

/** Versions have 32 bits and a sign. */
function hitsOf({ version, aversion }: Stat): number {
  return (version >>> 0) - (aversion >>> 0);
}

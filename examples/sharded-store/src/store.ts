import { crc32 } from 'node:zlib';
import { ClusterHost, type Cluster, type HostOptions } from 'bellwether';
import { firstOwnerOf, Shard, SHARDS, SLOTS } from './shard.ts';
import type { Command, Query, Reply } from './shard.ts';

type ShardGroup = Cluster<Command, Reply, Query, Reply>;

export const slotOf = (key: string): number => crc32(key) % SLOTS;

/** One node of a key-value store whose keys are spread over 16 groups. */
export class Store {
  readonly host: ClusterHost;
  readonly shards: readonly ShardGroup[];
  /** The last known owner of each slot. A wrong guess costs a redirect. */
  readonly #owners = Array.from({ length: SLOTS }, (_, slot) => firstOwnerOf(slot));

  private constructor(host: ClusterHost, shards: readonly ShardGroup[]) {
    this.host = host;
    this.shards = shards;
  }

  static async start(options: HostOptions): Promise<Store> {
    const host = await ClusterHost.start(options);
    const open = (_: unknown, number: number) => host.group(`shard-${number}`, new Shard(number));
    return new Store(host, await Promise.all(Array.from({ length: SHARDS }, open)));
  }

  async put(key: string, value: string): Promise<void> {
    const slot = slotOf(key);
    await this.#atOwner(slot, (shard) => shard.propose({ type: 'put', slot, key, value }));
  }

  /** Linearizable, even while the key moves. */
  async get(key: string): Promise<string | undefined> {
    const slot = slotOf(key);
    return (await this.#atOwner(slot, (shard) => shard.read({ slot, key }))).value;
  }

  /** Moves the slots from `first` to `last` to shard `to`, one at a time, so that few keys wait. */
  async moveRange(first: number, last: number, to: number): Promise<void> {
    if (!(first in this.#owners && last in this.#owners && to in this.shards)) {
      throw new RangeError(`slots are 0 to ${SLOTS - 1}, shards 0 to ${SHARDS - 1}`);
    }
    for (let slot = first; slot <= last; slot += 1) {
      await this.#atOwner(slot, (shard) => shard.propose({ type: 'release', slot, to }));
    }
  }

  /**
   * Any node that finds a slot in transit delivers it, so a move outlives the node that began it.
   */
  async #atOwner(slot: number, ask: (shard: ShardGroup) => Promise<Reply>): Promise<Reply> {
    for (;;) {
      const shard = this.shards[this.#owners[slot]!]!;
      const reply = await ask(shard);
      const { moved } = reply;
      if (moved === undefined) return reply;
      if (moved.entries !== undefined) {
        await this.shards[moved.owner]!.propose({ type: 'adopt', ...moved });
        await shard.propose({ type: 'forget', slot, epoch: moved.epoch });
      }
      this.#owners[slot] = moved.owner;
    }
  }
}

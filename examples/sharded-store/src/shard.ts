import { valueCodec, valueRestore, valueSnapshot } from 'bellwether';
import type { RestoreSink, StateMachine } from 'bellwether';

export const SHARDS = 16;
/** Keys are hashed to slots. A shard begins with a range of them. */
export const SLOTS = 256;

export const firstOwnerOf = (slot: number): number => Math.floor((slot * SHARDS) / SLOTS);

/** A slot in transit between shards. `epoch` counts its moves. */
export interface Parcel {
  readonly slot: number;
  readonly epoch: number;
  readonly owner: number;
  /** Absent once the new owner has them. */
  readonly entries?: readonly (readonly [string, string])[] | undefined;
}

export type Command =
  | { readonly type: 'put'; readonly slot: number; readonly key: string; readonly value: string }
  | { readonly type: 'release'; readonly slot: number; readonly to: number }
  | ({ readonly type: 'adopt' } & Parcel)
  | { readonly type: 'forget'; readonly slot: number; readonly epoch: number };

export interface Query {
  readonly slot: number;
  readonly key: string;
}

/** With `moved`, the slot belongs to another shard, and nothing was read or written. */
export interface Reply {
  readonly value?: string | undefined;
  readonly moved?: Parcel;
}

interface Slot {
  epoch: number;
  owner: number;
  entries: Map<string, string> | undefined;
}

/** Holds the keys of some slots, and the new owners of the slots that it has released. */
export class Shard implements StateMachine<Command, Reply, Query, Reply> {
  readonly codec = valueCodec<Command>();
  readonly #number: number;
  #slots: Slot[];

  constructor(number: number) {
    this.#number = number;
    this.#slots = Array.from({ length: SLOTS }, (_, slot) => {
      const owner = firstOwnerOf(slot);
      return { epoch: 0, owner, entries: owner === number ? new Map() : undefined };
    });
  }

  /** `adopt` and `forget` may be duplicated or late. The epoch makes that harmless. */
  apply(command: Command): Reply {
    const slot = this.#slots[command.slot]!;
    const isOwn = slot.owner === this.#number;
    if (command.type === 'put' && isOwn) slot.entries?.set(command.key, command.value);
    if (command.type === 'release' && isOwn && command.to !== this.#number) {
      slot.owner = command.to;
      slot.epoch += 1;
    }
    if (command.type === 'adopt' && command.epoch > slot.epoch) {
      this.#slots[command.slot] = unpacked(command);
    }
    if (command.type === 'forget' && command.epoch === slot.epoch) slot.entries = undefined;
    return this.#redirect(command.slot) ?? {};
  }

  query({ slot, key }: Query): Reply {
    return this.#redirect(slot) ?? { value: this.#slots[slot]?.entries?.get(key) };
  }

  snapshot(): Iterable<Uint8Array> {
    return valueSnapshot(this.#slots);
  }

  restore(): RestoreSink {
    return valueRestore<Slot[]>((slots) => (this.#slots = slots));
  }

  #redirect(number: number): Reply | undefined {
    const slot = this.#slots[number]!;
    return slot.owner === this.#number ? undefined : { moved: packed(slot, number) };
  }
}

function packed({ epoch, owner, entries }: Slot, slot: number): Parcel {
  return { slot, epoch, owner, entries: entries && [...entries] };
}

function unpacked({ epoch, owner, entries }: Parcel): Slot {
  return { epoch, owner, entries: entries && new Map(entries) };
}

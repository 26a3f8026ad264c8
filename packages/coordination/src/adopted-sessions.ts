import type { OwnerWords } from '@bellwether/protocol';
import type { Session } from './session.ts';

/**
 * Sessions imported from Apache ZooKeeper. Their 64-bit ids do not fit a number, so the cluster
 * uses small internal ids while clients keep the original ones. Most clusters have none.
 */
export class AdoptedSessions {
  private readonly ids = new Map<bigint, number>();
  private readonly owners = new Map<number, OwnerWords>();

  get size(): number {
    return this.ids.size;
  }

  add({ id, clientId }: Session): void {
    if (clientId === undefined) return;
    this.ids.set(clientId, id);
    this.owners.set(id, wordsOf(clientId));
  }

  remove({ id, clientId }: Session): void {
    if (clientId === undefined) return;
    this.ids.delete(clientId);
    this.owners.delete(id);
  }

  /** Maps a client's 64-bit id to the internal id; undefined if the session was not imported. */
  idOf(clientId: bigint): number | undefined {
    return this.ids.get(clientId);
  }

  /** Returns the ephemeralOwner that clients see; undefined if the session was not imported. */
  ownerOf(id: number): OwnerWords | undefined {
    return this.owners.get(id);
  }
}

function wordsOf(id: bigint): OwnerWords {
  return {
    ephemeralOwnerHigh: Number(id >> 32n) | 0,
    ephemeralOwnerLow: Number(id & 0xffff_ffffn),
  };
}

import type { NodeId } from '@bellwether/raft';
import type { Member } from '../../shared/membership/members.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';
import { addressText, isSameAddress } from './announcement.ts';

/**
 * The addresses at which members have announced themselves, where the membership has another. After
 * a full restart at new addresses, there is no leader yet that could record them.
 */
export class AddressOverrides {
  readonly #overrides = new Map<NodeId, { address: PeerAddress; recorded: string }>();

  /**
   * @param moved the members whose recorded address is dialled only as an override
   * @returns all overrides if they have changed, and undefined otherwise
   */
  update(
    members: readonly Member[],
    announced: readonly PeerAddress[],
    moved: readonly NodeId[] = [],
  ): readonly PeerAddress[] | undefined {
    const before = this.#text();
    for (const [id, { recorded }] of this.#overrides) {
      const member = members.find((it) => it.id === id);
      // A changed entry is newer than the announcement.
      if (member === undefined || addressText(member) !== recorded) this.#overrides.delete(id);
    }
    for (const address of announced) {
      const member = members.find(({ id }) => id === address.id);
      if (member === undefined || (isSameAddress(member, address) && !moved.includes(member.id)))
        this.#overrides.delete(address.id);
      else this.#overrides.set(address.id, { address, recorded: addressText(member) });
    }
    return this.#text() === before ? undefined : this.#addresses();
  }

  #addresses(): readonly PeerAddress[] {
    return [...this.#overrides.values()].map(({ address }) => address);
  }

  #text(): string {
    return JSON.stringify(this.#addresses());
  }
}

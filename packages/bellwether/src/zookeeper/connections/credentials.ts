import { type EncodedIdentities, encodeIdentities, NO_IDENTITIES } from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import { SERVER_LIMITS } from '../limits.ts';
import type { DigestScheme } from './digest-scheme.ts';

/** The limit of a connection's identities. A log entry can carry 255. */
const IDENTITIES_MAX = 64;

/** The identities of a connection: its address, and those that it has authenticated. */
export class Credentials {
  #identities: readonly Identity[] = [];
  #encoded: EncodedIdentities = NO_IDENTITIES;

  /** @param address of the client; an IPv4 address in IPv6 form counts as IPv4 */
  constructor(address: string) {
    this.#add({ scheme: 'ip', id: address.replace(/^::ffff:(?=\d+\.)/, '') });
  }

  get identities(): readonly Identity[] {
    return this.#identities;
  }

  /** In the encoding that requests carry in the log. */
  get encoded(): EncodedIdentities {
    return this.#encoded;
  }

  /** The size of `encoded`, or 0 while the address is the only identity. */
  get authenticatedBytes(): number {
    return this.#identities.length > 1 ? this.#encoded.length : 0;
  }

  /** Handles an auth request. Returns false for an unknown scheme, or too many identities. */
  authenticate(scheme: string, auth: Uint8Array | null, digest: DigestScheme): boolean {
    // The address is already known; ZooKeeper accepts this scheme anyway.
    if (scheme === 'ip') return true;
    if (scheme !== 'digest' || auth === null || !digest.isEnabled) return false;
    return digest.identitiesOf(auth).every((identity) => this.add(identity));
  }

  hasAnyOf(schemes: readonly string[]): boolean {
    for (const { scheme } of this.#identities) if (schemes.includes(scheme)) return true;
    return false;
  }

  /** Adds an authenticated identity. Returns false if that exceeds a limit. */
  add(identity: Identity): boolean {
    const { scheme, id } = identity;
    if (this.#identities.some((one) => one.scheme === scheme && one.id === id)) return true;
    if (this.#identities.length >= IDENTITIES_MAX) return false;
    const bytes = this.#encoded.length + 2 * id.length;
    if (bytes > SERVER_LIMITS.identitiesBytesMax) return false;
    this.#add(identity);
    return true;
  }

  #add(identity: Identity): void {
    this.#identities = [...this.#identities, identity];
    this.#encoded = encodeIdentities(this.#identities);
  }
}

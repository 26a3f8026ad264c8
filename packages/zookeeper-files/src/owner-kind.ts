import {
  CONTAINER_OWNER,
  isContainer,
  ownerOfTtl,
  TTL_MS_MAX,
  ttlOf,
  type OwnerWords,
} from '@bellwether/protocol';
import type { Change } from './transaction.ts';
import { wideId } from './znode-record.ts';

/** Only release 3.5.3 encoded TTLs as 0x80 followed by the milliseconds. */
const OLD_TTL_PREFIX = 0x800000;

/** Returns the owning session of an ephemeral znode, or undefined for any other kind. */
export function ephemeralOwnerOf(owner: OwnerWords): bigint | undefined {
  const { ephemeralOwnerHigh: high, ephemeralOwnerLow: low } = owner;
  if (high === 0 && low === 0) return undefined;
  return isContainer(owner) || ttlOf(owner) > 0 ? undefined : wideId(high, low);
}

/**
 * Converts the owner of a 3.5.3 TTL znode to the later encoding; returns undefined for other
 * owners. Call it only if the owner is not a session, because server 128 had similar session ids.
 */
export function modernTtlOwner(owner: OwnerWords): OwnerWords | undefined {
  const { ephemeralOwnerHigh: high, ephemeralOwnerLow: low } = owner;
  if (high >>> 8 !== OLD_TTL_PREFIX) return undefined;
  return ownerOfTtl((high & 0xff) * 0x1_0000_0000 + low);
}

const NO_OWNER: OwnerWords = { ephemeralOwnerHigh: 0, ephemeralOwnerLow: 0 };

/** Returns the owner of a newly created znode. */
export function ownerOfCreated(
  { kind, ttlMs }: Extract<Change, { readonly type: 'create' }>,
  sessionId: bigint,
): OwnerWords {
  if (kind === 'persistent') return NO_OWNER;
  if (kind === 'container') return CONTAINER_OWNER;
  if (kind === 'ttl') return ownerOfTtl(Math.min(Math.max(ttlMs, 1), TTL_MS_MAX));
  return {
    ephemeralOwnerHigh: Number(sessionId >> 32n) | 0,
    ephemeralOwnerLow: Number(sessionId & 0xffff_ffffn),
  };
}
